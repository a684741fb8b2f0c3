import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import StateMachine
import Storage
import StoreV2
import Testing

/// What other members, clients and files may bring to the v2 store.
@Suite struct V2SafetyTests {
    private func answer(_ cluster: TestCluster, _ member: TestMember, _ request: Etcdserverpb.Request) throws -> (V2Answer, String) {
        try answer(cluster, member, request.encoded())
    }

    private func answer(_ cluster: TestCluster, _ member: TestMember, _ request: Bytes) throws -> (V2Answer, String) {
        let ticket = member.send(.v2, request, loop: 0, now: cluster.now)
        #expect(cluster.wait { member.answers.contains { $0.ticket == ticket } })
        return V2Tests.split(try #require(member.answers.first { $0.ticket == ticket && $0.kind == .message }).bytes)
    }

    // MARK: Requests

    @Test(arguments: [("PUT", "/1/../0/members/1"), ("GET", "/0"), ("DELETE", "/1/.."), ("PATCH", "/1/a"), ("SYNC", "/1/a"), ("PUT", "/10/a")])
    func `a request that could reach the members, or that nobody would answer, is refused`(method: String, path: String) throws {
        let cluster = try TestCluster(1)
        let (head, _) = try answer(cluster, cluster.elect(), V2Tests.request(method, path, "x"))
        #expect(head.status == 400)
    }

    @Test func `keys that are not text stay apart`() throws {
        let cluster = try TestCluster(1)
        let member = cluster.elect()
        for byte: UInt8 in [0xFE, 0xFF] {
            // Method, Path, Val and PrevExist=false
            let request = [0x12, 3] + Array("PUT".utf8) + [0x1A, 4] + Array("/1/".utf8) + [byte, 0x22, 1, byte, 0x40, 0]
            #expect(try answer(cluster, member, Bytes(request)).0.status == 201)
        }
    }

    @Test func `a listing that would stop the member for long is refused, with what to do instead`() throws {
        var configuration = ReplicaConfiguration()
        configuration.v2ListingBytesMax = 1000
        let cluster = try TestCluster(1, configuration)
        let member = cluster.elect()
        for number in 0..<30 { cluster.send(member, .v2, V2Tests.request("PUT", "/1/k\(number)", "v")) }
        let (head, text) = try answer(cluster, member, V2Tests.request("GET", "/1"))
        #expect(head.status == 500 && text.contains("ask for a smaller directory"))
        #expect(try answer(cluster, member, V2Tests.request("GET", "/1/k1")).0.status == 200)
    }

    // MARK: Members

    @Test func `in a cluster of 3.6 the first key gets the index of its log entry, which is the same on all members`() throws {
        let cluster = try TestCluster(1)
        let member = cluster.elect()
        cluster.advance(.seconds(6))
        let (head, _) = try answer(cluster, member, V2Tests.request("PUT", "/1/a", "x"))
        #expect(head.etcdIndex == head.raftIndex)
        #expect(try answer(cluster, member, V2Tests.request("PUT", "/1/a", "x")).0.etcdIndex == head.etcdIndex + 1)
    }

    @Test func `a new leader asks the other members before it lets a key end`() throws {
        let cluster = try TestCluster()
        let first = cluster.elect()
        let time: Int64 = 1_700_000_000_000_000_000
        for member in cluster.members { member.replica?.setUnixTime(time, at: cluster.now) }
        let put = V2Tests.request("PUT", "/1/a", "x") { $0.expiration = time + 8_000_000_000 }
        #expect(try answer(cluster, first, put).0.status == 201)
        let (old, next) = (cluster.followers[0].id, cluster.followers[1])
        cluster.answering = { call in
            call.question == .peerVersion && call.to == old ? .body(Bytes(#"{"etcdserver":"3.6.4","etcdcluster":"3.6.0"}"#)) : nil
        }
        cluster.advance(.seconds(12))
        #expect(try answer(cluster, first, V2Tests.request("GET", "/1/a")).0.status == 200)
        cluster.send(first, .moveLeader, Etcdserverpb.MoveLeaderRequest.with { $0.targetID = next.id.rawValue })
        #expect(cluster.wait { next.status.isLeader })
        cluster.advance(.seconds(6))
        #expect(try answer(cluster, next, V2Tests.request("GET", "/1/a")).0.status == 200)
        cluster.answering = { _ in nil }
        cluster.advance(.seconds(12))
        #expect(try answer(cluster, next, V2Tests.request("GET", "/1/a")).0.status == 404, "the member was replaced by one of ours")
    }

    /// The entry with which a member says who it is. Those of 3.6 write no `has_v2`.
    private func announceGoMember(_ cluster: TestCluster, _ id: MemberID) {
        let announcement = Etcdserverpb.InternalRaftRequest.with {
            $0.clusterMemberAttrSet = .with {
                $0.memberID = id.rawValue
                $0.memberAttributes = .with { $0.name = "go" }
            }
        }
        let leader = cluster.elect()
        let entry = Entry(term: .zero, index: .zero, kind: .normal, data: announcement.encoded())
        leader.step(.peer([Message(.proposal, from: id, to: leader.id, entries: [entry])]), now: cluster.now)
        #expect(cluster.wait { leader.status.members.contains { $0.id == id && $0.name == "go" } })
    }

    @Test func `a Go member of 3.6 is known while it is down, also to members that have started meanwhile`() throws {
        let cluster = try TestCluster(5)
        cluster.elect()
        cluster.advance(.seconds(6))
        let go = cluster.followers[0]
        announceGoMember(cluster, go.id)
        cluster.crash(go)
        for member in cluster.members where member.id != go.id { try cluster.restart(member) }
        cluster.elect()
        for member in cluster.members where member.isUp {
            let (head, text) = try answer(cluster, member, V2Tests.request("PUT", "/1/a", "x"))
            #expect(head.status == 500 && text.contains("member \(go.id.hex) runs a Go etcd"))
        }
        // One of ours takes its place, and says so.
        try cluster.restart(go)
        cluster.advance(.seconds(6))
        #expect(try answer(cluster, cluster.elect(), V2Tests.request("PUT", "/1/a", "x")).0.status == 201)
    }

    @Test(arguments: [Version(3, 5), Version(3, 6)])
    func `a cluster without such members takes writes although one member has been down since the others started`(version: Version) throws {
        var configuration = ReplicaConfiguration()
        configuration.maxClusterVersion = version
        let cluster = try TestCluster(3, configuration)
        cluster.elect()
        cluster.advance(.seconds(6))
        cluster.crash(cluster.followers[0])
        for member in cluster.members where member.isUp { try cluster.restart(member) }
        cluster.elect()
        for member in cluster.members where member.isUp {
            #expect(try answer(cluster, member, V2Tests.request("PUT", "/1/\(member.id)", "x")).0.status == 201)
        }
    }

    @Test(arguments: [false, true])
    func `a cluster at 3.7 takes writes only if the v2 API was asked for`(isAskedFor: Bool) throws {
        var configuration = ReplicaConfiguration()
        configuration.maxClusterVersion = Version(3, 7)
        configuration.isV2Open = isAskedFor
        let cluster = try TestCluster(1, configuration)
        cluster.elect()
        cluster.advance(.seconds(12))
        let (head, text) = try answer(cluster, cluster.elect(), V2Tests.request("PUT", "/1/a", "x"))
        #expect(head.status == (isAskedFor ? 201 : 500))
        #expect(text.contains("--enable-v2") != isAskedFor)
        #expect(try answer(cluster, cluster.elect(), V2Tests.request("GET", "/1/a", "")).0.status == (isAskedFor ? 200 : 404))
    }

    @Test func `a member that was added and has not started yet does not keep clients from writing`() throws {
        let cluster = try TestCluster()
        cluster.elect()
        cluster.connect()
        #expect(try cluster.add("http://new:2380", through: cluster.elect()) != nil)
        #expect(try answer(cluster, cluster.elect(), V2Tests.request("PUT", "/1/a", "x")).0.status == 201)
    }

    @Test func `v2 keys that a Go leader's database has from before do not come back`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.snapshotCount, configuration.catchUpEntries) = (20, 5)
        configuration.maxClusterVersion = Version(3, 5)
        let cluster = try TestCluster(3, configuration)
        cluster.elect()
        let late = cluster.followers[0]
        cluster.cutOff = [late.id]
        let leader = cluster.elect()
        for number in 0..<60 { cluster.send(leader, .v2, V2Tests.request("PUT", "/1/k\(number)", "v")) }
        cluster.advance(.seconds(2))
        cluster.heldSnapshots = []
        cluster.cutOff = []
        #expect(cluster.wait { cluster.heldSnapshots?.isEmpty == false })
        try putOldKey(into: try #require(cluster.heldSnapshots?.first?.1.file.content as? MemoryDisk))
        cluster.deliverSnapshots()
        cluster.advance(.seconds(2))
        cluster.send(cluster.elect(), .put, Etcdserverpb.PutRequest.with { $0.key = Array("a".utf8) })
        cluster.advance(.seconds(2))
        try cluster.restart(late)
        cluster.advance(.seconds(2))
        let list = V2Tests.request("GET", "/1") { $0.sorted = true }
        let (_, found) = try answer(cluster, late, list)
        #expect(try found == answer(cluster, leader, list).1 && found.contains("/k59"))
    }

    /// As a Go member's database has it that once came from this implementation.
    private func putOldKey(into disk: MemoryDisk) throws {
        var backend = try Backend(.memory(disk))
        V2Store.deleteRows(in: &backend)
        var old = V2Store()
        try old.set(V2Path("/1/ghost"), [], now: 0)
        old.beginStoring()
        old.storeChanges(in: &backend)
        let batch = backend.seal()
        try backend.makeWriter().commit(try #require(batch))
    }

    @Test func `where no text tells the members, those of the database are taken`() {
        let member = MemberRecord(id: MemberID(1), name: "a", peerURLs: ["http://a:2380"])
        var membership = Membership(clusterID: ClusterID(9), members: [member], removed: [MemberID(2)])
        membership.version = Version(3, 5)
        var store = V2Store()
        store.describe(membership)
        #expect(Membership(clusterID: ClusterID(9), v2Files: store.files(below: "/0")) == membership)
    }
}
