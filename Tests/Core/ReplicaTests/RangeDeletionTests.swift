import EtcdBase
import EtcdWire
import Replica
import Testing

@Suite struct RangeDeletionTests {
    /// Each of the prefixes `a` and `b` takes about 2.5 MB to delete, and 4 MB are free.
    private static func filled() throws -> SingleMember {
        var configuration = ReplicaConfiguration()
        configuration.freeMemory.fitsWork = { $0 < 4_000_000 }
        configuration.overlayBytesMax = 500_000
        configuration.freeMemory.shortageText = "raise the limit"
        var member = try SingleMember.start(configuration)
        for prefix in ["a", "b"] {
            for number in 0..<10 { member.send(.put, put("\(prefix)\(number)" + String(repeating: "k", count: 100_000), "v")) }
        }
        member.advance(.seconds(1))
        return member
    }

    private static func deletion(_ key: String, to end: String) -> Etcdserverpb.DeleteRangeRequest {
        .with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }
    }

    private static func operation(_ key: String, to end: String) -> Etcdserverpb.RequestOp {
        .with { $0.request = .requestDeleteRange(deletion(key, to: end)) }
    }

    @Test func `a deletion that does not fit stays out of the log`() throws {
        var member = try Self.filled()
        let entries = member.log.count
        let both = Etcdserverpb.TxnRequest.with { $0.success = [Self.operation("a", to: "b"), Self.operation("b", to: "c")] }
        let nested = Etcdserverpb.TxnRequest.with { $0.success = [.with { $0.request = .requestTxn(both) }] }
        let tickets = [member.send(.deleteRange, Self.deletion("a", to: "c")), member.send(.txn, both), member.send(.txn, nested)]
        let refusal =
            "etcdserver: no memory for this deletion, which needs about 5 MiB; nothing was changed: delete fewer keys at once; raise the limit"
        let texts = tickets.map { member.failure($0)?.text }
        #expect(texts == [refusal, refusal, refusal])
        let entriesAfter = member.log.count
        #expect(entriesAfter == entries)
    }

    @Test func `only the branch that is taken counts, and each of its keys once`() throws {
        var member = try Self.filled()
        let overlapping = [("a5", "b"), ("a", "a7"), ("a", "b"), ("a1", "a2"), ("c", "\0")].map { Self.operation($0, to: $1) }
        let either = Etcdserverpb.TxnRequest.with { ($0.success, $0.failure) = (overlapping, [Self.operation("a", to: "c")]) }
        let ticket = member.send(.txn, either)
        let answer = try member.answer(ticket, Etcdserverpb.TxnResponse.self)
        #expect(answer?.succeeded == true)
    }

    @Test func `deletions that fit one at a time are applied one at a time`() throws {
        var member = try Self.filled()
        member.isPrompt = false
        let tickets = [member.send(.deleteRange, Self.deletion("a", to: "b")), member.send(.deleteRange, Self.deletion("b", to: "c"))]
        member.sync()
        member.advance(.milliseconds(300))
        let answered = member.answers.count { tickets.contains($0.ticket) }
        #expect(answered == 1)
        member.isPrompt = true
        try member.commitBatches()
        let deleted = try tickets.map { try member.answer($0, Etcdserverpb.DeleteRangeResponse.self)?.deleted }
        #expect(deleted == [10, 10])
    }
}
