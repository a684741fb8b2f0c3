import EtcdBase
import EtcdWire
import Raft
import Replica
import TestSupport
import Testing

@Suite struct LeaseFailoverTests {
    /// With a lease of 10 s and id 5, to which the key `k` is attached.
    private func leasedCluster() throws -> TestCluster {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let grant = Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (5, 10) }
        _ = try #require(try cluster.call(leader, .leaseGrant, grant, Etcdserverpb.LeaseGrantResponse.self))
        _ = try #require(try cluster.call(leader, .put, put("k", "v", lease: 5), Etcdserverpb.PutResponse.self))
        return cluster
    }

    private func renew(at member: TestMember, in cluster: TestCluster) -> () throws -> Bool {
        let ticket = cluster.send(member, .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 5 })
        return { try member.stream(ticket, Etcdserverpb.LeaseKeepAliveResponse.self).first?.ttl == 10 }
    }

    private func moveLeader(in cluster: TestCluster) {
        let (leader, target) = (cluster.elect(), cluster.followers[0])
        cluster.send(leader, .moveLeader, Etcdserverpb.MoveLeaderRequest.with { $0.targetID = target.id.rawValue })
    }

    @Test(arguments: Repetitions.of([4000, 300, 10] as [Int64], few: 2))
    func `planned changes of the leader do not lengthen a lease (etcd 20273)`(milliseconds: Int64) throws {
        let cluster = try leasedCluster()
        var nextMove = cluster.now
        let life = try cluster.time {
            if nextMove <= cluster.now {
                moveLeader(in: cluster)
                nextMove = cluster.now + .milliseconds(milliseconds)
            }
            return try cluster.value("k", at: cluster.members[0], serializable: true) == nil
        }
        #expect(life >= .seconds(10) && life <= .milliseconds(10_520))
    }

    @Test func `a lease outlasts the renewals of a cut-off etcd leader, although its successor ends at once`() throws {
        let cluster = try TestCluster(5)
        cluster.alters = { if $0.kind == .heartbeat { $0.detail = .none } }
        let official = cluster.elect()
        let grant = Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (5, 10) }
        _ = try #require(try cluster.call(official, .leaseGrant, grant, Etcdserverpb.LeaseGrantResponse.self))
        _ = try #require(try cluster.call(official, .put, put("k", "v", lease: 5), Etcdserverpb.PutResponse.self))
        cluster.alters = { _ in }
        cluster.kill(official)
        // It would have gone on renewing for two election timeouts.
        let promised = cluster.now + .seconds(2 + 10)
        cluster.kill(cluster.elect())
        let last = cluster.elect()
        #expect(try cluster.wait { try cluster.value("k", at: last, serializable: true) == nil })
        #expect(cluster.now >= promised && cluster.now < promised + .seconds(1))
    }

    @Test func `deadlines that take several turns to inherit all count`() throws {
        let cluster = try leasedCluster()
        var deadlines = ByteBuffer()
        for id in Array(100..<40_000) + [5] {
            deadlines.append(littleEndian: UInt64(id))
            deadlines.append(littleEndian: UInt64(2_000_000_000))
        }
        let answer = Bytes(deadlines.freeze())
        cluster.answering = { $0.question == .peerLeaseDeadlines ? .body(answer) : nil }
        moveLeader(in: cluster)
        let life = try cluster.time { try cluster.value("k", at: cluster.members[0], serializable: true) == nil }
        #expect(life >= .seconds(2) && life < .seconds(3))
    }

    @Test func `a renewal at the new leader counts, although the former leader's deadline comes after it`() throws {
        let cluster = try leasedCluster()
        cluster.advance(.seconds(8))
        cluster.answering = { $0.question == .peerLeaseDeadlines ? .status(503, "") : nil }
        moveLeader(in: cluster)
        #expect(try cluster.wait(renew(at: cluster.elect(), in: cluster)))
        cluster.answering = { _ in nil }
        #expect(try cluster.time { try cluster.value("k", at: cluster.elect()) == nil } >= .milliseconds(9990))
    }

    @Test func `a crash lengthens a lease by no more than its time to live`() throws {
        let cluster = try leasedCluster()
        cluster.advance(.seconds(9))
        cluster.kill(cluster.elect())
        let rest = try cluster.time { try cluster.value("k", at: cluster.elect()) == nil }
        #expect(rest >= .seconds(1) && rest <= .seconds(11))
    }

    @Test func `a leader that is cut off acknowledges no renewal`() throws {
        let cluster = try leasedCluster()
        let old = cluster.elect()
        #expect(try cluster.wait(renew(at: old, in: cluster)))
        cluster.cutOff = [old.id]
        cluster.advance(.milliseconds(60))
        let isRenewed = renew(at: old, in: cluster)
        cluster.advance(.seconds(3))
        #expect(try !isRenewed())
        cluster.cutOff = []
        #expect(try cluster.wait(isRenewed))
    }

    @Test func `renewals that keep coming wait for no round of heartbeats`() throws {
        let cluster = try leasedCluster()
        let leader = cluster.elect()
        #expect(try cluster.wait(renew(at: leader, in: cluster)))
        cluster.lets = { $0.kind != .heartbeatResponse }
        cluster.advance(.milliseconds(20))
        #expect(try renew(at: leader, in: cluster)())
    }
}
