import MVCC

/// How much the requests of one turn may read at once, all together. Short requests that come meanwhile wait for the next turn.
struct TurnBudget {
    private let bytesMax: Int
    /// Enough for a short answer: to make it at once costs less than to come back to it.
    private var shortBytes: Int { bytesMax / 64 }
    /// What is left for all.
    private var shared: AnswerBudget
    /// Rows that may be looked at to foresee how long the answers of transactions become.
    var rowsToForesee = 5_000
    /// `Replica.Input.weight` of all that the turn has brought.
    var weight: Int

    /// `isBesideParts`: answers are being sent in parts. A further one would use up the budget and then be copied twice, and a write waits for three
    /// or four such turns.
    init(bytesMax: Int, isBesideParts: Bool = false, weight: Int = 0) {
        self.bytesMax = bytesMax
        self.weight = weight
        shared = .atOnce(bytes: isBesideParts ? Self.besideParts(bytesMax) : bytesMax)
    }

    static func besideParts(_ bytesMax: Int) -> Int { bytesMax / 8 }

    /// The requests of this turn have read enough. What can wait waits.
    var isSpent: Bool { shared.isExceeded || shared.bytesLeft < shortBytes }

    /// For the next request. `isMemoryScarce`: what is read now may have to be kept until the answer's turn comes, and there is no room for it.
    func forNext(isMemoryScarce: Bool) -> AnswerBudget {
        if isMemoryScarce { return .atOnce(bytes: min(shortBytes, 4 << 10)) }
        return isSpent ? .atOnce(bytes: shortBytes) : shared
    }

    /// What a request has left of its budget.
    mutating func took(_ rest: AnswerBudget) {
        if !isSpent { shared = rest }
        shared.rowsMax = 0
    }

    /// An answer was made by another way, and took as long as reading so many bytes of rows.
    mutating func spend(bytes: Int) { shared.spend(bytes: bytes) }
}
