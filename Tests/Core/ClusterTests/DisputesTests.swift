import Cluster
import EtcdBase
import EtcdWire
import Testing

@Suite struct DisputesTests {
    private func state(of id: UInt64, among members: [UInt64]) -> Sitepb.MemberState {
        var state = Sitepb.MemberState()
        (state.id, state.leader, state.members, state.lastTerm) = (id, id, members, 3)
        state.listed = members.map { member in .with { ($0.id, $0.peerURLs, $0.clientURLs) = (member, ["\(member)"], ["\(member)"]) } }
        return state
    }

    private func verdict(of own: Sitepb.MemberState, meeting others: [Sitepb.MemberState]) -> Disputes.Verdict {
        var disputes = Disputes(origin: nil, patience: .seconds(3))
        for theirs in others {
            disputes.note(Encounter(with: MemberID(theirs.id), .older(theirs)), leader: MemberID(1), now: Instant(nanoseconds: 0))
        }
        return disputes.verdict(own, .current)
    }

    @Test func `a member that may yet apply a removal proves no majority`() {
        var others = [state(of: 2, among: [1, 2, 3]), state(of: 3, among: [1, 2, 3])]
        (others[0].leader, others[1].leader) = (0, 0)
        #expect(verdict(of: state(of: 1, among: [1]), meeting: others) != .goOn)
        others[0].lastIndex += 1
        #expect(verdict(of: state(of: 1, among: [1]), meeting: others) == .goOn)
    }

    @Test func `a removed member that still names a leader does not stop the last voter`() {
        let (own, now) = (state(of: 1, among: [1]), Instant(nanoseconds: 0))
        var disputes = Disputes(origin: nil, patience: .seconds(3))
        disputes.note(Encounter(with: MemberID(2), .older(state(of: 2, among: [1, 2, 3]))), leader: MemberID(1), now: now)
        #expect(disputes.verdict(own, .current) != .goOn)
        disputes.age(removed: [MemberID(2), MemberID(3)], term: Term(3), now: now)
        #expect(disputes.verdict(own, .current) == .goOn)
    }

    @Test func `the majority goes on when it removes a forced member that it has just met`() {
        let now = Instant(nanoseconds: 0)
        var disputes = Disputes(origin: nil, patience: .seconds(3))
        disputes.note(Encounter(with: MemberID(1), .younger(state(of: 1, among: [1]))), leader: MemberID(2), now: now)
        #expect(disputes.verdict(state(of: 2, among: [1, 2, 3]), .current) == .goOn)
        disputes.age(removed: [MemberID(1)], term: Term(3), now: now)
        #expect(disputes.verdict(state(of: 2, among: [2, 3]), .current) == .goOn)
    }
}
