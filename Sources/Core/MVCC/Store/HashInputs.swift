import EtcdBase

/// What HashKV needs beside the rows. The hash covers all rows with main ≤ revision in their order, except those in `skipped`, which all
/// have main ≤ compactRevision.
package struct HashInputs: Sendable {
    package let revision: Int64
    package let compactRevision: Int64
    /// Revision for the response's header.
    package let currentRevision: Int64
    /// The rows to omit: those that the index still has, and those that compactions have dropped. They are not sorted and may overlap.
    package let skipped: [Revision]
    let dropped: [DroppedRevisions]
    /// False: long rows count by their stored checksums. That suffices to compare members, each of which verifies its own rows.
    package var readsValues = true

    package func sortedSkipped() -> [Revision] {
        var all: [Revision] = skipped
        for list in dropped { all += list.sorted() }
        all.sort()
        return all
    }
}
