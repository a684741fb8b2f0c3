import EtcdBase
import EtcdSystem
import Storage

/// A member's .snap files: written completely or not at all, listed, loaded and purged (formats.md §1, §3).
///
/// Used by the background thread, and by the thread that starts the member.
package struct SnapFiles: Sendable {
    package let directory: String

    package init(_ directory: String) { self.directory = directory }

    package struct SaveTimes: Sendable {
        package var encoding: Interval
        package var sync = Interval.zero
        package var total = Interval.zero
    }

    /// Writes the file, which is durable under its name on return. The log's record of it may only be saved after that.
    @discardableResult
    package func save(_ snapshot: RaftSnapshot) throws(FileError) -> SaveTimes {
        let temporary = "\(directory)/tmp-\(snapshot.name)"
        let start = Clock.now
        let block = SnapCodec.encode(snapshot)
        var times = SaveTimes(encoding: Clock.now - start)
        do {
            let file = try FileDescriptor(temporary, [.write, .create, .truncate])
            try file.write(block.span, at: 0)
            let written = Clock.now
            try file.sync()
            times.sync = Clock.now - written
        } catch {
            try? Files.remove(temporary)
            throw error
        }
        try Files.rename(temporary, to: path(snapshot.name))
        try Files.syncDirectory(directory)
        times.total = Clock.now - start
        return times
    }

    /// All .snap files, oldest first.
    package func names() throws(FileError) -> [SnapName] { try Files.list(directory).compactMap { SnapName(fileName: $0) }.ordered() }

    /// Loads the snapshot in the file, or returns why the file is not valid.
    package func load(_ name: SnapName) throws(FileError) -> Result<RaftSnapshot, SnapCodec.Failure> {
        let bytes = try Files.read(path(name))
        do { return .success(try SnapCodec.decode(bytes, named: name)) } catch { return .failure(error) }
    }

    /// Renames a damaged file to `.broken` and returns the new name.
    package func putAside(_ name: SnapName) throws(FileError) -> String {
        let aside = "\(name).broken"
        try Files.rename(path(name), to: "\(directory)/\(aside)")
        try Files.syncDirectory(directory)
        return aside
    }

    /// Removes files whose snapshots do not count. After a power loss, a removed name may be there again; it is removed at each start.
    package func remove(_ names: [SnapName]) throws(FileError) {
        for name in names { try Files.remove(path(name)) }
    }

    /// Removes files of interrupted work: partly received snapshots and defragmentation targets. Only at start.
    package func removeLeftovers() throws(FileError) {
        for name in try Files.list(directory) where name.hasPrefix("tmp") || name.hasPrefix("db.tmp.") || name.hasSuffix(".snap.db-lock") {
            try Files.removeTree("\(directory)/\(name)")
        }
    }

    /// Removes the oldest files except the newest `kept` (0 keeps all). Returns the removed names. A received database stays: its installation may
    /// be under way when a newer snapshot is saved.
    package func purge(kept: Int) throws(FileError) -> [String] {
        let removed = kept > 0 ? try names().dropLast(kept).map(\.description) : []
        for name in removed { try Files.removeLarge("\(directory)/\(name)") }
        return removed
    }

    /// Removes the received databases up to an index, or all. Returns their names.
    package func removeReceived(through last: LogIndex = LogIndex(.max)) throws(FileError) -> [String] {
        let names = try Files.list(directory).filter { name in Self.databaseIndex(name).map { $0 <= last } ?? false }
        for name in names { try Files.removeLarge("\(directory)/\(name)") }
        return names
    }

    /// The index in a name of the form `hex16(index).snap.db`.
    private static func databaseIndex(_ name: String) -> LogIndex? {
        guard name.utf8.count == 24, name.hasSuffix(".snap.db"), let index = UInt64(name.prefix(16), radix: 16) else { return nil }
        return LogIndex(index)
    }

    private func path(_ name: SnapName) -> String { "\(directory)/\(name)" }
}
