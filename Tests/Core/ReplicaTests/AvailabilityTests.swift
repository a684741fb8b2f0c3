import EtcdBase
import EtcdWire
import Histories
import Membership
import Raft
import Replica
import Storage
import Testing

/// A member that cannot do its work says so, and lets others do it.
@Suite struct AvailabilityTests {
    private func grant(_ cluster: TestCluster, at member: TestMember, ttl: Int64) throws {
        let request = Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, ttl) }
        _ = try cluster.call(member, .leaseGrant, request, Etcdserverpb.LeaseGrantResponse.self)
        _ = try cluster.call(member, .put, put("owner", "me", lease: 7), Etcdserverpb.PutResponse.self)
    }

    @Test func `etcd 13527, 15247: a leader whose disk stalls hands over within an election timeout, and renewed leases live on`() throws {
        let cluster = try TestCluster()
        let stalled = cluster.elect()
        let other = cluster.followers[0]
        try grant(cluster, at: other, ttl: 2)
        stalled.stallLog()
        let began = cluster.now
        cluster.send(other, .put, put("a", "1"))
        let isReplaced = cluster.wait { cluster.leader.map { $0.id != stalled.id } ?? false }
        #expect(isReplaced && cluster.now - began < .seconds(1))
        #expect(stalled.status.isDiskStalled)
        let probe = cluster.send(stalled, .probeLinearizable, Etcdserverpb.StatusRequest())
        #expect(stalled.failure(probe)?.text == Etcdserverpb.StatusResponse.diskStalled)
        for _ in 0..<20 {
            cluster.send(other, .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 7 })
            cluster.advance(.milliseconds(500))
        }
        #expect(try cluster.value("owner", at: other) == "me")
        let write = cluster.send(stalled, .put, put("refused", "1"))
        #expect(stalled.failure(write)?.code == 14)
        stalled.resumeLog(now: cluster.now)
        cluster.advance(.seconds(1))
        #expect(!stalled.status.isDiskStalled)
        #expect(try cluster.value("a", at: stalled) == "1")
        #expect(try cluster.value("refused", at: stalled) == nil)
    }

    @Test func `disks that are all slow cause no handover`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let term = leader.status.term
        for _ in 0..<5 {
            for member in cluster.members { member.stallLog() }
            cluster.send(leader, .put, put("a", "1"))
            cluster.advance(.milliseconds(800))
            for member in cluster.followers { member.resumeLog(now: cluster.now) }
            cluster.advance(.milliseconds(300))
            leader.resumeLog(now: cluster.now)
            cluster.advance(.milliseconds(10))
        }
        #expect(leader.status.isLeader && leader.status.term == term)
    }

    @Test func `a lease does not end while its renewal waits for the leader's disk`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        try grant(cluster, at: leader, ttl: 2)
        cluster.lets = { $0.kind != .timeoutNow }
        leader.stallLog()
        cluster.send(cluster.followers[0], .put, put("a", "1"))
        let renewal = cluster.send(leader, .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 7 })
        cluster.advance(.seconds(5))
        leader.resumeLog(now: cluster.now)
        cluster.advance(.milliseconds(100))
        #expect(try leader.stream(renewal, Etcdserverpb.LeaseKeepAliveResponse.self).map(\.ttl) == [2])
    }

    @Test func `the time in which the only member stands still does not count against a lease`() throws {
        let cluster = try TestCluster(1)
        let member = cluster.elect()
        try grant(cluster, at: member, ttl: 5)
        cluster.paused = [member.id]
        cluster.advance(.seconds(20))
        cluster.paused = []
        cluster.advance(.seconds(4))
        #expect(try cluster.value("owner", at: member) == "me")
        cluster.advance(.seconds(2))
        #expect(try cluster.value("owner", at: member) == nil)
    }

    @Test func `a new member holds its clients' requests, and answers them in their order when it has caught up`() throws {
        let cluster = try TestCluster()
        let late = cluster[3]
        cluster.cutOff = [late.id]
        let leader = cluster.elect()
        _ = try cluster.call(leader, .put, put("a", "1"), Etcdserverpb.PutResponse.self)
        try cluster.restart(late)
        let tickets = [cluster.send(late, .status, Etcdserverpb.StatusRequest()), cluster.send(late, .range, range("a", serializable: true))]
        cluster.advance(.seconds(1))
        #expect(late.answers.isEmpty)
        cluster.cutOff = []
        cluster.advance(.seconds(1))
        #expect(late.answers.map(\.ticket) == tickets)
        #expect(try late.answer(tickets[0], Etcdserverpb.StatusResponse.self)?.header?.revision == 2)
        #expect(try late.answer(tickets[1], Etcdserverpb.RangeResponse.self)?.count == 1)
    }

    private func origin(_ value: String?) -> Origin {
        var backend = Backend.inMemory()
        if let value { backend.append(Revision(main: 2, sub: 0), tombstone: false, Bytes(value).span) }
        return Origin(of: backend, rewoundAt: 1)
    }

    private func tell(_ member: TestMember, own: Origin, others: [UInt64: Origin], _ cluster: TestCluster) {
        member.step(.adopted(own), now: cluster.now)
        for (id, origin) in others {
            var peer = MemberHistory(MemberID(id))
            peer.origin = origin
            member.step(.met(Encounter(with: peer, target: peer.id, answer: .refused)), now: cluster.now)
        }
        cluster.settle()
    }

    private func loseQuorum(_ member: TestMember, _ cluster: TestCluster) {
        cluster.cutOff = [member.id]
        cluster.advance(.seconds(6))
    }

    @Test func `etcd 9096: a member serves nothing while a majority began with other data`() throws {
        let cluster = try TestCluster()
        cluster.elect()
        cluster.advance(.seconds(1))
        tell(cluster[1], own: origin("monday"), others: [2: origin("tuesday"), 3: origin("monday")], cluster)
        #expect(cluster[1].failure(cluster.send(cluster[1], .range, range("a", serializable: true))) == nil)
        tell(cluster[1], own: origin("monday"), others: [2: origin("tuesday"), 3: origin(nil)], cluster)
        loseQuorum(cluster[1], cluster)
        #expect(cluster[1].failure(cluster.send(cluster[1], .range, range("a", serializable: true)))?.text.contains("other data") == true)
    }

    @Test func `a member that tells no origin makes no majority against one that differs`() throws {
        let cluster = try TestCluster()
        cluster.elect()
        cluster.advance(.seconds(1))
        tell(cluster[1], own: origin("monday"), others: [2: origin("tuesday")], cluster)
        #expect(cluster[1].status.service == .serving)
        loseQuorum(cluster[1], cluster)
        #expect(cluster[1].status.service == .diverged)
        tell(cluster[1], own: origin("monday"), others: [2: origin("tuesday"), 3: origin("monday")], cluster)
        #expect(cluster[1].status.service == .serving)
    }

    @Test func `an empty member ends when it meets a restored one, unless it has had a leader`() throws {
        let cluster = try TestCluster()
        tell(cluster[1], own: origin(nil), others: [3: origin("monday")], cluster)
        #expect(cluster[1].fatal?.contains("Restore the same snapshot") == true)
        cluster.elect()
        tell(cluster[2], own: origin(nil), others: [3: origin("monday")], cluster)
        #expect(cluster[2].fatal == nil && cluster[2].status.membersOfOtherOrigin == 1)
    }

    @Test func `an origin is the same after it was written and read`() {
        #expect(Origin(text: origin("monday").text + "\n") == origin("monday"))
        #expect(origin(nil).isEmpty && origin("monday").differs(from: origin("tuesday")))
        #expect(Origin(text: "2 zz 1") == nil)
    }
}
