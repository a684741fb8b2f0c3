import EtcdBase
import EtcdWire
import Storage

/// What a bbolt file holds for its users, as `snapshot status` prints it (formats.md §5.3).
package struct SnapshotSummary {
    package let status: BoltStatus
    /// The keys that a client would find.
    package let keyCount: Int
    /// The row `storageVersion`; empty below 3.6.
    package private(set) var version = ""

    package init(of path: String) throws(BoltError) {
        status = try BoltStatus(of: path)
        let reader = try BoltReader(path)
        // Hashes of 64 bits stand for the keys, which may not fit into memory.
        var live: Set<Int> = []
        for bucket in try reader.buckets() where [Bucket.key.name, Bucket.meta.name].contains(bucket.text) {
            let hasRows = bucket.text == Bucket.key.name
            var cursor = reader.cursor(over: bucket)
            while try cursor.next() {
                if hasRows {
                    guard let (_, isTombstone) = RevisionKey.decode(cursor.key), let pair = try? Mvccpb.KeyValue.View(decoding: cursor.value) else {
                        continue
                    }
                    let key = cursor.value.subscripted(pair.key).array.hashValue
                    if isTombstone { live.remove(key) } else { live.insert(key) }
                } else if cursor.key.array == MetaKey.storageVersion.bytes {
                    version = String(decoding: cursor.value.array, as: UTF8.self)
                }
            }
        }
        keyCount = live.count
    }
}
