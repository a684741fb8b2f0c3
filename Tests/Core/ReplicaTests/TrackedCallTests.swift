import EtcdBase
import EtcdWire
import Raft
import Replica
import Testing

@Suite struct TrackedCallTests {
    private func response(_ bytes: Bytes, _ method: RequestMethod, at member: TestMember, in cluster: TestCluster) throws -> TestMember.Answer {
        let ticket = member.send(method, bytes, loop: 0, now: cluster.now)
        try #require(cluster.wait { member.answers.contains { $0.ticket == ticket } })
        return try #require(member.answers.first { $0.ticket == ticket })
    }

    private func track(_ number: UInt64, at member: TestMember, in cluster: TestCluster) throws -> TrackedCall {
        let status = try response(TrackedCall.statusRequest, .status, at: member, in: cluster)
        return TrackedCall(id: .init(proxy: 7, number: number), after: TrackedCall.index(inStatusResponse: status.bytes.rawSpan))
    }

    private func outcome(_ call: TrackedCall, at member: TestMember, in cluster: TestCluster) throws -> CallOutcome {
        CallOutcome(decoding: Bytes(try response(call.inquiry, .put, at: member, in: cluster).bytes))
    }

    @Test func `every member tells the response or the failure of a call that was applied`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        _ = try cluster.call(leader, .put, put("k", "old"), Etcdserverpb.PutResponse.self)
        var request = put("k", "new")
        request.prevKv = true
        let (good, bad) = (try track(1, at: leader, in: cluster), try track(2, at: leader, in: cluster))
        let direct = try Etcdserverpb.PutResponse(decoding: response(good.message(toRun: request.encoded()), .put, at: leader, in: cluster).bytes)
        let failure = try response(bad.message(toRun: put("k", "v", lease: 9).encoded()), .put, at: leader, in: cluster)
        for member in cluster.members {
            guard case .answered(let bytes) = try outcome(good, at: member, in: cluster) else { throw CancellationError() }
            let told = try Etcdserverpb.PutResponse(decoding: bytes)
            #expect(told.prevKv?.value == Array("old".utf8) && told.header?.revision == direct.header?.revision)
            #expect(try outcome(bad, at: member, in: cluster) == .failed(code: failure.code, text: "etcdserver: requested lease not found"))
        }
    }

    @Test func `a call that was said not to have run is refused when its frozen member goes on`() throws {
        let cluster = try TestCluster()
        let term = cluster.elect().status.term
        let (frozen, other) = (cluster.followers[0], cluster.followers[1])
        let call = try track(1, at: frozen, in: cluster)
        cluster.paused = [frozen.id]
        guard case .notRun(let index) = try outcome(call, at: other, in: cluster) else { throw CancellationError() }
        #expect(index > call.after && other.status.term == term)
        cluster.paused = []
        let late = try response(call.message(toRun: put("k", "v").encoded()), .put, at: frozen, in: cluster)
        #expect(TrackedCall.index(inRefusal: late.code, late.text) == index)
        #expect(try cluster.version(of: "k") == 0)
    }

    @Test func `a call that has waited for its member to catch up is still tracked`() throws {
        let cluster = try TestCluster()
        let call = TrackedCall(id: .init(proxy: 7, number: 1), after: 1)
        let refusal = try response(call.message(toRun: put("k", "v").encoded()), .put, at: cluster[1], in: cluster)
        #expect(TrackedCall.index(inRefusal: refusal.code, refusal.text) != nil)
        #expect(try cluster.version(of: "k") == 0)
    }

    @Test func `an inquiry about an index beyond the log causes no fences`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.advance(.seconds(5))
        let applied = leader.replica?.counters.appliedIndex
        let call = TrackedCall(id: .init(proxy: 7, number: 1), after: 1 << 40)
        #expect(try response(call.inquiry, .put, at: leader, in: cluster).kind == .failure)
        #expect(leader.replica?.counters.appliedIndex == applied)
    }

    @Test func `an outcome that is forgotten or too long is unknown, never "not run"`() throws {
        var configuration = ReplicaConfiguration()
        configuration.outcomeBytesMax = 32
        let cluster = try TestCluster(3, configuration)
        let leader = cluster.elect()
        _ = try cluster.call(leader, .put, put("long", String(repeating: "x", count: 70_000)), Etcdserverpb.PutResponse.self)
        let calls = try (1...40).map { try track($0, at: leader, in: cluster) }
        var request = put("long", "v")
        request.prevKv = true
        for call in calls.dropLast() { _ = try response(call.message(toRun: put("k", "v").encoded()), .put, at: leader, in: cluster) }
        #expect(try response(calls[39].message(toRun: request.encoded()), .put, at: leader, in: cluster).bytes.count > 70_000)
        cluster.kill(leader)
        let next = cluster.elect()
        #expect(try outcome(calls[0], at: next, in: cluster) == .unknown)
        #expect(try outcome(calls[38], at: next, in: cluster) != .unknown)
        #expect(try outcome(calls[39], at: next, in: cluster) == .unknown)
        cluster.advance(.seconds(16))
        #expect(try outcome(calls[38], at: next, in: cluster) == .unknown)
    }

    @Test func `a member that has restarted does not know the outcomes of before`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let call = try track(1, at: leader, in: cluster)
        _ = try response(call.message(toRun: put("k", "v").encoded()), .put, at: leader, in: cluster)
        cluster.advance(.seconds(1))
        try cluster.restart(leader)
        cluster.elect()
        #expect(try outcome(call, at: leader, in: cluster) == .unknown)
    }

    @Test func `under a leader without fences no call is tracked`() throws {
        let cluster = try TestCluster()
        cluster.hideFences()
        cluster.elect()
        let follower = cluster.followers[0]
        #expect(try track(1, at: follower, in: cluster).after == 0)
        let call = TrackedCall(id: .init(proxy: 7, number: 1), after: try #require(follower.replica?.counters.appliedIndex))
        let refusal = try response(call.message(toRun: put("k", "v").encoded()), .put, at: follower, in: cluster)
        #expect(TrackedCall.index(inRefusal: refusal.code, refusal.text) == 0)
    }

    @Test func `the prefix of a tracked call is no protobuf message, and does not count toward the size limit`() throws {
        var configuration = ReplicaConfiguration()
        configuration.maxRequestBytes = 1000
        let cluster = try TestCluster(1, configuration)
        let leader = cluster.elect()
        for length in 960..<990 {
            let request = put("k", String(repeating: "x", count: length)).encoded()
            let tracked = try track(UInt64(length), at: leader, in: cluster).message(toRun: request)
            #expect(throws: WireError.self) { try Etcdserverpb.PutRequest(decoding: tracked) }
            #expect(try response(tracked, .put, at: leader, in: cluster).code == response(request, .put, at: leader, in: cluster).code)
        }
    }
}
