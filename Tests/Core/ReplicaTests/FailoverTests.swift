import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Testing

extension TestCluster {
    /// How long it takes until the condition holds.
    func time(until condition: () throws -> Bool) throws -> Interval {
        let start = now
        try #require(try wait(condition))
        return now - start
    }

    func version(of key: String) throws -> Int64 {
        try #require(try call(elect(), .range, range(key), Etcdserverpb.RangeResponse.self)).kvs.first?.version ?? 0
    }

    /// Messages of a leader look like those of etcd, or of a release that keeps no fences.
    func hideFences() {
        lets = { [unowned self] message in
            guard message.kind == .heartbeat else { return true }
            var plain = message
            plain.detail = .none
            if self[message.to.rawValue].isUp { self[message.to.rawValue].step(.peer([plain]), now: now) }
            return false
        }
    }
}

@Suite struct FailoverTests {
    private func isAnswered(_ ticket: UInt64, at member: TestMember) throws -> Bool {
        try member.answer(ticket, Etcdserverpb.PutResponse.self) != nil
    }

    @Test(arguments: [3, 4, 5, 7])
    func `a killed leader is replaced at once, in the next term`(size: Int) throws {
        let cluster = try TestCluster(size)
        for _ in 0..<size {
            let old = cluster.elect()
            let term = old.status.term.rawValue
            cluster.kill(old)
            #expect(try cluster.time { cluster.leader != nil } <= .milliseconds(20))
            #expect(cluster.leader?.status.term.rawValue == term + 1)
            try cluster.restart(old)
            cluster.advance(.milliseconds(330))
        }
    }

    @Test(arguments: [3, 5])
    func `a frozen leader is replaced after one election timeout, in the next term`(size: Int) throws {
        let cluster = try TestCluster(size)
        for round in 0..<20 {
            let old = cluster.elect()
            let term = old.status.term.rawValue
            cluster.paused = [old.id]
            #expect(try cluster.time { cluster.leader != nil } <= .milliseconds(1060))
            #expect(cluster.leader?.status.term.rawValue == term + 1)
            cluster.paused = []
            cluster.advance(.milliseconds(Int64(300 + 10 * round)))
        }
    }

    @Test func `the follower with the longer log succeeds, although the other comes first`() throws {
        let cluster = try TestCluster()
        let old = cluster.elect()
        let (first, second) = (cluster.followers[0], cluster.followers[1])
        cluster.lets = { $0.to != first.id || $0.kind != .append }
        _ = try cluster.call(old, .put, put("k", "v"), Etcdserverpb.PutResponse.self)
        cluster.kill(old)
        cluster.lets = { _ in true }
        #expect(try cluster.time { cluster.leader != nil } <= .milliseconds(20))
        #expect(cluster.leader === second)
    }

    @Test func `one member that finds the leader's port closed starts no term`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let (term, doubter) = (leader.status.term, cluster.followers[0])
        cluster.lets = { Set([$0.from, $0.to]) != [leader.id, doubter.id] }
        doubter.step(.ended(leader.id), now: cluster.now)
        cluster.advance(.seconds(5))
        cluster.lets = { _ in true }
        #expect(cluster.elect() === leader)
        #expect(cluster.members.allSatisfy { $0.status.term == term })
    }

    @Test func `a preferred candidate that cannot reach a majority does not block the others`() throws {
        let cluster = try TestCluster(5)
        let old = cluster.elect()
        let rest = cluster.followers
        cluster.crash(rest[3])
        cluster.lets = { Set([$0.from, $0.to]) != [rest[0].id, rest[2].id] }
        cluster.kill(old)
        #expect(cluster.wait { cluster.leader != nil })
        #expect(cluster.leader === rest[1])
    }

    @Test(arguments: [MessageKind.proposal, .append, .appendResponse])
    func `a write on its way to a killed leader is applied once, and answered`(lost: MessageKind) throws {
        let cluster = try TestCluster()
        let old = cluster.elect()
        let follower = cluster.followers[0]
        cluster.lets = { $0.kind != lost }
        let ticket = cluster.send(follower, .put, put("k", "v"))
        #expect(try !isAnswered(ticket, at: follower))
        cluster.lets = { _ in true }
        cluster.kill(old)
        #expect(try cluster.time { try isAnswered(ticket, at: follower) } <= .milliseconds(20))
        #expect(try cluster.version(of: "k") == 1)
        #expect(follower.replica?.counters.repeatedProposals == (lost == .appendResponse ? 0 : 1))
    }

    @Test func `a write of a leader that was cut off is applied once under its successor`() throws {
        let cluster = try TestCluster()
        let old = cluster.elect()
        cluster.cutOff = [old.id]
        let ticket = cluster.send(old, .put, put("k", "v"))
        cluster.elect()
        cluster.cutOff = []
        #expect(try cluster.wait { try isAnswered(ticket, at: old) })
        #expect(try cluster.version(of: "k") == 1)
    }

    @Test func `a write that a broken connection has delayed is proposed again, and the late copy is dropped`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        var delayed: [Message] = []
        cluster.lets = { message in
            if message.kind == .proposal { delayed.append(message) }
            return message.kind != .proposal
        }
        let ticket = cluster.send(follower, .put, put("k", "v"))
        cluster.lets = { _ in true }
        follower.step(.unreachable(leader.id), now: cluster.now)
        cluster.settle()
        #expect(try isAnswered(ticket, at: follower))
        leader.step(.peer(delayed), now: cluster.now)
        #expect(try delayed.count == 1 && cluster.version(of: "k") == 1)
    }

    @Test func `a write that its client has cancelled is not proposed again`() throws {
        let cluster = try TestCluster()
        let old = cluster.elect()
        let follower = cluster.followers[0]
        cluster.lets = { $0.kind != .proposal }
        let ticket = cluster.send(follower, .put, put("k", "v"))
        let batch = RequestBatch(loop: 0, block: .empty, requests: [], signals: [FlowSignal(ticket: ticket, .answerDropped)])
        follower.step(.requests(batch), now: cluster.now)
        cluster.lets = { _ in true }
        cluster.kill(old)
        #expect(try cluster.version(of: "k") == 0)
    }

    @Test func `a write that is cancelled while it waits for a leader is never proposed`() throws {
        let cluster = try TestCluster()
        _ = cluster.elect()
        cluster.advance(.seconds(1))
        let member = cluster.followers[0]
        cluster.lets = { $0.to != member.id && $0.from != member.id }
        #expect(cluster.wait { member.status.leader == .zero })
        let ticket = cluster.send(member, .put, put("k", "v"))
        cluster.send(member, .put, put("other", "v"))
        member.step(
            .requests(RequestBatch(loop: 0, block: .empty, requests: [], signals: [FlowSignal(ticket: ticket, .answerDropped)])), now: cluster.now)
        cluster.lets = { _ in true }
        cluster.advance(.seconds(2))
        #expect(try cluster.version(of: "k") == 0 && cluster.version(of: "other") == 1)
    }

    /// The leader changes, and `follower` gets the new one's entries, but its heartbeats only by POST.
    private func changeLeader(of cluster: TestCluster) throws -> (leader: TestMember, follower: TestMember) {
        let old = cluster.elect()
        let follower = try #require(cluster.followers.last)
        cluster.lets = { [unowned cluster] message in
            guard message.kind == .heartbeat, message.to == follower.id else { return true }
            follower.step(.posted([message]), now: cluster.now)
            return false
        }
        cluster.kill(old)
        let leader = cluster.elect()
        try #require(leader !== follower)
        try cluster.restart(old)
        return (leader, follower)
    }

    @Test func `a write that comes before the leader's first heartbeat is not lost with that leader`() throws {
        let cluster = try TestCluster()
        let (leader, follower) = try changeLeader(of: cluster)
        cluster.paused = [leader.id]
        let ticket = cluster.send(follower, .put, put("k", "v"))
        cluster.lets = { _ in true }
        cluster.kill(leader)
        #expect(try cluster.time { try isAnswered(ticket, at: follower) } <= .milliseconds(40))
        #expect(try cluster.version(of: "k") == 1)
    }

    @Test func `a member that cannot dial its leader forwards writes after three heartbeat intervals`() throws {
        let cluster = try TestCluster()
        let (_, follower) = try changeLeader(of: cluster)
        let ticket = cluster.send(follower, .put, put("k", "v"))
        #expect(try cluster.time { try isAnswered(ticket, at: follower) } <= .milliseconds(330))
    }

    @Test func `a full disk raises no alarm before the leader's first heartbeat`() throws {
        let cluster = try TestCluster()
        let (leader, follower) = try changeLeader(of: cluster)
        follower.step(.diskSpace(isLow: true), now: cluster.now)
        let ticket = cluster.send(follower, .put, put("k", "v"))
        cluster.lets = { _ in true }
        cluster.advance(.milliseconds(110))
        #expect(try isAnswered(ticket, at: follower) && leader.status.alarms.isEmpty)
    }

    @Test func `a member that starts does not wait for the next regular heartbeat`() throws {
        let cluster = try TestCluster()
        cluster.elect()
        let follower = cluster.followers[0]
        try cluster.restart(follower)
        #expect(try isAnswered(cluster.send(follower, .put, put("k", "v")), at: follower))
    }

    @Test func `a write that went to a leader without fences is not proposed again`() throws {
        let cluster = try TestCluster()
        cluster.hideFences()
        let old = cluster.elect()
        let follower = cluster.followers[0]
        let hiding = cluster.lets
        var proposals: [Message] = []
        cluster.lets = { message in
            if message.kind == .proposal { proposals.append(message) }
            return message.kind != .proposal && hiding(message)
        }
        let ticket = cluster.send(follower, .put, put("k", "v"))
        cluster.lets = hiding
        cluster.kill(old)
        #expect(cluster.wait { follower.failure(ticket) != nil })
        #expect(proposals.map(\.term) == [.zero])
        #expect(try cluster.version(of: "k") == 0)
    }
}
