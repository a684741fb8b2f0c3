import EtcdBase
import EtcdWire
import Histories
import Membership
import Raft
import Replica
import Testing

@Suite struct DisputeTests {
    static let charges: [Encounter.Answer] = [.removed(spare: nil), .lostData("it has another directory")]

    private func servingCluster() throws -> TestCluster {
        let cluster = try TestCluster()
        _ = try #require(try cluster.call(cluster.elect(), .put, put("a", "1"), Etcdserverpb.PutResponse.self))
        cluster.advance(.seconds(1))
        return cluster
    }

    /// Once a second, as a transport does.
    private func accuse(_ members: [TestMember], of accusation: Encounter, seconds: Int, in cluster: TestCluster) {
        for _ in 0..<seconds {
            for member in members { member.step(.met(accusation), now: cluster.now) }
            cluster.advance(.seconds(1))
        }
    }

    @Test(arguments: charges)
    func `the word of one stray ends no member of a majority, also while that has no leader`(charge: Encounter.Answer) throws {
        let cluster = try servingCluster()
        let (stray, accused) = (cluster.followers[0], [cluster.elect(), cluster.followers[1]])
        let accusation = Encounter(with: stray.id, charge, hasQuorum: false)
        cluster.crash(stray)
        accuse(accused, of: accusation, seconds: 5, in: cluster)
        #expect(accused.allSatisfy { $0.isUp && $0.status.membersOfOtherOrigin == 1 })
        cluster.crash(accused[1])
        accuse(accused, of: accusation, seconds: 10, in: cluster)
        try cluster.restart(accused[1])
        accuse(accused, of: accusation, seconds: 5, in: cluster)
        let written = try cluster.call(accused[0], .put, put("a", "2"), Etcdserverpb.PutResponse.self)
        #expect(written != nil && accused.allSatisfy(\.isUp))
        #expect(cluster.wait { accused[0].status.membersOfOtherOrigin == 0 })
    }

    @Test(arguments: charges)
    func `a member ends when its accusers leave it no quorum`(charge: Encounter.Answer) throws {
        let cluster = try servingCluster()
        let member = cluster.elect()
        let accusers = cluster.followers
        // Their transports refuse the member's messages.
        cluster.cutOff = [member.id]
        cluster.advance(.seconds(6))
        for other in accusers { member.step(.met(Encounter(with: other.id, charge, hasQuorum: false)), now: cluster.now) }
        cluster.settle()
        #expect(!member.isUp && member.isStopped == (charge == .removed(spare: nil)))
    }

    @Test(arguments: charges)
    func `a peer with a quorum is believed only by a member without one`(charge: Encounter.Answer) throws {
        let cluster = try servingCluster()
        let (member, accusation) = (cluster.followers[0], Encounter(with: cluster.followers[1].id, charge, hasQuorum: true))
        accuse([member], of: accusation, seconds: 5, in: cluster)
        #expect(member.isUp)
        cluster.cutOff = [member.id]
        accuse([member], of: accusation, seconds: 6, in: cluster)
        #expect(!member.isUp)
    }

    @Test func `a member that has the first write and has not applied it is not blank`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.advance(.seconds(1))
        let (member, stray) = (cluster.followers[0], cluster.followers[1])
        cluster.crash(stray)
        cluster.lets = { $0.to != member.id || !$0.entries.isEmpty }
        _ = try #require(try cluster.call(leader, .put, put("a", "1"), Etcdserverpb.PutResponse.self))
        member.step(.met(Encounter(with: stray.id, .lostData("it has another directory"), hasQuorum: false)), now: cluster.now)
        cluster.settle()
        #expect(member.isUp)
    }

    @Test func `a leader of an earlier cluster that wakes up ends no follower`() throws {
        let cluster = try servingCluster()
        let (stray, others) = (cluster.followers[0], [cluster.elect(), cluster.followers[1]])
        cluster.crash(stray)
        for _ in 0..<15 {
            for member in others {
                member.step(.peer([Message(.heartbeat, from: stray.id, to: member.id, term: Term(40), commit: LogIndex(900))]), now: cluster.now)
            }
            cluster.advance(.milliseconds(100))
        }
        cluster.advance(.seconds(15))
        let written = try cluster.call(others[0], .put, put("a", "2"), Etcdserverpb.PutResponse.self)
        #expect(written != nil && others.allSatisfy(\.isUp))
    }

    @Test func `a follower that has more than the leader does not end that one`() throws {
        let cluster = try servingCluster()
        let (leader, stray) = (cluster.elect(), cluster.followers[0])
        cluster.crash(stray)
        leader.step(
            .peer([Message(.appendResponse, from: stray.id, to: leader.id, term: leader.status.term, index: LogIndex(900))]), now: cluster.now)
        cluster.advance(.seconds(15))
        #expect(leader.isUp && leader.status.isLeader)
    }

    @Test func `a follower that has lost acknowledged entries ends while the majority goes on`() throws {
        let cluster = try servingCluster()
        let (leader, member) = (cluster.elect(), cluster.followers[0])
        cluster.lets = { $0.to != member.id }
        let heartbeat = Message(.heartbeat, from: leader.id, to: member.id, term: leader.status.term, commit: LogIndex(900))
        for _ in 0..<60 {
            member.step(.peer([heartbeat]), now: cluster.now)
            cluster.advance(.milliseconds(100))
        }
        #expect(member.fatal?.contains("entries were lost") == true && leader.status.isLeader)
    }
}

extension Encounter {
    /// From a peer that nothing shows to be of this history: it holds no data, and its directory is not known.
    fileprivate init(with id: MemberID, _ answer: Answer, hasQuorum: Bool) {
        var peer = MemberHistory(id)
        peer.leader = hasQuorum ? id : nil
        peer.isBlank = true
        self.init(with: peer, target: id, answer: answer)
    }
}
