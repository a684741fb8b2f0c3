import EtcdBase
import EtcdWire
import MVCC
import StateMachine
import Testing

@testable import Replica

@Suite final class UsageTrackingTests {
    private let bench: PartBench
    private var usage: UsageTracking

    init() throws {
        bench = try PartBench()
        usage = UsageTracking(sliceEffort: 100, now: bench.now)
    }

    private func count(_ method: RequestMethod, _ message: some WireMessage) -> TrafficTable.Name? {
        let (request, now) = (bench.request(method, message), bench.now)
        return usage.count(request, weight: 1, answerBytes: 10, &bench.state, now: now)?.key
    }

    private func beginTop() throws -> any UsageScan {
        let message = Usagepb.TopRequest().encoded()
        return try usage.makeScan(.top, message.span, by: nil, bench.state.auth, bench.state.store, now: bench.now)
    }

    @Test func `a range is counted to its prefix, and a request without keys to nothing`() {
        let range = Etcdserverpb.RangeRequest.with { ($0.key, $0.rangeEnd) = (Array("/a/".utf8), Array("/a0".utf8)) }
        #expect(count(.range, range) == TrafficTable.Name(Bytes("/a/"), isPrefix: true))
        #expect(count(.leaseGrant, Etcdserverpb.LeaseGrantRequest()) == nil)
    }

    @Test func `top shows what was counted`() throws {
        for _ in 0..<3 { _ = count(.put, PartBench.put("/a", "value")) }
        var out = ByteBuffer()
        let isDone = try beginTop().advance(in: bench.state.store, effort: 1 << 16, into: &out)
        let rows = try Usagepb.TopResponse(decoding: out.span).prefixes
        #expect(isDone && rows.map { [$0.writes, $0.writeBytes] } == [[3, 21]])
    }

    @Test func `a scan leaves every other short turn to its clients, and its slices grow with a long one`() throws {
        let scan = try beginTop()
        let efforts = [0, 1, 1, 1, 100, 1 << 20].map { usage.nextSlice(of: scan, turnWeight: $0, alternatesWithPieces: false) }
        #expect(efforts == [100, nil, 132, nil, 3300, 65_536])
        #expect(usage.nextSlice(of: scan, turnWeight: 0, alternatesWithPieces: true) == 65_536)
    }
}
