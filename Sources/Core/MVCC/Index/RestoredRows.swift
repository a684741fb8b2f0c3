import EtcdBase

/// Rows of the backend as the index needs them: their keys and revisions, without the values.
struct RestoredRows: ~Copyable {
    struct Row {
        let revision: Revision
        let create: Int64
        /// 0 for a tombstone.
        let version: Int64
        /// 0: none.
        let lease: Int64
        let valueBytes: Int
        let hash: UInt64
        /// In the bytes of all keys.
        let keyEnd: Int
    }

    private(set) var rows: [Row] = []
    private var keys = ByteBuffer()
    /// The greatest main revision that was ever appended.
    private(set) var greatest: Int64 = 0

    /// `hash`: of the key, as the index computes it.
    mutating func append(
        _ key: RawSpan, hash: UInt64, _ revision: Revision, isTombstone: Bool, create: Int64, version: Int64, lease: Int64, valueBytes: Int
    ) {
        keys.append(key)
        greatest = max(greatest, revision.main)
        // A live row never has version 0, which marks a tombstone in the index.
        let version = isTombstone ? 0 : max(version, 1)
        rows.append(Row(revision: revision, create: create, version: version, lease: lease, valueBytes: valueBytes, hash: hash, keyEnd: keys.count))
    }

    var keyBytes: Int { keys.count }

    mutating func removeAll() {
        rows.removeAll(keepingCapacity: true)
        // A few very long keys must not cost memory for good.
        keys.removeAll(keepingCapacity: keys.capacity <= 32 << 20)
    }

    @_lifetime(borrow self)
    func key(_ index: Int) -> RawSpan {
        let start = index == 0 ? 0 : rows[index - 1].keyEnd
        let key = keys.span._extracting(unchecked: start, count: rows[index].keyEnd - start)
        return unsafe _overrideLifetime(key, borrowing: self)
    }
}
