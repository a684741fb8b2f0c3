import EtcdBase
import EtcdWire
import Membership
import StateMachine
import Testing

@testable import Safeguards

@Suite final class SpaceTrackingTests {
    private static let quotaBytes: Int64 = 1 << 20
    private static let timeout: Interval = .seconds(7)
    private let state: ReplicatedState
    private var space: SpaceTracking

    init() throws {
        state = try Fixtures.emptyState(quotaBytes: Self.quotaBytes)
        let configuration = SpaceConfiguration(
            maxRequestBytes: 1000, disarmsSpaceAlarm: true, electionTicks: 10, patience: Fixtures.patience, requestTimeout: Self.timeout)
        space = SpaceTracking(configuration)
    }

    private func refusal(cost: Int64, at now: Instant = Fixtures.start) -> CallError? {
        do throws(CallError) { try space.check(cost: cost, state, now: now) } catch { return error }
        return nil
    }

    private func takeProposals() throws -> [Etcdserverpb.AlarmRequest] { try space.takeProposals().map { try .init(decoding: $0.span) } }

    @Test func `a write over the quota is refused, and its alarm is proposed once in a request timeout`() throws {
        #expect(refusal(cost: 100) == nil)
        #expect(!space.hasProposals)
        for _ in 0..<2 { #expect(refusal(cost: Self.quotaBytes) == .noSpace) }
        #expect(space.hasProposals)
        let proposals: [Etcdserverpb.AlarmRequest] = try takeProposals()
        #expect(proposals.map(\.action) == [.activate])
        #expect(proposals.map(\.alarm.rawValue) == [Alarms.noSpace])
        #expect(!space.hasProposals)
        #expect(refusal(cost: Self.quotaBytes, at: Fixtures.start + Self.timeout) == .noSpace)
        #expect(try takeProposals() == proposals)
    }
}
