import EtcdBase

/// The changes of all entries that were applied in one turn, for watches and leases. Reused in the next turn.
///
/// Ascending by revision, so that the changes of a transaction are next to each other.
package struct ChangeSet: ~Copyable {
    /// The KeyValue of each row, as it is stored. A tombstone has only the key.
    package var bytes = ByteBuffer()
    package var changes: [Change] = []

    package struct Change {
        package var revision: Revision
        /// The row's KeyValue in `bytes`.
        package var kv: ByteRange
        /// The key in `bytes`.
        package var key: ByteRange
        /// The live row that this change replaced, if there was one.
        package var previous: Revision?
        /// Here it takes no room of its own.
        package var isDelete: Bool
        package var oldLease: LeaseID
        package var newLease: LeaseID

        package init(
            revision: Revision, isDelete: Bool, kv: ByteRange, key: ByteRange, previous: Revision?, oldLease: LeaseID, newLease: LeaseID
        ) {
            self.revision = revision
            self.isDelete = isDelete
            self.kv = kv
            self.key = key
            self.previous = previous
            self.oldLease = oldLease
            self.newLease = newLease
        }
    }

    package init() {}

    package var isEmpty: Bool { changes.isEmpty }

    package var memoryBytes: Int { bytes.count + changes.count * MemoryLayout<Change>.stride }

    package mutating func removeAll() {
        // The next turn of puts is likely to be as large. A large deletion is rare.
        let isLargeDeletion: Bool = memoryBytes > 1 << 20 && changes.last?.isDelete == true
        bytes.removeAll(keepingCapacity: !isLargeDeletion)
        changes.removeAll(keepingCapacity: !isLargeDeletion)
    }
}
