import EtcdBase
import EtcdSystem
import Storage

/// Decides which file of a directory has the member's data, for the member and every tool: our `lmdb`, or upstream etcd's `db`. Changes nothing.
package enum DatabaseChoice {
    /// The path; nil if there is neither. `log`: the directory of the log.
    package static func current(in snap: String, log: String) -> String? {
        let (ours, theirs): (String, String) = (DataPaths.database(in: snap), DataPaths.goDatabase(in: snap))
        let present: [String] = [ours, theirs].filter { (try? Files.kind($0)) == .file && Files.stamp($0)?.bytes != 0 }
        // A file with a digest is a snapshot that somebody has put there.
        guard present.count == 2, let bolt = try? BoltReader(unverified: theirs), bolt.byteCount % 512 == 0, let index = appliedIndex(of: theirs)
        else {
            return present.first
        }
        // A checkpoint trails our database, but only it is safe to copy while it is written. It may lack the v2 keys.
        if bolt.checkpointMark != nil {
            let isPreferred: Bool = SyncedEnd.isCopy(in: log) && (try? reader(ours).lastKey(of: .v2)) == nil
            return isPreferred && (try? BoltReader(theirs)) != nil ? theirs : ours
        }
        // Upstream etcd has written it last: either after our database, or before an import by an earlier release.
        if appliedIndex(of: ours).map({ $0 <= index }) == true { return theirs }
        do throws(WALFileError) {
            let found: RecoveredLog = try WALReader.recover(log, snapshots: SnapFiles(snap), use: .inspection, acceptsLoss: true) { _ in }.log
            return found.snapshot.index <= index ? theirs : ours
        } catch { return ours }
    }

    /// Of a file of either kind, which is read without a lock. Nil if it is damaged.
    package static func appliedIndex(of path: String) -> LogIndex? {
        var row: [UInt8]?
        do {
            if Engine.isStore(at: path) {
                try reader(path).scan(.meta) { key, value, _ in if key.array == MetaKey.consistentIndex.bytes { row = value.array } }
            } else {
                row = try BoltReader(unverified: path).value(.consistentIndex)
            }
        } catch { return nil }
        return LogIndex((row ?? []).prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }

    private static func reader(_ path: String) throws -> LMDBFileReader {
        try LMDBFileReader(path: path, fileBytes: FileDescriptor(path).size()) { offset, count in
            var buffer: ByteBuffer = ByteBuffer()
            guard try FileDescriptor(path).read(count, at: offset, into: &buffer) == count else { throw FileError("read", path, code: 0) }
            return Bytes(buffer.freeze())
        }
    }
}
