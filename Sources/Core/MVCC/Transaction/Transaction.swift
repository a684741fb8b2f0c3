import EtcdBase

/// A write transaction that is being applied. All its changes have the same main revision, and sub revisions from 0 on.
struct Transaction {
    let main: Int64
    private(set) var changeCount: Int64 = 0
    var budget: AnswerBudget
    /// Where the answer lacks rows that are read later, ascending by position.
    private(set) var gaps: [AnswerGap] = []

    /// Each gap takes memory, and a request can name a hundred thousand ranges.
    private static let gapsMax = 10_000

    init(after current: Int64, _ budget: AnswerBudget) {
        main = current + 1
        self.budget = budget
    }

    var hasChanges: Bool { changeCount > 0 }
    /// The current revision for reads inside the transaction, and after it.
    var visible: Int64 { hasChanges ? main : main - 1 }
    /// What a read at this place of the transaction sees.
    var point: Revision { hasChanges ? Revision(main: main, sub: changeCount - 1) : Revision(main: main - 1, sub: .max) }

    /// There will be an answer, now or later.
    var isAnswered: Bool { !budget.isExceeded || budget.leavesGaps }

    mutating func nextRevision() -> Revision {
        defer { changeCount += 1 }
        return Revision(main: main, sub: changeCount)
    }

    // MARK: The answer

    /// `rows` belong at the end of what is written of the answer.
    mutating func leaveGap(_ rows: RangeCursor, in out: borrowing ByteBuffer) {
        guard gaps.count < Self.gapsMax else { return budget.giveUp() }
        gaps.append(AnswerGap(position: out.count, content: .rows(rows)))
    }

    /// Writes the length of the message that begins at `start`, after the first `earlier` gaps. With a gap in the message it is not known
    /// yet, and becomes a gap itself.
    mutating func writeLength(at start: Int, after earlier: Int, into out: inout ByteBuffer) {
        let inner = gaps.count - earlier
        guard inner > 0 else { return out.insert(varint: UInt64(out.count - start), at: start) }
        gaps.insert(AnswerGap(position: start, content: .length(end: out.count, inner: inner)), at: earlier)
    }
}
