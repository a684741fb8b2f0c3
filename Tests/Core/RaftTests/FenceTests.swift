import EtcdBase
import Raft
import Testing

@Suite struct FenceTests {
    /// What member 1 sends to leader 2 of term 3 for a proposal.
    private func fencedProposal(after index: UInt64) throws -> Message {
        let one = try TestNode()
        one.step(.heartbeat, from: 2, term: 3) { $0.detail = .leaderReport(LeaderReport(lastFence: LogIndex(1))) }
        one.turn()
        _ = try one.node.propose(batch: [Bytes("a")], after: LogIndex(index))
        var message = try #require(one.turn().first)
        swap(&message.from, &message.to)
        return message
    }

    @Test func `a fenced proposal names its term and its index`() throws {
        let message = try fencedProposal(after: 5)
        #expect(message.term == Term(3) && message.detail == .fenced(after: LogIndex(5)))
    }

    @Test(arguments: [(term: 2, after: 1, isAppended: true), (2, 0, false), (3, 1, false)])
    func `a leader appends it only in its term, and only if no fence follows its index`(term: UInt64, after: UInt64, isAppended: Bool) throws {
        let one = try TestNode(term: term)
        one.lead()
        one.node.step(try fencedProposal(after: after))
        #expect(one.terms.count == (isAppended ? 2 : 1))
    }

    @Test func `a member that does not lead neither holds it nor passes it on`() throws {
        let one = try TestNode(term: 3)
        one.node.step(try fencedProposal(after: 1))
        one.step(.heartbeat, from: 3, term: 4)
        #expect(one.turn().map(\.kind) == [.heartbeatResponse])
    }

    @Test func `a leader of etcd gets no report in a heartbeat's response`() throws {
        let one = try TestNode()
        one.node.report = MemberReport(priority: 7, spareAfter: .seconds(9), syncTime: .milliseconds(2))
        one.step(.heartbeat, from: 2, term: 3)
        #expect(one.turn() == [Message(.heartbeatResponse, from: MemberID(1), to: MemberID(2), term: Term(3))])
    }

    @Test func `a split vote after the leader's loss is repeated at once`() throws {
        let one = try TestNode(voters: 5)
        one.step(.heartbeat, from: 5, term: 3)
        let rank = one.node.giveUp(leader: MemberID(5), mayLead: true)
        #expect(rank == 0)
        one.node.succeedLeader()
        for voter: UInt64 in [2, 3] { one.step(.preVoteResponse, from: voter, term: 4) }
        for voter: UInt64 in [2, 3] { one.step(.voteResponse, from: voter, term: 4) { $0.reject = voter == 3 } }
        one.turn()
        #expect(one.role == .candidate)
        one.step(.voteResponse, from: 4, term: 4) { $0.reject = true }
        #expect(Set(one.turn().map(\.kind)) == [.preVote])
    }
}
