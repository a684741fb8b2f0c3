import EtcdBase

/// The background thread's part of a compaction, after the index has been compacted: compute the compaction's hash (formats.md §5.1),
/// then delete the dropped rows.
///
/// The hash covers all rows with main ≤ revision in their order, before they are deleted. It omits rows with main ≤ previous that are
/// dropped (unless keepsNothing), and tombstones with main == previous.
package struct CompactionJob: Sendable {
    /// The revision to which the store is compacted.
    package let revision: Int64
    /// Revision of the compaction before; −1 if there was none.
    package let previous: Int64
    /// Rows to delete; not sorted. All are ≤ revision.
    package let dropped: DroppedRevisions
    /// No key was alive at the revision.
    package let keepsNothing: Bool
    /// False if the previous compaction had not finished: then the hash would not be comparable.
    package let remembersHash: Bool

    package func sortedDropped() -> PackedRevisions { dropped.sorted() }
}
