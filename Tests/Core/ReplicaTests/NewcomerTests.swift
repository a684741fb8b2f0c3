import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Testing

@Suite struct NewcomerTests {
    private func singleWithNewcomer(_ configuration: ReplicaConfiguration = ReplicaConfiguration()) throws -> (TestCluster, TestMember, MemberID) {
        let cluster = try TestCluster(1, configuration)
        let first = cluster.elect()
        let added = try #require(try cluster.add("http://mistyped:2380", through: first)?.member)
        return (cluster, first, MemberID(added.id))
    }

    private func serves(_ cluster: TestCluster, _ member: TestMember) -> Bool {
        cluster.refusal(member, .put, put("a", "1")) == nil
            && cluster.refusal(member, .range, Etcdserverpb.RangeRequest.with { $0.key = Array("a".utf8) }) == nil
    }

    @Test(arguments: [UInt64(1), 100_000])
    func `etcd 3505: a single member serves after a mistyped addition, also after a restart, and takes it back`(snapshotCount: UInt64) throws {
        var configuration = ReplicaConfiguration()
        configuration.snapshotCount = snapshotCount
        let (cluster, first, newcomer) = try singleWithNewcomer(configuration)
        cluster.advance(.seconds(10))
        #expect(first.status.members.count == 2 && serves(cluster, first))
        try cluster.restart(first)
        cluster.elect()
        #expect(serves(cluster, first))
        #expect(cluster.remove(newcomer.rawValue, through: first) == nil)
        #expect(first.status.members.count == 1 && serves(cluster, first))
    }

    @Test func `the address can be corrected, and from the newcomer's start on both are needed`() throws {
        let (cluster, first, newcomer) = try singleWithNewcomer()
        let update = Etcdserverpb.MemberUpdateRequest.with { ($0.id, $0.peerURLs) = (newcomer.rawValue, ["http://right:2380"]) }
        #expect(cluster.refusal(first, .memberUpdate, update) == nil)
        #expect(serves(cluster, first))
        let second = try cluster.join(newcomer)
        #expect(cluster.wait { second.status.isReady })
        cluster.advance(.seconds(2))
        cluster.crash(second)
        #expect(!serves(cluster, first))
        try cluster.restart(first)
        cluster.advance(.seconds(10))
        #expect(first.status.leader == .zero && cluster.remove(newcomer.rawValue, through: first) != nil)
    }

    @Test func `no further voter is taken before the second has started, even without strict checks`() throws {
        var configuration = ReplicaConfiguration()
        configuration.strictReconfigurationCheck = false
        let (cluster, first, newcomer) = try singleWithNewcomer(configuration)
        #expect(try cluster.add("http://third:2380", through: first) == nil)
        #expect(cluster.remove(first.id.rawValue, through: first) != nil)
        #expect(first.status.members.count == 2 && serves(cluster, first))
        #expect(cluster.remove(newcomer.rawValue, through: first) == nil)
    }

    @Test func `one of two voters that are left of three is no quorum, although the other has never started`() throws {
        var configuration = ReplicaConfiguration()
        configuration.strictReconfigurationCheck = false
        let cluster = try TestCluster(2, configuration)
        let leader = cluster.elect()
        let other = cluster.followers[0]
        #expect(try cluster.add("http://mistyped:2380", through: leader) != nil)
        #expect(cluster.remove(other.id.rawValue, through: leader) == nil)
        #expect(!serves(cluster, leader))
    }

    @Test func `a delayed copy of a change that was refused has no effect later`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.connect()
        let learner = try #require(try cluster.add("http://learner:2380", isLearner: true, through: leader)?.member)
        var delayed: [Message] = []
        cluster.lets = { message in
            guard delayed.isEmpty, message.kind == .proposal, message.entries.contains(where: { $0.kind != .normal }) else { return true }
            delayed.append(message)
            return false
        }
        let request = Etcdserverpb.MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (["http://refused:2380"], true) }
        #expect(cluster.refusal(cluster.followers[0], .memberAdd, request) == "etcdserver: too many learner members in cluster")
        #expect(cluster.remove(learner.id, through: leader) == nil)
        #expect(delayed.count == 1)
        leader.step(.peer(delayed), now: cluster.now)
        cluster.advance(.seconds(1))
        #expect(leader.status.members.count == 3)
    }
}
