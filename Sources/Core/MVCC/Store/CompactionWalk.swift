import EtcdBase

/// The progress of a compaction through the index's dirty list, which is visited in slices.
struct CompactionWalk {
    let revision: Int64
    /// Of the compaction before; −1 if there was none.
    let previous: Int64
    let remembersHash: Bool

    /// Positions in the dirty list. The records that were there at the start end at `end`. Those before `read` have been visited, and
    /// the ones that stay are before `write`.
    var end: Int
    var read = 0
    var write = 0
    /// So many revisions of the record at `read` are in `dropped` already.
    var taken = 0
    var dropped: DroppedRevisions = DroppedRevisions()

    /// After the dirty list: whether nothing up to the revision is left, and the first key that was not looked at for that.
    var keepsNothing = false
    var nextKey: [UInt8] = []

    init(revision: Int64, previous: Int64, remembersHash: Bool, end: Int) {
        self.revision = revision
        self.previous = previous
        self.remembersHash = remembersHash
        self.end = end
    }
}
