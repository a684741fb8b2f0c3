import EtcdBase
import EtcdWire
import Membership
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

    @Test func `a learner refuses to remove a voter that only it cannot reach`() throws {
        let (cluster, learner) = try clusterWithLearner()
        let voters = cluster.followers.filter { $0.id != learner.id }
        cluster.kill(voters[0])
        cluster.settle()
        learner.step(.link(voters[1].id, isUp: false), now: cluster.now)
        #expect(cluster.remove(voters[1].id.rawValue, through: learner) == "etcdserver: unhealthy cluster")
    }

    @Test func `the leader drops a removal that leaves only voters that it cannot reach`() throws {
        let (cluster, learner) = try clusterWithLearner()
        let leader = try #require(cluster.leader)
        let voters = cluster.followers.filter { $0.id != learner.id }
        leader.step(.link(voters[0].id, isUp: false), now: cluster.now)
        #expect(cluster.remove(voters[1].id.rawValue, through: learner) != nil)
        #expect(leader.status.members.contains { $0.id == voters[1].id })
    }

    @Test(arguments: [1, 2]) func `all members decide about a learner by the limit of the member that was asked`(limit: Int) throws {
        let cluster = try TestCluster { id, configuration in configuration.maxLearners = id == 1 ? limit : 3 - limit }
        cluster.elect()
        cluster.connect()
        try #require(try cluster.add("http://first:2380", isLearner: true, through: cluster.members[0]) != nil)
        let second = try cluster.add("http://second:2380", isLearner: true, through: cluster.members[0])
        #expect((second != nil) == (limit == 2))
        cluster.advance(.seconds(1))
        #expect(cluster.members.map(\.status.members.count) == [3 + limit, 3 + limit, 3 + limit])
    }
}
