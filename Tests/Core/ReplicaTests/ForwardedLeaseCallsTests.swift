import EtcdBase
import EtcdWire
import MVCC
import StateMachine
import Testing

@testable import Replica

@Suite final class ForwardedLeaseCallsTests {
    private let bench: PartBench
    private var calls = ForwardedLeaseCalls(countMax: 2)

    init() throws { bench = try PartBench() }

    private func add(_ method: RequestMethod = .leaseKeepAlive) throws(CallError) -> UInt64 {
        let request = bench.request(method, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 5 })
        return try calls.add(try ForwardedLeaseCall(request, revision: 1, committed: .zero, firstRound: 0, now: bench.now, timeout: .seconds(7)))
    }

    private func step(_ number: UInt64, after time: Interval = .zero, hasOtherLeader: Bool = true) -> ForwardedLeaseCalls.Step {
        bench.now = bench.now + time
        defer { calls.looked() }
        return calls.nextStep(of: number, hasOtherLeader: hasOtherLeader, now: bench.now)
    }

    /// The times to live that clients are told.
    private func answer(_ number: UInt64, _ answer: PeerAnswer) throws -> [Int64] {
        let (now, stamp, responses) = (bench.now, bench.stamp, bench.responses)
        calls.answered(number, answer, &bench.state, stamp: stamp, now: now, [responses])
        return try bench.takeAnswers().map { try Etcdserverpb.LeaseKeepAliveResponse(decoding: $0.bytes).ttl }
    }

    private func renewal(of lease: Int64) -> PeerAnswer {
        .body(Etcdserverpb.LeaseKeepAliveResponse.with { ($0.id, $0.ttl) = (lease, 60) }.encoded())
    }

    @Test func `a call is with the leader once at a time, and its answer is passed on`() throws {
        let number = try add()
        #expect([step(number), step(number, after: .seconds(1))] == [.askLeader, .wait])
        #expect(calls.nextDeadline == bench.now + .seconds(6))
        #expect(try answer(number, renewal(of: 5)) == [60])
        #expect(calls.nextDeadline == nil)
    }

    @Test func `after a failure or an answer about another lease the leader is asked again`() throws {
        let number = try add()
        for useless in [PeerAnswer.unreachable("refused"), .status(500, ""), renewal(of: 6)] {
            #expect(step(number, after: .milliseconds(50)) == .askLeader)
            #expect(try answer(number, useless) == [])
            #expect(calls.nextDeadline == bench.now + .milliseconds(50))
            #expect(step(number) == .wait)
        }
    }

    @Test func `a new leader is asked at once, and the former one's answer is ignored`() throws {
        let number = try add()
        #expect(step(number) == .askLeader)
        calls.askAgain(now: bench.now)
        #expect(try answer(number, renewal(of: 5)) == [])
        #expect(calls.inOrder.map { step($0.number) } == [.askLeader])
    }

    @Test func `without a leader a call waits until its timeout`() throws {
        let number = try add()
        #expect([step(number, hasOtherLeader: false), step(number, after: .seconds(7))] == [.wait, .giveUp])
        #expect(calls.nextDeadline == nil)
    }

    @Test func `the call of another member is not passed on, and waits for the request timeout`() throws {
        let number = try add(.peerLeaseKeepAlive)
        #expect([step(number), step(number, after: .seconds(6)), step(number, after: .seconds(1))] == [.wait, .wait, .giveUp])
    }

    @Test func `no more calls wait than the limit allows`() throws {
        _ = try (add(), add())
        #expect(throws: CallError.grpc(.requestTooManyRequests)) { try self.add() }
    }
}
