import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Testing

@Suite struct SupervisionTests {
    private func clusterWithSpare() throws -> (cluster: TestCluster, spare: TestMember) {
        var configuration = ReplicaConfiguration()
        (configuration.spareAfter, configuration.servesAsLearner) = (.seconds(10), true)
        let cluster = try TestCluster(3, configuration)
        cluster.connect()
        let request = Etcdserverpb.MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (["http://spare:2380"], true) }
        let added = try #require(try cluster.call(cluster.elect(), .memberAdd, request, Etcdserverpb.MemberAddResponse.self)?.member)
        let spare = try cluster.join(MemberID(added.id))
        try #require(cluster.wait { spare.status.isReady && spare.status.isLearner })
        return (cluster, spare)
    }

    @Test func `a learner that serves clients writes and reads linearizably`() throws {
        let (cluster, learner) = try clusterWithSpare()
        _ = try #require(try cluster.call(learner, .put, put("k", "v"), Etcdserverpb.PutResponse.self))
        #expect(try cluster.value("k", at: learner) == "v")
    }

    @Test func `a new leader promotes the spare for which the former one has made room`() throws {
        let (cluster, spare) = try clusterWithSpare()
        let (first, dead) = (cluster.elect(), cluster.followers[0])
        cluster.kill(dead)
        let silence = try cluster.time { first.status.members.count == 3 }
        #expect(silence >= .seconds(10) && silence <= .seconds(11) && spare.status.isLearner)
        try cluster.restart(first)
        #expect(cluster.wait { !spare.status.isLearner })
        #expect(spare.status.members.first { $0.id == spare.id }?.replaces == dead.id)
    }

    @Test func `a voter stays while the spare is dead too`() throws {
        let (cluster, spare) = try clusterWithSpare()
        let leader = cluster.elect()
        cluster.kill(cluster.followers[0])
        cluster.advance(.seconds(8))
        cluster.kill(spare)
        cluster.advance(.seconds(30))
        #expect(leader.status.members.count == 4)
    }

    @Test func `the highest priority comes to lead, and holds back after an operator has moved the leader`() throws {
        let cluster = try TestCluster(3) { id, configuration in configuration.leaderPriority = id }
        #expect(cluster.wait { cluster.leader === cluster[3] })
        cluster.send(cluster[3], .moveLeader, Etcdserverpb.MoveLeaderRequest.with { $0.targetID = 1 })
        try #require(cluster.wait { cluster.leader === cluster[1] })
        let back = try cluster.time { cluster.leader === cluster[3] }
        #expect(back >= .seconds(30) && back <= .seconds(31))
    }

    @Test(arguments: [1, 2])
    func `one slow sync in an idle cluster does not keep the highest priority from leading, but two do`(slowSyncs: Int) throws {
        let cluster = try TestCluster(3) { id, configuration in configuration.leaderPriority = id == 3 ? 1 : 0 }
        try #require(cluster.wait { cluster.leader === cluster[3] })
        cluster.send(cluster[3], .moveLeader, Etcdserverpb.MoveLeaderRequest.with { $0.targetID = 1 })
        try #require(cluster.wait { cluster.leader === cluster[1] })
        for _ in 0..<2 { for member in cluster.members { member.replica?.noteSyncTime(.milliseconds(1)) } }
        for _ in 0..<slowSyncs { cluster[3].replica?.noteSyncTime(.milliseconds(50)) }
        cluster.advance(.seconds(35))
        #expect(cluster.leader === cluster[slowSyncs == 1 ? 3 : 1])
    }

    @Test(arguments: [false, true])
    func `a leader whose disk is slow for some seconds hands over if it is told to`(isEnabled: Bool) throws {
        let cluster = try TestCluster(3) { _, configuration in configuration.handsOverWhenSlow = isEnabled }
        let leader = cluster.elect()
        cluster.advance(.seconds(6))
        for (second, isSlow) in [true, true, true, false, true, true, false, true, true, true].enumerated() {
            #expect(cluster.leader === leader, "in second \(second)")
            for member in cluster.members { member.replica?.noteSyncTime(.milliseconds(member === leader && isSlow ? 50 : 1)) }
            cluster.advance(.seconds(1))
        }
        #expect((cluster.elect() !== leader) == isEnabled)
    }
}
