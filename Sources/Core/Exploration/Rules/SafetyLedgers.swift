import EtcdBase
import Raft

/// A *ledger* has all facts of one run so far. Runs share few different ledgers, so each is kept and checked once.
struct SafetyLedgers {
    typealias Sum = (ledger: Int, violation: String?)

    private var lists: Numbering<[SafetyFact], [SafetyFact]> = Numbering()
    private var ledgers: Numbering<Set<SafetyFact>, Set<SafetyFact>> = Numbering()
    private var sums: [Int: Sum] = [:]

    /// Ledger 0 is empty.
    init() { _ = ledgers.number(of: [], []) }

    mutating func number(ofList facts: [SafetyFact]) -> Int { lists.number(of: facts, facts) }

    mutating func add(list: Int, to ledger: Int) -> Sum {
        if let sum = sums[ledger << 32 | list] { return sum }
        var known: Set<SafetyFact> = ledgers[ledger]
        var violation: String?
        for fact in lists[list] where known.insert(fact).inserted { violation = violation ?? fact.violation(among: known) }
        let sum: Sum = (ledgers.number(of: known, known), violation)
        sums[ledger << 32 | list] = sum
        return sum
    }

    func lastCommitted(in history: Term, of ledger: Int) -> LogIndex {
        ledgers[ledger].reduce(.zero) { last, fact in
            if case .committed(let position, history) = fact { max(last, position.index) } else { last }
        }
    }
}
