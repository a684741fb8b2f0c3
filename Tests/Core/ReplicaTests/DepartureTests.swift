import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Storage
import Testing

@Suite struct LostDataTests {
    // Two of three members lost their disks and were started as new members. The third one accepted their empty log.
    @Test(arguments: [false, true])
    func `etcd 12227: a member with the data does not follow others that were started anew`(isCutOffFirst: Bool) throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        for number in 0..<20 { _ = try cluster.call(leader, .put, put("a", "\(number)"), Etcdserverpb.PutResponse.self) }
        cluster.advance(.seconds(1))
        if isCutOffFirst { cluster.cutOff = [MemberID(3)] }
        for id: UInt64 in [1, 2] {
            cluster.crash(cluster[id])
            _ = try cluster.startAnew(id)
        }
        if isCutOffFirst {
            // The two have a leader, and their term is later than that of the third.
            for _ in 0..<5 {
                let usurper = cluster.elect()
                if usurper.status.term > cluster[3].status.term { break }
                try cluster.restart(usurper)
            }
            cluster.cutOff = []
        }
        cluster.advance(.seconds(20))
        let survivor = cluster[3]
        #expect(survivor.fatal == nil)
        let kept = try cluster.value("a", at: survivor, serializable: true)
        #expect(kept == "19")
        let texts = cluster.members.compactMap(\.fatal)
        #expect(!texts.isEmpty && texts.allSatisfy { $0.contains("with an empty data directory") })
    }
}

@Suite struct FirstElectionTests {
    /// A real member connects to its peers only after it has applied the entries that name them.
    private func connectedCluster(_ configuration: ReplicaConfiguration) throws -> TestCluster {
        let cluster = try TestCluster(3, configuration)
        cluster.cutOff = Set(cluster.members.map(\.id))
        cluster.settle()
        cluster.cutOff = []
        cluster.settle()
        return cluster
    }

    @Test func `a cluster that starts has a leader before an election timeout has passed, if all are connected`() throws {
        let configuration = ReplicaConfiguration()
        let cluster = try connectedCluster(configuration)
        let start = cluster.now
        cluster.elect()
        // Each member campaigns after 2 to 11 ticks. With the test cluster's seeds, the first one needs fewer than 10.
        #expect(cluster.now - start < configuration.tick.scaled(by: Int64(configuration.electionTicks)))
    }

    @Test func `without the advance no member campaigns within an election timeout`() throws {
        var configuration = ReplicaConfiguration()
        configuration.initialElectionTickAdvance = false
        let cluster = try connectedCluster(configuration)
        cluster.advance(.milliseconds(900))
        let campaigns = cluster.messageCounts[.preVote] ?? 0
        #expect(campaigns == 0 && cluster.leader == nil)
    }

    @Test func `a proposal to a leader that is disconnected fails with etcd's text for that`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        cluster.advance(.seconds(10))
        cluster.lets = { $0.kind != .proposal }
        let ticket = cluster.send(follower, .put, put("a", "1"))
        follower.step(.link(leader.id, isUp: false), now: cluster.now)
        let failed = cluster.wait { follower.failure(ticket) != nil }
        #expect(failed && follower.failure(ticket)?.text == "etcdserver: request timed out, possibly due to connection lost")
    }
}

extension TestCluster {
    /// A membership change from another member, which the leader gets unchecked.
    func propose(_ change: ConfigurationChange, kind: EntryKind = .configurationChange, to leader: TestMember, from member: TestMember) {
        let data = kind == .configurationChangeV2 ? change.encodedV2() : change.encodedV1()
        let entry = Entry(term: .zero, index: .zero, kind: kind, data: data)
        leader.step(.peer([Message(.proposal, from: member.id, to: leader.id, entries: [entry])]), now: now)
        settle()
    }
}

@Suite struct RemovalTests {
    @Test func `messages of a removed founder are ignored`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        cluster.propose(ConfigurationChange([.init(.removeMember, follower.id)]), to: leader, from: follower)
        let gone = cluster.wait { leader.status.members.count == 2 }
        #expect(gone && leader.status.removedMembers == [follower.id])
        // The removed member learns of its removal from the log or from its peers' transport. Here it is the log.
        let stopped = cluster.wait { follower.isStopped || !follower.isUp }
        #expect(stopped)
        let term = leader.status.term
        leader.step(
            .peer([
                Message(
                    .vote, from: follower.id, to: leader.id, term: Term(99), logTerm: Term(98), index: LogIndex(1000),
                    context: Bytes("CampaignTransfer"))
            ]),
            now: cluster.now)
        cluster.settle()
        #expect(leader.status.term == term && leader.status.isLeader)
    }

    @Test func `a leader that is removed informs the others and stops`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        cluster.propose(ConfigurationChange([.init(.removeMember, leader.id)]), to: leader, from: follower)
        let stopped = cluster.wait { leader.isStopped }
        #expect(stopped && leader.fatal == nil)
        let next = cluster.elect()
        #expect(next.status.members.count == 2)
        let written = try cluster.call(next, .put, put("a", "1"), Etcdserverpb.PutResponse.self)
        #expect(written != nil)
    }
}
