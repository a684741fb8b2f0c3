import EtcdBase
import EtcdWire
import Replica
import Testing

@Suite struct LearnerCallTests {
    private let refused = "etcdserver: rpc not supported for learner"

    private func clusterWithLearner() throws -> (cluster: TestCluster, learner: TestMember) {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.connect()
        let added = try #require(try cluster.add("http://new:2380", isLearner: true, through: leader)?.member)
        let learner = try cluster.join(MemberID(added.id))
        try #require(cluster.wait { learner.status.isReady && learner.status.isLearner })
        return (cluster, learner)
    }

    @Test func `a learner passes changes of the members on to the leader, also its own promotion`() throws {
        let (cluster, learner) = try clusterWithLearner()
        cluster.connect()
        let added = try #require(try cluster.add("http://another:2380", through: learner)?.member)
        let update = Etcdserverpb.MemberUpdateRequest.with { ($0.id, $0.peerURLs) = (added.id, ["http://corrected:2380"]) }
        #expect(cluster.refusal(learner, .memberUpdate, update) == nil)
        #expect(cluster.remove(added.id, through: learner) == nil)
        #expect(cluster.promote(learner.id.rawValue, through: learner) == nil)
        #expect(cluster.wait { !learner.status.isLearner })
    }

    @Test func `a learner without a leader refuses a change, so that its client tries another member`() throws {
        let (cluster, learner) = try clusterWithLearner()
        cluster.cutOff = [learner.id]
        try #require(cluster.wait { learner.status.leader == .zero })
        #expect(cluster.promote(learner.id.rawValue, through: learner) == refused)
    }

    @Test func `etcd 21740: a learner answers what tools ask, and refuses the work of applications`() throws {
        let (cluster, learner) = try clusterWithLearner()
        #expect(try cluster.call(learner, .range, range("health"), Etcdserverpb.RangeResponse.self) != nil)
        #expect(try cluster.call(learner, .alarm, Etcdserverpb.AlarmRequest(), Etcdserverpb.AlarmResponse.self) != nil)
        let list = Etcdserverpb.MemberListRequest.with { $0.linearizable = true }
        #expect(try cluster.call(learner, .memberList, list, Etcdserverpb.MemberListResponse.self)?.members.count == 4)
        #expect(cluster.refusal(learner, .range, range("key")) == refused)
        #expect(cluster.refusal(learner, .range, Etcdserverpb.RangeRequest.with { ($0.key, $0.rangeEnd) = (Array("health".utf8), [0]) }) == refused)
        #expect(cluster.refusal(learner, .put, put("health", "v")) == refused)
        #expect(cluster.refusal(learner, .alarm, Etcdserverpb.AlarmRequest.with { $0.action = .deactivate }) == refused)
    }
}
