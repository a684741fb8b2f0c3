import EtcdBase

/// What `etcdutl snapshot status` prints about a bbolt file (formats.md §5.3).
package struct BoltStatus: Equatable, Sendable {
    /// Over all buckets and entries.
    package var hash: UInt32 = 0
    /// Main revision of the last row; 0 without rows.
    package var revision: Int64 = 0
    /// Entries of all buckets, which is what releases up to 3.5 print as keys.
    package var entries = 0
    /// Bytes of the pages up to the last one ever used, without reserved space after them and without a snapshot's sha256.
    package var byteCount: Int64 = 0

    /// Reads the whole file.
    package init(of path: String) throws(BoltError) {
        let reader = try BoltReader(path)
        self.init(reader)
        for bucket in try reader.buckets() {
            let hasRows: Bool = bucket.text == Bucket.key.name
            begin(bucket)
            var cursor = reader.cursor(over: bucket)
            while try cursor.next() {
                let row: Revision? = hasRows ? RevisionKey.decode(cursor.key)?.revision : nil
                guard !hasRows || row != nil else { throw reader.malformed(cursor.page, "a key of bucket key is not a revision") }
                add(cursor, row: row)
            }
        }
    }

    /// For a caller that reads the file itself, and reports each bucket and entry in order.
    package init(_ reader: BoltReader) { byteCount = reader.usedByteCount }

    package mutating func begin(_ bucket: BoltBucket) { hash = CRC32C.checksum(continuing: hash, bucket.name.rawSpan) }

    /// `row`: nil outside bucket `key`.
    package mutating func add(_ cursor: borrowing BoltCursor, row: Revision?) {
        hash = CRC32C.checksum(continuing: CRC32C.checksum(continuing: hash, cursor.key), cursor.value)
        entries += 1
        if let row { revision = row.main }
    }
}
