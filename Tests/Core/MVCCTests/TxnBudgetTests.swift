import EtcdBase
import EtcdWire
import Storage
import Testing

@testable import MVCC

/// Of all keys, or of one.
private func range(_ key: String = "", limit: Int64 = 0, keysOnly: Bool = false, countOnly: Bool = false) -> PB.RequestOp {
    let range = PB.RangeRequest.with {
        ($0.key, $0.rangeEnd) = key.isEmpty ? ([0], [0]) : (Array(key.utf8), [])
        ($0.limit, $0.keysOnly, $0.countOnly) = (limit, keysOnly, countOnly)
    }
    return .with { $0.request = .requestRange(range) }
}

private func sortedRange() -> PB.RequestOp {
    let range = PB.RangeRequest.with { ($0.key, $0.rangeEnd, $0.sortTarget, $0.sortOrder) = ([0], [0], .value, .descend) }
    return .with { $0.request = .requestRange(range) }
}

private func put(_ key: String, prevKv: Bool = false) -> PB.RequestOp {
    .with { $0.request = .requestPut(.with { ($0.key, $0.value, $0.prevKv) = (Array(key.utf8), [1], prevKv) }) }
}

private func deletion(prevKv: Bool) -> PB.RequestOp {
    .with { $0.request = .requestDeleteRange(.with { ($0.key, $0.rangeEnd, $0.prevKv) = (Array("k".utf8), [0], prevKv) }) }
}

private func nested(_ operation: PB.RequestOp, depth: Int = 1) -> PB.RequestOp {
    let inner = PB.RequestOp.with { $0.request = .requestTxn(.with { $0.success = [operation] }) }
    return depth == 1 ? inner : nested(inner, depth: depth - 1)
}

struct TxnBudgetCase: Sendable {
    var operations: [PB.RequestOp]
    var fits: Bool

    init(_ fits: Bool, _ operations: PB.RequestOp..., count: Int = 1) {
        self.fits = fits
        self.operations = (0..<count).flatMap { _ in operations }
    }
}

private let cases = [
    TxnBudgetCase(false, range()), TxnBudgetCase(true, range(limit: 5)), TxnBudgetCase(false, range(limit: 6)),
    TxnBudgetCase(true, range(keysOnly: true)), TxnBudgetCase(false, range(keysOnly: true), count: 3),
    TxnBudgetCase(true, range(countOnly: true), count: 100),
    TxnBudgetCase(true, range("k1"), count: 5), TxnBudgetCase(false, range("k1"), count: 6), TxnBudgetCase(false, sortedRange()),
    TxnBudgetCase(true, nested(range(limit: 5), depth: 20)), TxnBudgetCase(false, nested(range(), depth: 20)),
    TxnBudgetCase(true, nested(range(limit: 2)), nested(range(limit: 3))), TxnBudgetCase(false, nested(range(limit: 3)), nested(range(limit: 3))),
    TxnBudgetCase(true, deletion(prevKv: false)), TxnBudgetCase(false, deletion(prevKv: true)),
    TxnBudgetCase(true, put("k0"), put("k1"), put("k2"), put("k3"), put("k4"), put("k5")),
    TxnBudgetCase(false, nested(range(limit: 4)), put("k0", prevKv: true), put("k1", prevKv: true)),
]

/// Ten keys of about 1000 bytes each.
@Suite struct TxnBudgetTests {
    private func store() throws -> Store {
        var store = try Store(backend: Backend.inMemory())
        var changes = ChangeSet()
        for number in 0..<10 {
            let message = PB.PutRequest.with { ($0.key, $0.value) = (Array("k\(number)".utf8), [UInt8](repeating: 1, count: 980)) }.encoded()
            var out = ByteBuffer()
            try store.put(.init(decoding: message.span), in: message.span, stamp: nil, leaseExists: { _ in false }, changes: &changes, into: &out)
        }
        return store
    }

    /// Whether the transaction is allowed under a budget of 5500 bytes and 25 keys, and whether its answer fits when it runs.
    private func judge(_ request: PB.TxnRequest) throws -> (isAllowed: Bool, isAnswered: Bool, revision: Int64) {
        var store = try store()
        let message = request.encoded()
        var plan = TxnPlan()
        var changes = ChangeSet()
        var out = ByteBuffer()
        try plan.decode(message.span)
        let budget = AnswerBudget(bytes: 5500, keys: 25)
        var rowsMax = 100
        let isAllowed = store.affords(plan, in: message.span, budget, valueBytesMax: 1000, rowsMax: &rowsMax)
        let isAnswered = try store.txn(
            &plan, in: message.span, stamp: nil, leaseExists: { _ in false }, budget: budget, changes: &changes, into: &out)
        let isEmpty = out.isEmpty
        #expect(isAnswered != isEmpty)
        return (isAllowed, isAnswered, store.currentRevision)
    }

    @Test(arguments: cases)
    func `the check before a proposal foresees whether the answer fits`(_ example: TxnBudgetCase) throws {
        let judged = try judge(.with { $0.success = example.operations })
        #expect(judged.isAllowed == example.fits && judged.isAnswered == example.fits)
    }

    @Test func `the more expensive branch decides before a proposal, the one that runs decides about the answer`() throws {
        let judged = try judge(.with { ($0.success, $0.failure) = ([put("a")], [range()]) })
        #expect(!judged.isAllowed && judged.isAnswered)
    }

    @Test func `comparisons of ranges count by their keys`() throws {
        let compare = PB.Compare.with { ($0.key, $0.rangeEnd, $0.target, $0.result) = (Array("k".utf8), [0], .version, .greater) }
        let two = try judge(.with { ($0.compare, $0.success) = ([compare, compare], [put("a")]) })
        let three = try judge(.with { ($0.compare, $0.success) = ([compare, compare, compare], [put("a")]) })
        #expect(two.isAllowed && !three.isAllowed)
        // They are evaluated all the same, since they decide about the changes.
        #expect(three.isAnswered && three.revision == 12)
    }

    /// A transaction may read thousands of them.
    @Test func `single keys with short rows leave no gaps`() throws {
        var store = try store()
        let message = PB.TxnRequest.with { $0.success = [put("a"), range("a"), range("missing")] }.encoded()
        var plan = TxnPlan()
        var changes = ChangeSet()
        var out = ByteBuffer()
        try plan.decode(message.span)
        try store.txn(
            &plan, in: message.span, stamp: nil, leaseExists: { _ in false }, budget: .atOnce(bytes: 0), changes: &changes, into: &out)
        let isWhole = store.takeGaps() == nil
        let response = try PB.TxnResponse(decoding: out.span)
        #expect(isWhole && response.responses.count == 3)
    }

    @Test func `without a budget all changes are made`() throws {
        var store = try store()
        let message = PB.TxnRequest.with { $0.success = [put("a"), range(), deletion(prevKv: true), put("b", prevKv: true)] }.encoded()
        var plan = TxnPlan()
        var changes = ChangeSet()
        var out = ByteBuffer()
        try plan.decode(message.span)
        try store.txn(&plan, in: message.span, stamp: nil, leaseExists: { _ in false }, budget: .none, changes: &changes, into: &out)
        let (revision, keys, count, isEmpty) = (store.currentRevision, store.keyCount, changes.changes.count, out.isEmpty)
        #expect(revision == 12 && keys == 2 && count == 12 && isEmpty)
    }
}
