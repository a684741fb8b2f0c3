import EtcdBase
import Raft
import Testing

@Suite struct NewcomerTests {
    /// Member 2 has led, and member 1 has acknowledged its change without learning that it is committed.
    @Test(arguments: [
        (ConfigurationChange.Kind.addVoter, UInt64(3), false), (.removeMember, 1, false), (.removeMember, 2, true), (.updateMember, 2, true),
        (.addLearner, 3, true),
    ])
    func `the first voter does not lead alone while its log has a change that allows a quorum without it`(
        kind: ConfigurationChange.Kind, member: UInt64, leads: Bool
    ) throws {
        let one = try TestNode(voters: 2, terms: [1], commit: 1)
        one.node.setNewcomer(MemberID(2))
        let change = ConfigurationChange([.init(kind, MemberID(member))])
        one.step(.append, from: 2, term: 2) { message in
            (message.index, message.logTerm, message.commit) = (LogIndex(1), Term(1), LogIndex(1))
            message.entries = [Entry(term: Term(2), index: LogIndex(2), kind: .configurationChange, data: change.encodedV1())]
        }
        one.turn()
        one.node.campaign()
        #expect(one.isLeader == leads)
    }

    @Test(arguments: [(2, UInt64(1)), (3, 2)])
    func `neither the newcomer itself nor one of three voters leads alone`(voters: Int, newcomer: UInt64) throws {
        let one = try TestNode(voters: voters)
        one.node.setNewcomer(MemberID(newcomer))
        one.node.campaign()
        #expect(!one.isLeader)
    }
}
