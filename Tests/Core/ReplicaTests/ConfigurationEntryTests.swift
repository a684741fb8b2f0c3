import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Testing

/// Configuration changes from members that check nothing before they propose.
@Suite struct ConfigurationEntryTests {
    /// Only entries of type raftpb.ConfChange were checked before they were applied. A ConfChangeV2 that named a removed member ended
    /// every member of the cluster, and again at every start.
    @Test(arguments: [EntryKind.configurationChange, .configurationChangeV2])
    func `a change of either kind that adds a removed member again has no effect`(kind: EntryKind) throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let (gone, other) = (cluster.followers[0], cluster.followers[1])
        cluster.propose(ConfigurationChange([.init(.removeMember, gone.id)]), to: leader, from: gone)
        #expect(cluster.wait { leader.status.members.count == 2 && !gone.isUp })
        let again = Bytes(TestCluster.description(gone.id).json)
        cluster.propose(ConfigurationChange([.init(.addVoter, gone.id)], context: again), kind: kind, to: leader, from: other)
        cluster.advance(.seconds(2))
        for member in [leader, other] {
            #expect(member.isUp && member.fatal == nil && member.status.members.count == 2)
            try cluster.restart(member)
        }
        let next = cluster.elect()
        let written = try cluster.call(next, .put, put("a", "1"), Etcdserverpb.PutResponse.self)
        #expect(written != nil && next.status.members.count == 2)
    }

    @Test func `a ConfChangeV2 that describes its member has the same effect as a ConfChange`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let learner = TestCluster.description(MemberID(9), isLearner: true)
        let change = ConfigurationChange([.init(.addLearner, learner.id)], context: Bytes(learner.json))
        cluster.propose(change, kind: .configurationChangeV2, to: leader, from: cluster.followers[0])
        #expect(cluster.wait { cluster.members.allSatisfy { $0.status.members.contains { $0.id == learner.id && $0.isLearner } } })
    }

    /// It was applied, the leader's entry that ends the joint configuration was not, and the leader wrote one after the other.
    @Test(arguments: [ConfigurationChange.Transition.jointImplicit, .jointExplicit])
    func `a change of one step that leads to a joint configuration has no effect`(transition: ConfigurationChange.Transition) throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.advance(.seconds(10))
        let before = leader.replica?.counters.appliedIndex ?? 0
        let learner = TestCluster.description(MemberID(9), isLearner: true)
        let change = ConfigurationChange(transition: transition, [.init(.addLearner, learner.id)], context: Bytes(learner.json))
        cluster.propose(change, kind: .configurationChangeV2, to: leader, from: cluster.followers[0])
        cluster.advance(.seconds(1))
        #expect(leader.replica?.counters.appliedIndex == before + 1)
        #expect(cluster.members.allSatisfy { $0.isUp && $0.status.members.count == 3 })
    }

    /// A change whose bytes are no protobuf ended each member that applied it, again at every start. No leader of ours writes such an
    /// entry, but one from another program may.
    @Test(arguments: [EntryKind.configurationChange, .configurationChangeV2])
    func `a change that cannot be decoded has no effect`(kind: EntryKind) throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.advance(.seconds(2))
        let follower = cluster.followers[0]
        let last = LogIndex(follower.replica?.counters.appliedIndex ?? 0)
        cluster.cutOff = [leader.id]
        let entry = Entry(term: leader.status.term, index: last.next, kind: kind, data: Bytes([0xFF]))
        let message = Message(
            .append, from: leader.id, to: follower.id, term: entry.term, logTerm: entry.term, index: last, entries: [entry], commit: last.next)
        follower.step(.peer([message]), now: cluster.now)
        #expect(cluster.wait { (follower.replica?.counters.appliedIndex ?? .max) > last.rawValue })
        #expect(follower.isUp && follower.fatal == nil && follower.status.members.count == 3)
        try cluster.restart(follower)
        cluster.advance(.milliseconds(100))
        #expect(follower.isUp && follower.fatal == nil)
    }
}
