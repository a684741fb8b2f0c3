import EtcdBase
import EtcdWire
import Replica
import Raft
import Testing

@Suite struct PromotionTests {
    private let notReady = "etcdserver: can only promote a learner member which is in sync with leader"

    private func clusterWithLearner(
        _ configuration: ReplicaConfiguration = ReplicaConfiguration()
    ) throws -> (cluster: TestCluster, leader: TestMember, learner: TestMember) {
        let cluster = try TestCluster(1, configuration)
        let leader = cluster.elect()
        let added = try #require(try cluster.add("http://new:2380", isLearner: true, through: leader)?.member)
        let learner = try cluster.join(MemberID(added.id))
        try #require(cluster.wait { learner.status.isReady && learner.status.isLearner })
        cluster.advance(.milliseconds(300))
        return (cluster, leader, learner)
    }

    @Test(arguments: [0, 10]) func `a learner that has died is not promoted, and the single voter keeps its quorum`(secondsAgo: Int64) throws {
        let (cluster, leader, learner) = try clusterWithLearner()
        cluster.kill(learner)
        cluster.advance(.seconds(secondsAgo))
        #expect(cluster.promote(learner.id.rawValue, through: leader) == notReady)
        #expect(cluster.refusal(leader, .put, put("k", "v")) == nil)
    }

    @Test func `a learner that hangs with open connections is not promoted automatically`() throws {
        var configuration = ReplicaConfiguration()
        configuration.autoPromotionDelay = .seconds(3)
        let (cluster, leader, learner) = try clusterWithLearner(configuration)
        cluster.lets = { $0.from != learner.id }
        cluster.advance(.seconds(20))
        #expect(cluster.refusal(leader, .put, put("k", "v")) == nil)
        cluster.lets = { _ in true }
        #expect(cluster.wait { !learner.status.isLearner })
    }

    @Test func `answers to earlier heartbeats, which may still be on their way, are no sign of life`() throws {
        let (cluster, leader, learner) = try clusterWithLearner()
        cluster.lets = { $0.from != learner.id || $0.context.isEmpty }
        #expect(cluster.promote(learner.id.rawValue, through: leader) == notReady)
    }

    @Test func `a learner whose answers are two seconds apart is promoted`() throws {
        let (cluster, leader, learner) = try clusterWithLearner()
        cluster.lets = { $0.from != learner.id }
        let ticket = cluster.send(leader, .memberPromote, Etcdserverpb.MemberPromoteRequest.with { $0.id = learner.id.rawValue })
        cluster.advance(.seconds(2))
        cluster.lets = { _ in true }
        #expect(try cluster.wait { try leader.answer(ticket, Etcdserverpb.MemberPromoteResponse.self) != nil })
    }
}
