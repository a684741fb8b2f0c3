import Cluster
import EtcdBase
import EtcdPlatform
import EtcdWire
import Replica
import Storage
import StoreV2

/// Finds what would keep a file from being restored, without writing a database. Memory: the buckets other than `key`.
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

    /// The checks of `BoltImport` and `SnapshotRestore`. `name` is for messages.
    package static func checkContent(of path: String, name: String) throws(ToolError) {
        try reported {
            let reader = try BoltReader(path)
            let buckets = try reader.buckets()
            guard buckets.contains(where: { $0.text == Bucket.key.name }) else { throw BoltError.missingBucket(path: path, name: Bucket.key.name) }
            var others = Backend.inMemory()
            for found in buckets {
                guard let bucket = Bucket(name: found.name) else { throw BoltError.unknownBucket(path: path, name: found.text) }
                var cursor = reader.cursor(over: found)
                var last: Revision?
                while try cursor.next() {
                    guard !cursor.isBucket, cursor.key.byteCount > 0, bucket != .key || isRow(cursor.key, cursor.value, after: &last) else {
                        throw ToolError(
                            "\(name) is damaged: the row at byte \(cursor.valuePlace) has no place in bucket \(bucket.name); use another copy")
                    }
                    if bucket != .key { others.put(bucket, key: cursor.key, value: cursor.value) }
                }
            }
            try checkVersion(of: others, name: name)
            _ = try V2Store(from: others)
        }
    }

    private static func isRow(_ key: RawSpan, _ value: RawSpan, after last: inout Revision?) -> Bool {
        guard let revision = RevisionKey.decode(key)?.revision, last.map({ $0 < revision }) != false else { return false }
        last = revision
        return (try? Mvccpb.KeyValue.View(decoding: value)) != nil
    }

    /// No member would start on the result.
    static func checkVersion(of backend: borrowing Backend, name: String) throws(ToolError) {
        let newest = ClusterVersions.newestServed(by: ReplicaConfiguration().version)
        let rows = [backend.value(.cluster, key: Array("clusterVersion".utf8)), backend.value(.meta, key: MetaKey.storageVersion.bytes)]
        guard let version = rows.compactMap({ $0.flatMap { Version(String(decoding: $0, as: UTF8.self)) } }).max(), version.minorRelease > newest
        else {
            return
        }
        throw ToolError(
            "\(name) is of a cluster at version \(version), and this release serves the data of versions up to \(newest). Restore it with the "
                + "release that it comes from, or take a snapshot after etcdctl downgrade enable")
    }
}

extension ToolError {
    static func wrongDigest(_ path: String) -> ToolError {
        ToolError("\(path) is damaged: its content does not have the SHA-256 at its end; use another copy")
    }

    static func lostDigest(_ path: String) -> ToolError {
        ToolError("\(path) is damaged: it does not end with its SHA-256, so it was cut off or added to; use another copy, or --skip-hash-check")
    }
}
