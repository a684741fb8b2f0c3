import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Safeguards
import Testing

/// Members 1 to 3 vote at `east`, and 4 to 6 are the standby at `west`.
@Suite struct TakeoverTests {
    private let east: Set<MemberID> = [MemberID(1), MemberID(2), MemberID(3)]

    private func twoSites() throws -> TestCluster {
        let cluster = try TestCluster(6) { id, configuration in (configuration.site, configuration.servesAsLearner) = (id > 3 ? "west" : "east", true)
        }
        _ = cluster.elect()
        cluster.advance(.seconds(2))
        #expect(try cluster.wait { try ask(cluster, 1, .siteMove, "east")?.done == true })
        cluster.advance(.seconds(1))
        return cluster
    }

    private func ask(_ cluster: TestCluster, _ id: UInt64, _ method: RequestMethod, _ site: String = "") throws -> Sitepb.SiteResponse? {
        try cluster.call(cluster[id], method, Sitepb.SiteRequest.with { $0.site = site }, Sitepb.SiteResponse.self)
    }

    private func read(_ cluster: TestCluster, _ id: UInt64, _ key: String) throws -> Mvccpb.KeyValue? {
        try cluster.call(cluster[id], .range, Etcdserverpb.RangeRequest.with { $0.key = Array(key.utf8) }, Etcdserverpb.RangeResponse.self)?.kvs.first
    }

    @Test func `a standby gets many writes in one message`() throws {
        let cluster = try twoSites()
        var appends = 0
        cluster.alters = { if $0.kind == .append, $0.to == MemberID(4) { appends += 1 } }
        for number in 0..<20 {
            cluster.send(cluster.elect(), .put, put("k", "\(number)"))
            cluster.settle()
        }
        #expect(appends == 0)
        cluster.advance(.milliseconds(200))
        #expect(appends == 1)
        #expect(try read(cluster, 4, "k")?.version == 20)
    }

    @Test func `a write that the standby did not know to be committed is kept under a new revision`() throws {
        let cluster = try twoSites()
        let leader = cluster.elect()
        cluster.lets = { !east.contains($0.to) }
        cluster.send(leader, .put, put("k", "v"))
        cluster.advance(.milliseconds(200))
        for id in east { cluster.crash(cluster[id.rawValue]) }
        cluster.advance(.seconds(1))
        #expect(try ask(cluster, 4, .siteTakeOver, "west")?.done == true)
        let found = try #require(try read(cluster, 5, "k"))
        #expect(found.version == 1 && found.modRevision > 1_000_000_000_000)
    }

    @Test func `a member that lags behind a takeover keeps a watch from the new revisions`() throws {
        let cluster = try twoSites()
        for id in east { cluster.crash(cluster[id.rawValue]) }
        cluster.advance(.seconds(1))
        cluster.lets = { $0.to != MemberID(6) || $0.kind != .append }
        let order = cluster.send(cluster[4], .siteTakeOver, Sitepb.SiteRequest.with { $0.site = "west" })
        #expect(try cluster.wait { try cluster[4].answer(order, Sitepb.SiteResponse.self) != nil || cluster[4].failure(order) != nil })
        let written = try #require(try cluster.call(cluster[4], .put, put("k", "1"), Etcdserverpb.PutResponse.self)?.header?.revision)
        let ticket = cluster.send(cluster[6], .watch, watchRequest("k", from: written + 2))
        cluster.advance(.milliseconds(500))
        let created = try #require(try cluster[6].stream(ticket, Etcdserverpb.WatchResponse.self).first)
        #expect(created.created && written - (created.header?.revision ?? written) > 500_000_000)
        cluster.lets = { _ in true }
        cluster.advance(.seconds(1))
        for value in ["2", "3"] { _ = try cluster.call(cluster[4], .put, put("k", value), Etcdserverpb.PutResponse.self) }
        cluster.advance(.seconds(1))
        let responses = try cluster[6].stream(ticket, Etcdserverpb.WatchResponse.self)
        #expect(responses.flatMap(\.events).map(\.kv?.modRevision) == [written + 2])
        #expect(responses.allSatisfy { !$0.canceled })
    }

    @Test(arguments: [true, false])
    func `the last write before one voter takes over is kept, or its holders are shut out`(survivorHasIt: Bool) throws {
        let cluster = try twoSites()
        let leader = cluster.elect()
        let followers = east.subtracting([leader.id]).sorted()
        let (survivor, other) = (followers[0].rawValue, followers[1].rawValue)
        // No follower learns that the write is committed.
        var awaited = Set(survivorHasIt ? followers : [followers[1]])
        cluster.lets = { $0.from != leader.id || $0.kind == .append && awaited.remove($0.to) != nil }
        _ = try #require(try cluster.call(leader, .put, put("k", "v"), Etcdserverpb.PutResponse.self))
        for id in 1...UInt64(6) where id != survivor { cluster.crash(cluster[id]) }
        cluster.lets = { _ in true }
        cluster.advance(.seconds(3))
        let request = Sitepb.SiteRequest.with { ($0.site, $0.force) = ("east", true) }
        #expect(try cluster.call(cluster[survivor], .siteTakeOver, request, Sitepb.SiteResponse.self)?.done == true)
        try cluster.restart(cluster[other])
        cluster.advance(.seconds(3))
        #expect(cluster[other].status.service.isFenced == !survivorHasIt)
        #expect(try read(cluster, survivor, "k").map { $0.modRevision > 1_000_000_000_000 } == (survivorHasIt ? true : nil))
    }

    @Test func `a takeover goes through its phases at its leader, at a follower and at the old site`() throws {
        let cluster = try twoSites()
        for id in east { cluster.crash(cluster[id.rawValue]) }
        cluster.advance(.seconds(1))
        #expect(try ask(cluster, 4, .siteTakeOver, "west")?.done == true)
        try cluster.restart(cluster[1])
        cluster.advance(.seconds(3))
        #expect(cluster[4].takeoverPhases == [.idle, .campaigning, .appended, .applied, .confirmed])
        #expect(cluster[5].takeoverPhases == [.idle, .applied, .confirmed])
        #expect(cluster[1].takeoverPhases == [.idle, .shutOut])
    }

    /// The takeover's leader alone learns that its entry is committed.
    @Test func `an interrupted takeover that the old site has overruled shuts out only its own leader`() throws {
        let cluster = try twoSites()
        for id in east { cluster.crash(cluster[id.rawValue]) }
        cluster.advance(.seconds(1))
        var hasSentEntry: Set<MemberID> = []
        cluster.lets = { $0.from != MemberID(4) || $0.kind == .vote || $0.kind == .append && hasSentEntry.insert($0.to).inserted }
        cluster.send(cluster[4], .siteTakeOver, Sitepb.SiteRequest.with { $0.site = "west" })
        cluster.advance(.milliseconds(600))
        #expect(!cluster[4].status.isLearner && cluster[5].status.isLearner)
        cluster.crash(cluster[4])
        cluster.lets = { _ in true }
        for id in east { try cluster.restart(cluster[id.rawValue]) }
        cluster.advance(.seconds(10))
        _ = try #require(try cluster.call(cluster[5], .put, put("k", "v"), Etcdserverpb.PutResponse.self))
        try cluster.restart(cluster[4])
        cluster.advance(.seconds(5))
        #expect(cluster.members.filter(\.status.service.isFenced).map(\.id) == [MemberID(4)])
        #expect(try read(cluster, 1, "k")?.modRevision == 2)
    }

    @Test func `a greeting that anybody may have sent shuts nobody out`() throws {
        let cluster = try twoSites()
        let takeover = Sitepb.Takeover.with { ($0.shutOut, $0.term, $0.revision, $0.confirmed) = ([1], 9_000_000_000, 1 << 50, true) }
        let state = Sitepb.MemberState.with { ($0.id, $0.takeovers) = (4, [takeover]) }
        let greeting = Message(.voteResponse, from: MemberID(4), to: MemberID(1), term: Term(1), reject: true, context: state.encoded())
        cluster[1].step(.posted([greeting]), now: cluster.now)
        cluster.settle()
        #expect(!cluster[1].status.service.isFenced)
        cluster[1].step(.peer([greeting]), now: cluster.now)
        cluster.settle()
        #expect(cluster[1].status.service.isFenced)
    }
}
