import EtcdBase

/// The rows that a compaction drops, in the order in which the index finds them. There may be as many as the index has revisions, so they are
/// packed: a full member has to be able to compact.
package struct DroppedRevisions: Sendable {
    /// Each is in order by itself.
    private var runs: [PackedRevisions] = []
    private var recent: [Revision] = []
    package private(set) var count: Int = 0

    /// To sort so many takes a fraction of a compaction's slice.
    private static var runLength: Int { 2048 }

    mutating func append(_ revision: Revision) {
        recent.append(revision)
        count += 1
        guard recent.count == Self.runLength else { return }
        recent.sort()
        runs.append(PackedRevisions(recent))
        recent.removeAll(keepingCapacity: true)
    }

    /// For the background thread.
    package func sorted() -> PackedRevisions {
        func merged(_ part: ArraySlice<PackedRevisions>) -> PackedRevisions {
            guard part.count > 1 else { return part.first ?? PackedRevisions() }
            return PackedRevisions(merging: merged(part.prefix(part.count / 2)), merged(part.dropFirst(part.count / 2)))
        }
        return merged((runs + [PackedRevisions(recent.sorted())])[...])
    }
}
