import EtcdBase
import EtcdWire
import Raft
import Replica
import Testing

@Suite struct SlowMemberTests {
    @Test func `a follower keeps its leader while its answers wait behind a long message`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        cluster.lets = { $0.from != follower.id }
        for _ in 0..<50 {
            leader.step(.receiving(from: follower.id), now: cluster.now)
            cluster.advance(.milliseconds(100))
        }
        #expect(follower.status.leader == leader.id)
        cluster.advance(.seconds(2))
        #expect(follower.status.leader == .zero)
    }

    @Test(arguments: [3, 5])
    func `a forwarded renewal needs no round of heartbeats only if its sender and the leader are a majority`(voters: Int) throws {
        let cluster = try TestCluster(voters)
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        let grant = Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 60) }
        _ = try cluster.call(leader, .leaseGrant, grant, Etcdserverpb.LeaseGrantResponse.self)
        cluster.advance(.seconds(1))
        cluster.lets = { $0.kind != .heartbeatResponse }
        let ticket = cluster.send(follower, .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 7 })
        cluster.advance(.milliseconds(200))
        #expect(try follower.stream(ticket, Etcdserverpb.LeaseKeepAliveResponse.self).map(\.ttl) == (voters == 3 ? [60] : []))
    }

    @Test func `a frozen leader is replaced although its long message is still arriving`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let followers = cluster.followers
        cluster.paused = [leader.id]
        for _ in 0..<22 {
            for follower in followers { follower.step(.receiving(from: leader.id), now: cluster.now) }
            cluster.advance(.milliseconds(100))
        }
        #expect(followers.contains { $0.status.isLeader })
    }

    @Test func `a steadily slow disk is stalled only when a sync takes twice as long as usual`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        func isStalled(afterMilliseconds time: Int64) throws -> Bool {
            follower.stallLog()
            try cluster.write(1, through: leader)
            cluster.advance(.milliseconds(time))
            let isStalled = follower.status.isDiskStalled
            follower.resumeLog(now: cluster.now)
            cluster.settle()
            return isStalled
        }
        #expect(try [1200, 1200, 1200, 1500, 3000].map(isStalled) == [true, true, false, false, true])
    }

    @Test func `the limit shrinks in a quiet period, unless the disk is slow after each such period`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        func isStalled(afterQuietSeconds pause: Int64) throws -> Bool {
            cluster.advance(.seconds(pause))
            follower.stallLog()
            try cluster.write(1, through: leader)
            cluster.advance(.milliseconds(1200))
            let isStalled = follower.status.isDiskStalled
            follower.resumeLog(now: cluster.now)
            cluster.settle()
            return isStalled
        }
        #expect(try [0, 0, 0, 11, 11, 11].map(isStalled) == [true, true, false, true, false, false])
    }

    @Test func `proxies are told to avoid a steadily slow disk if the other disks are fast`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        for _ in 0..<4 {
            follower.stallLog()
            try cluster.write(1, through: leader)
            cluster.advance(.milliseconds(1200))
            let ticket = follower.send(.status, TrackedCall.statusRequest, loop: 0, now: cluster.now)
            cluster.settle()
            #expect(try follower.answer(ticket, Etcdserverpb.StatusResponse.self)?.errors.count == 1)
            follower.resumeLog(now: cluster.now)
            cluster.settle()
        }
    }

    @Test func `a snapshot is installed although its transfer has delayed the heartbeats`() throws {
        var configuration = ReplicaConfiguration()
        configuration.snapshotCount = 10
        configuration.catchUpEntries = 5
        let cluster = try TestCluster(3, configuration)
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        cluster.cutOff = [follower.id]
        try cluster.write(60, through: leader)
        cluster.heldSnapshots = []
        cluster.cutOff = []
        let isSending = cluster.wait { cluster.heldSnapshots?.isEmpty == false }
        cluster.lets = { $0.to != follower.id }
        let hasGivenUp = cluster.wait { follower.status.leader == .zero }
        try #require(isSending && hasGivenUp)
        cluster.deliverSnapshots()
        cluster.heldSnapshots = []
        cluster.lets = { _ in true }
        #expect(try cluster.value("key", at: follower) == "59")
        #expect(cluster.heldSnapshots?.isEmpty == true)
    }
}
