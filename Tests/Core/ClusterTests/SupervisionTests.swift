import EtcdBase
import EtcdWire
import Membership
import Testing

private func member(_ id: UInt64, _ change: (inout MemberHealth) -> Void = { _ in }) -> MemberHealth {
    var health = MemberHealth(MemberRecord(id: MemberID(id), name: "m\(id)", peerURLs: []))
    (health.healthyFor, health.syncTime) = (.seconds(60), .milliseconds(1))
    change(&health)
    return health
}

private func dead(_ id: UInt64, for seconds: Int64 = 30) -> MemberHealth { member(id) { ($0.healthyFor, $0.silence) = (nil, .seconds(seconds)) } }

private func spare(_ id: UInt64, _ change: (inout MemberHealth) -> Void = { _ in }) -> MemberHealth {
    member(id) {
        ($0.member.isLearner, $0.spareAfter) = (true, .seconds(30))
        change(&$0)
    }
}

@Suite struct SpareRuleTests {
    private func step(_ members: MemberHealth...) -> SpareRule.Step? { SpareRule.nextStep(members, steadyTime: .seconds(2)) }

    @Test func `the dead voter is removed first, and then the spare that the removal names is promoted`() {
        #expect(step(member(1), member(2), dead(3), spare(4)) == .remove(MemberID(3), spare: MemberID(4)))
        #expect(step(member(1), member(2), spare(4), spare(5) { $0.member.replaces = MemberID(3) }) == .promote(MemberID(5)))
        #expect(step(member(1), member(2), spare(4)) == nil)
    }

    @Test func `nothing happens before the time, for a voter that never started, or without a healthy majority`() {
        #expect(step(member(1), member(2), dead(3, for: 29), spare(4)) == nil)
        #expect(step(member(1), member(2), member(3) { ($0.healthyFor, $0.silence, $0.member.name) = (nil, .seconds(99), "") }, spare(4)) == nil)
        #expect(step(member(1), dead(2, for: 1), dead(3), spare(4)) == nil)
    }

    @Test func `only a spare that has been healthy for a while takes a place`() {
        #expect(step(member(1), member(2), dead(3), spare(4) { $0.spareAfter = .zero }) == nil)
        #expect(step(member(1), member(2), dead(3), spare(4) { $0.healthyFor = nil }) == nil)
        #expect(step(member(1), member(2), dead(3), spare(4) { $0.healthyFor = .seconds(1) }) == nil)
    }

    @Test func `no second voter is removed while a spare that has failed still has to take its place`() {
        let failed = spare(6) { ($0.healthyFor, $0.member.replaces) = (nil, MemberID(5)) }
        #expect(step(member(1), member(2), member(3), dead(4), failed, spare(7)) == nil)
    }

    @Test func `the place that a spare takes is kept in its row`() throws {
        let stored = spare(4) { $0.member.replaces = MemberID(UInt64.max) }.member
        #expect(MemberRecord(try MemberDescription(json: Bytes(stored.json).span)) == stored)
    }
}

@Suite struct LeaderChoiceTests {
    private func slow(_ id: UInt64, _ milliseconds: Int64 = 50) -> MemberHealth { member(id) { $0.syncTime = .milliseconds(milliseconds) } }

    @Test func `a leader hands over for its disk only if a quorum of others is much faster`() {
        #expect(LeaderChoice.forDisk(slow(1), others: [slow(2, 2), member(3)]) == MemberID(3))
        #expect(LeaderChoice.forDisk(slow(1), others: [slow(2), member(3)]) == nil)
        #expect(LeaderChoice.forDisk(slow(1), others: [dead(2), member(3), spare(4)]) == nil)
        #expect(LeaderChoice.forDisk(slow(1, 8), others: [member(2), member(3)]) == nil)
        #expect(LeaderChoice.forDisk(slow(1), others: [slow(2, 0), slow(3, 0)]) == nil)
    }

    @Test func `the highest priority leads, unless that voter is new, slow or a learner`() {
        func choice(_ change: (inout MemberHealth) -> Void) -> UInt64? {
            var best = member(3) { $0.priority = 9 }
            change(&best)
            return LeaderChoice.forPriority(member(1), others: [member(2) { $0.priority = 1 }, best], steadyTime: .seconds(5))?.rawValue
        }
        #expect(choice { _ in } == 3)
        #expect(choice { $0.healthyFor = .seconds(4) } == 2)
        #expect(choice { $0.syncTime = .milliseconds(50) } == 2)
        #expect(choice { $0.member.isLearner = true } == 2)
        #expect(LeaderChoice.forPriority(member(1), others: [member(2)], steadyTime: .zero) == nil)
    }
}
