import EtcdBase
import EtcdWire
import Raft
import Replica
import Storage
import Testing

@Suite struct RestartTests {
    private let read = Etcdserverpb.RangeRequest.with { ($0.key, $0.serializable) = (Array("a".utf8), true) }

    /// The member has acknowledged `a = new`, and is killed before its log says that this is committed.
    private func killedAfterWrite(_ cluster: TestCluster) throws -> TestMember {
        let leader = cluster.elect()
        cluster.advance(.seconds(2))
        // This one reaches the database at once, and the next a second later.
        _ = try #require(try cluster.call(leader, .put, put("a", "old"), Etcdserverpb.PutResponse.self))
        _ = try #require(try cluster.call(leader, .put, put("a", "new"), Etcdserverpb.PutResponse.self))
        try #require(leader.state.commit < leader.entries.last?.index ?? .zero)
        cluster.crash(leader)
        return leader
    }

    @Test(arguments: [1, 3])
    func `the first serializable read after a kill has the last acknowledged write`(members: Int) throws {
        let cluster = try TestCluster(members)
        let member = try killedAfterWrite(cluster)
        try member.start(now: cluster.now)
        let answer = try cluster.call(member, .range, read, Etcdserverpb.RangeResponse.self)
        #expect(answer?.kvs.first?.value == Array("new".utf8))
    }

    @Test func `without a leader, a member that may have acknowledged more than it has applied tells only its status`() throws {
        let cluster = try TestCluster()
        let member = try killedAfterWrite(cluster)
        cluster.cutOff = [member.id]
        try cluster.restart(member)
        let (asked, status) = (cluster.send(member, .range, read), cluster.send(member, .status, Etcdserverpb.StatusRequest()))
        #expect(cluster.wait { member.failure(asked) != nil })
        #expect(member.failure(asked)?.text == "etcdserver: no leader")
        let told = try member.answer(status, Etcdserverpb.StatusResponse.self)
        #expect(told?.errors == ["etcdserver: no leader"])
    }

    @Test func `without a leader, a member whose log is all committed serves serializable reads`() throws {
        let cluster = try TestCluster()
        let member = cluster.elect()
        _ = try #require(try cluster.call(member, .put, put("a", "1"), Etcdserverpb.PutResponse.self))
        cluster.advance(.seconds(1))
        cluster.cutOff = [member.id]
        try cluster.restart(member)
        let answer = try cluster.call(member, .range, read, Etcdserverpb.RangeResponse.self)
        #expect(answer?.kvs.first?.value == Array("1".utf8))
    }

    @Test func `a member that was down serves nothing that is older than its start`() throws {
        let cluster = try TestCluster()
        let (leader, member) = (cluster.elect(), cluster.followers[0])
        cluster.advance(.seconds(1))
        cluster.crash(member)
        _ = try #require(try cluster.call(leader, .put, put("a", "1"), Etcdserverpb.PutResponse.self))
        try member.start(now: cluster.now)
        let answer = try cluster.call(member, .range, read, Etcdserverpb.RangeResponse.self)
        #expect(answer?.kvs.first?.value == Array("1".utf8))
    }
}
