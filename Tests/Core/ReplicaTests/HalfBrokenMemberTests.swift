import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Testing

@Suite struct HalfBrokenMemberTests {
    private func writes(at member: TestMember, in cluster: TestCluster) throws -> Bool {
        try cluster.call(member, .put, put("a", "1"), Etcdserverpb.PutResponse.self) != nil
    }

    @Test(arguments: [false, true])
    func `a follower that hears the leader and cannot reach it has no leader, and disturbs nobody`(isLeaderEtcd: Bool) throws {
        let cluster = try TestCluster()
        if isLeaderEtcd { cluster.alters = { if $0.kind == .heartbeat { $0.detail = .none } } }
        let (leader, member) = (cluster.elect(), cluster.followers[0])
        let term = leader.status.term
        for _ in 0..<100 {
            cluster.advance(.milliseconds(50))
            try #require(member.status.leader == leader.id)
        }
        cluster.lets = { $0.from != member.id }
        let noticed = try cluster.time { member.status.leader == .zero }
        #expect(noticed < .milliseconds(isLeaderEtcd ? 2300 : 1600))
        #expect(cluster.wait { member.status.isLeaderless })
        let before = member.replica?.counters.failedProposals ?? 0
        let refused = cluster.send(member, .put, put("a", "1"))
        #expect(member.failure(refused)?.text == "etcdserver: no leader")
        #expect(member.replica?.counters.failedProposals == before + 1)
        cluster.lets = { _ in true }
        #expect(try cluster.time { member.status.leader == leader.id } < .seconds(1))
        #expect(try writes(at: member, in: cluster))
        #expect(leader.status.term == term)
    }

    @Test func `without pre-vote, a learner that is cut off has no leader`() throws {
        var configuration = ReplicaConfiguration()
        configuration.preVote = false
        let cluster = try TestCluster(3, configuration)
        let leader = cluster.elect()
        cluster.connect()
        let add = Etcdserverpb.MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (["http://m4:2380"], true) }
        let added = try #require(try cluster.call(leader, .memberAdd, add, Etcdserverpb.MemberAddResponse.self))
        let learner = try cluster.join(MemberID(added.member?.id ?? 0))
        #expect(cluster.wait { learner.status.isReady })
        cluster.cutOff = [learner.id]
        #expect(cluster.wait { learner.status.isLeaderless })
    }

    @Test func `a follower whose snapshot does not arrive refuses calls at once`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.snapshotCount, configuration.catchUpEntries) = (10, 2)
        let cluster = try TestCluster(3, configuration)
        let (leader, member) = (cluster.elect(), cluster.followers[0])
        cluster.advance(.seconds(1))
        (cluster.cutOff, cluster.heldSnapshots) = ([member.id], [])
        for _ in 0..<40 { try #require(try writes(at: leader, in: cluster)) }
        cluster.advance(.seconds(2))
        cluster.cutOff = []
        cluster.advance(.seconds(5))
        let refused = cluster.send(member, .put, put("a", "1"))
        #expect(member.failure(refused)?.text.contains("has not caught up") == true)
        cluster.deliverSnapshots()
        cluster.advance(.seconds(1))
        #expect(try writes(at: member, in: cluster))
    }

    @Test(arguments: [false, true])
    func `a full disk raises the alarm only while the other voters are no quorum`(isLeader: Bool) throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let (full, other) = (isLeader ? leader : cluster.followers[0], cluster.followers[1])
        full.step(.diskSpace(isLow: true), now: cluster.now)
        for member in cluster.members { #expect(try writes(at: member, in: cluster)) }
        cluster.advance(.seconds(1))
        let status = try cluster.call(full, .status, Etcdserverpb.StatusRequest(), Etcdserverpb.StatusResponse.self)
        #expect(status?.errors == [Etcdserverpb.StatusResponse.diskNearlyFull])
        other.step(.diskSpace(isLow: true), now: cluster.now)
        cluster.settle()
        #expect(try !writes(at: leader, in: cluster))
        other.step(.diskSpace(isLow: false), now: cluster.now)
        #expect(cluster.wait { leader.status.alarms.isEmpty })
        cluster.crash(other)
        #expect(cluster.wait { !leader.status.alarms.isEmpty })
        try cluster.restart(other)
        #expect(cluster.wait { leader.status.alarms.isEmpty })
        #expect(try writes(at: leader, in: cluster))
    }
}
