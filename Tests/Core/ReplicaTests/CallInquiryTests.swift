import EtcdBase
import EtcdWire
import Raft
import StateMachine
import Testing

@testable import Replica

/// `TrackedCalls` and `FenceTracking` alone. The member knows the outcomes after entry 10.
@Suite final class CallInquiryTests {
    private let bench: PartBench
    private var calls = TrackedCalls(ReplicaConfiguration(), completeAfter: LogIndex(10))
    private var window = TrackedCalls.Window(lastFence: LogIndex(12), applied: LogIndex(20), isOpen: true)

    init() throws { bench = try PartBench() }

    private func call(after index: UInt64) -> TrackedCall { TrackedCall(id: .init(proxy: 7, number: 1), after: index) }

    private func outcome(after index: UInt64) -> CallOutcome? {
        guard calls.answer(1, about: call(after: index), window, bench.responses) else { return nil }
        return bench.takeAnswers().first.map { CallOutcome(decoding: Bytes($0.bytes)) }
    }

    private func inquire(after index: UInt64) throws {
        try calls.addInquiry(about: call(after: index), of: ClientStream(loop: 0, ticket: 1), now: bench.now)
    }

    private func tick(after time: Interval) -> [SingleMember.Answer] {
        bench.now = bench.now + time
        calls.tick(window, now: bench.now, [bench.responses])
        return bench.takeAnswers()
    }

    private var deadline: Instant? { calls.nextDeadline(now: bench.now) }

    @Test func `a call is run only if it names an index from the last fence to the last applied entry`() {
        let indexes: [UInt64] = [11, 12, 20, 21]
        #expect(indexes.map { (try? window.admit(call(after: $0))) != nil } == [false, true, true, false])
        window.isOpen = false
        #expect(throws: CallError.notRun(after: 0)) { try self.window.admit(self.call(after: 12)) }
    }

    @Test func `a call that was not applied is unknown, not run, or still open, by its index`() {
        #expect([outcome(after: 9), outcome(after: 10), outcome(after: 12)] == [.unknown, .notRun(after: 20), nil])
        calls.forget(through: LogIndex(20))
        #expect(outcome(after: 12) == .unknown)
    }

    @Test func `an outcome is kept until the deadline, and is unknown afterwards`() throws {
        #expect(deadline == nil)
        var response = ByteBuffer()
        response.append("earlier answer")
        calls.note(call(after: 12).id, .answered, response: response, from: 8, at: LogIndex(15), now: bench.now)
        let lifetime = try #require(deadline) - bench.now
        _ = tick(after: lifetime - .nanoseconds(1))
        #expect(outcome(after: 12) == .answered(Bytes("answer")))
        _ = tick(after: .nanoseconds(1))
        #expect(outcome(after: 12) == .unknown && deadline == nil)
    }

    @Test func `an inquiry waits for the next fence`() throws {
        try inquire(after: 12)
        let awaitsFence = calls.awaitsFence(applied: window.applied)
        #expect(awaitsFence && tick(after: .seconds(1)).isEmpty)
        window.lastFence = LogIndex(20)
        #expect(tick(after: .zero).map { CallOutcome(decoding: Bytes($0.bytes)) } == [.notRun(after: 20)])
        #expect(deadline == nil)
    }

    @Test func `an inquiry about an index that is not reached asks for no fence, and times out`() throws {
        try inquire(after: 21)
        let awaitsFence = calls.awaitsFence(applied: window.applied)
        #expect(!awaitsFence)
        #expect(tick(after: bench.configuration.requestTimeout).map(\.text) == [CallError.timeout.text])
    }

    @Test func `a doubt asks for a fence once in a tick, until one is applied`() {
        var fences = FenceTracking(last: LogIndex(1))
        fences.doubtProposals()
        let asks = fences.takeRequest(hasForwarded: true, isAwaited: false, now: bench.now, tick: .seconds(1))
        #expect(asks && fences.nextRequest == bench.now + .seconds(1))
        fences.applied(Entry(term: Term(3), index: LogIndex(5), data: Bytes()), after: Term(2))
        let beginsTerm = fences.pass()
        #expect(beginsTerm && !fences.isWanted && fences.previousTerm == Term(2) && fences.last == LogIndex(5))
    }
}
