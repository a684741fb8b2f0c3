import EtcdBase
import EtcdWire
import Membership
import StateMachine
import Storage
import StoreV2

/// Finds what would keep a file from being restored, without writing a database. Memory: the v2 keys, and 11 to 32 bytes for each key.
package enum SnapshotCheck {
    /// Runs `body` with the data as a bbolt file. Throws, whatever `body` has found, if the file does not have its digest.
    ///
    /// A member's database has no digest, and passes. A snapshot that has lost its digest is known by its length, or by its `BoltOrigin`.
    package static func reading<Value>(
        _ opened: OpenedDatabase, checksDigest: Bool, _ body: (String) throws(ToolError) -> Value
    ) throws(ToolError) -> Value {
        let digest = try opened.file.reading { path throws(ToolError) in checksDigest ? try self.digest(of: path, opened) : nil }
        var thread = digest.map { digest in HelperThread { digest.run() } }
        let result = Result { () throws(ToolError) in try opened.readingSnapshot(body) }
        thread.take()?.wait()
        if digest?.fault != nil { throw .wrongDigest(opened.files.path) }
        return try result.get()
    }

    private static func digest(of path: String, _ opened: OpenedDatabase) throws(ToolError) -> DigestCheck? {
        let input = try SnapshotInput(path)
        guard case .success(let database) = opened.stored else { return try? DigestCheck(of: input) }
        if database.hasDigest { return try DigestCheck(of: input) }
        guard database.hasOddEnd || (database.isSaved && opened.files.member == nil) else { return nil }
        throw .lostDigest(opened.files.path)
    }

    /// The checks of `BoltImport` and `SnapshotRestore`, in one pass. `name` is for messages.
    @discardableResult
    package static func checkContent(of path: String, name: String) throws(ToolError) -> SnapshotSummary {
        try reported {
            let reader = try BoltReader(path)
            let buckets = try reader.buckets()
            guard buckets.contains(where: { $0.text == Bucket.key.name }) else { throw BoltError.missingBucket(path: path, name: Bucket.key.name) }
            var others = Backend.inMemory()
            var (status, live, last): (BoltStatus, LiveKeys, Revision?) = (BoltStatus(reader), LiveKeys(), nil)
            for found in buckets {
                guard let bucket = Bucket(name: found.name) else { throw BoltError.unknownBucket(path: path, name: found.text) }
                let isNeeded: Bool = [.meta, .cluster, .v2].contains(bucket)
                status.begin(found)
                var cursor = reader.cursor(over: found)
                while try cursor.next() {
                    guard !cursor.isBucket, cursor.key.byteCount > 0, bucket != .key || takeRow(cursor.key, cursor.value, after: &last, &live) else {
                        throw ToolError(
                            "\(name) is damaged: the row at byte \(cursor.valuePlace) does not belong in bucket \(bucket.name); use another copy")
                    }
                    status.add(cursor, row: bucket == .key ? last : nil)
                    if isNeeded { others.put(bucket, key: cursor.key, value: cursor.value) }
                }
            }
            try checkVersion(of: others, name: name)
            _ = try V2Store(from: others)
            let version: [UInt8] = others.value(.meta, key: MetaKey.storageVersion.bytes) ?? []
            return SnapshotSummary(status: status, keyCount: live.count, version: String(decoding: version, as: UTF8.self))
        }
    }

    /// False if it is no row, or out of order.
    private static func takeRow(_ key: RawSpan, _ value: RawSpan, after last: inout Revision?, _ live: inout LiveKeys) -> Bool {
        guard let (revision, isTombstone) = RevisionKey.decode(key), last.map({ $0 < revision }) != false,
            let pair = try? Mvccpb.KeyValue.View(decoding: value)
        else { return false }
        last = revision
        live.note(value.subscripted(pair.key), isLive: !isTombstone)
        return true
    }

    /// No member would start on the result.
    package static func checkVersion(of backend: borrowing Backend, name: String) throws(ToolError) {
        let newest = ClusterVersions.newestServed(by: ReplicatedState.Configuration().version)
        let rows = [backend.value(.cluster, key: Array("clusterVersion".utf8)), backend.value(.meta, key: MetaKey.storageVersion.bytes)]
        guard let version = rows.compactMap({ $0.flatMap { Version(String(decoding: $0, as: UTF8.self)) } }).max(), version.minorRelease > newest
        else {
            return
        }
        throw ToolError(
            "\(name) is from a cluster at version \(version), and this release serves the data of versions up to \(newest). "
                + "Restore it with the release that it comes from, or take a snapshot after etcdctl downgrade enable")
    }
}

extension ToolError {
    static func wrongDigest(_ path: String) -> ToolError {
        ToolError("\(path) is damaged: its content does not match the SHA-256 at its end; use another copy")
    }

    static func lostDigest(_ path: String) -> ToolError {
        ToolError("\(path) is damaged: it does not end with its SHA-256, so it was cut off or added to; use another copy, or --skip-hash-check")
    }
}
