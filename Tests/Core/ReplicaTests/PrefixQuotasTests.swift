import EtcdBase
import EtcdWire
import MVCC
import StateMachine
import Testing

@testable import Replica

/// The quotas alone, with room for two keys below `/a/`.
@Suite final class PrefixQuotasTests {
    private let bench: PartBench
    private var quotas = PrefixQuotas(requestTimeout: .seconds(7))
    private var held: (account: QuotaAccount, deadline: Instant)?
    private var proposals = ProposalQueue(firstID: 1, bytesMax: 1 << 20)

    private enum Outcome: Equatable { case proposed(UInt64), held, refused, invalid }

    init() throws {
        bench = try PartBench()
        try bench.write("__etcd/quota//a/", #"{"keys":2}"#)
        try bench.write("/a/1")
        quotas.rebuild(from: bench.state.store, now: bench.now)
    }

    private func offer(_ key: String, _ value: String = "v") throws -> Outcome {
        let message = PartBench.put(key, value).encoded()
        let put = try Etcdserverpb.PutRequest.View(decoding: message.span)
        let verdict = quotas.judge(put, in: message.span, bench.state.store, now: bench.now)
        defer { quotas.endJudgement() }
        if verdict.ruleFault != nil { return .invalid }
        if verdict.refusing != nil { return .refused }
        if let account = verdict.awaited {
            held = (account, bench.now + .seconds(7))
            quotas.noteHeld(for: account, until: bench.now + .seconds(7), now: bench.now)
            return .held
        }
        let id = proposals.expect(WaitingClient(ticket: 1, loop: 0, method: .put, deadline: .distantFuture))
        quotas.reserve(for: id)
        return .proposed(id)
    }

    /// Whether the held write stops waiting.
    private func turn() -> Bool {
        var warnings: [String] = []
        guard quotas.takeTurn(bench.state.store, proposals, now: bench.now, warnings: &warnings), let (account, deadline) = held else { return false }
        guard account.hasWaiters, bench.now < deadline else { return true }
        quotas.noteKept(for: account, until: deadline, now: bench.now)
        return false
    }

    private var deadline: Instant { quotas.nextDeadline(now: bench.now) }

    @Test func `a count asks for turns until it has ended`() {
        #expect(deadline == bench.now)
        #expect(!turn())
        #expect(deadline == .distantFuture)
        let used = quotas.reports.map(\.used.bytes)
        #expect(used == [5])
    }

    @Test func `a full prefix refuses a new key, but neither an overwrite nor a key elsewhere`() throws {
        try bench.write("/a/2")
        quotas.rebuild(from: bench.state.store, now: bench.now)
        #expect(try [offer("/a/3"), offer("/a/1"), offer("/b")] == [.refused, .proposed(1), .proposed(2)])
    }

    @Test func `a rule that cannot be read is not stored`() throws {
        #expect(try offer("__etcd/quota//b/", "ten") == .invalid)
    }

    @Test func `a write for whose room a proposal is in flight waits until that is answered`() throws {
        #expect(try [offer("/a/2"), offer("/a/3")] == [.proposed(1), .held])
        #expect(!turn())
        _ = proposals.take(1)
        #expect(turn())
        #expect(try offer("/a/3") == .proposed(2))
    }

    @Test func `a held write is looked at when its deadline has come`() throws {
        #expect(try [offer("/a/2"), offer("/a/3")] == [.proposed(1), .held])
        #expect(!turn())
        #expect(deadline == bench.now + .seconds(7))
        bench.now = deadline
        #expect(turn())
        #expect(deadline == .distantFuture)
    }
}
