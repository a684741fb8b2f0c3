import EtcdBase
import EtcdWire
import Testing

@testable import EtcdCoordination

@Suite struct ElectionTests {
    private var cluster = Cluster()

    private func leader(_ caller: Int) throws -> V3electionpb.LeaderKey {
        let answer = try #require(cluster.callers[caller].messages.first)
        return try #require(try V3electionpb.CampaignResponse(decoding: answer).leader)
    }

    private func observed(_ caller: Int) throws -> [String] {
        try cluster.callers[caller].messages.map { String(decoding: try V3electionpb.LeaderResponse(decoding: $0).kv?.value ?? [], as: UTF8.self) }
    }

    private mutating func observe(_ name: String) -> Int {
        cluster.start(.observe, V3electionpb.LeaderRequest.with { $0.name = Array(name.utf8) })
    }

    @Test mutating func `the next candidate leads when the leader resigns, and an observer sees each leader and each value`() throws {
        let observer = observe("boss")
        cluster.settle()
        #expect(try observed(observer).isEmpty)
        let first = cluster.campaign("boss", lease: 0xA, "one")
        let second = cluster.campaign("boss", lease: 0xB, "two")
        cluster.settle()
        #expect(try observed(observer) == ["one"])
        let leading = try leader(first)
        #expect(leading.key == Array("boss/a".utf8) && leading.name == Array("boss".utf8) && leading.lease == 0xA && leading.rev > 0)
        #expect(cluster.callers[second].end == nil)

        let proclaim = V3electionpb.ProclaimRequest.with {
            $0.leader = leading
            $0.value = Array("uno".utf8)
        }
        let proclaimed = cluster.start(.proclaim, proclaim)
        cluster.settle()
        #expect(cluster.callers[proclaimed].end?.code == 0)
        let resigned = cluster.start(.resign, V3electionpb.ResignRequest.with { $0.leader = leading })
        cluster.settle()
        #expect(cluster.callers[resigned].end?.code == 0)
        #expect(try leader(second).key == Array("boss/b".utf8))
        #expect(try observed(observer) == ["one", "uno", "two"])

        let late = cluster.start(.proclaim, proclaim)
        cluster.settle()
        #expect(cluster.callers[late].end?.text == "election: not leader")
    }

    @Test mutating func `a second campaign with the same lease proclaims its value`() throws {
        _ = cluster.campaign("boss", lease: 1, "one")
        cluster.settle()
        let again = cluster.campaign("boss", lease: 1, "new")
        cluster.settle()
        #expect(cluster.callers[again].end?.code == 0)
        #expect(cluster.keys[Array("boss/1".utf8)]?.value == Array("new".utf8))
    }

    @Test mutating func `a leader stays leader when its second campaign is given up in the middle or fails`() throws {
        _ = cluster.campaign("boss", lease: 1, "one")
        cluster.settle()
        let again = cluster.campaign("boss", lease: 1, "new")
        _ = cluster.proceed(again)
        cluster.abandon(again)
        cluster.settle()
        let failing = cluster.campaign("boss", lease: 1, "newer")
        _ = cluster.proceed(failing)
        while cluster.callers[failing].question != nil { cluster.loseAnswer(failing, isDone: false) }
        #expect(cluster.callers[failing].end?.code == 14 || cluster.callers[failing].end?.code == 2)
        #expect(cluster.keys[Array("boss/1".utf8)]?.value == Array("new".utf8))
    }

    @Test mutating func `a value that is proclaimed without a lease leaves the leader's key with its own`() throws {
        let first = cluster.campaign("boss", lease: 1, "one")
        cluster.settle()
        var leading = try leader(first)
        leading.lease = 0
        let proclaimed = cluster.start(
            .proclaim,
            V3electionpb.ProclaimRequest.with {
                $0.leader = leading
                $0.value = Array("uno".utf8)
            })
        cluster.settle()
        #expect(cluster.callers[proclaimed].end?.code == 0)
        #expect(cluster.keys[leading.key]?.value == Array("uno".utf8) && cluster.keys[leading.key]?.lease == 1)
    }

    @Test mutating func `an observer goes on after a compaction, with the leader of now`() throws {
        _ = cluster.campaign("boss", lease: 1, "one")
        let observer = observe("boss")
        cluster.settle()
        cluster.end(lease: 1)
        _ = cluster.campaign("boss", lease: 2, "two")
        cluster.compact()
        cluster.settle()
        #expect(try observed(observer) == ["one", "two"])
    }

    @Test mutating func `questions about an election without a leader, and calls that name none, fail as in etcd`() throws {
        let nobody = cluster.start(.leader, V3electionpb.LeaderRequest.with { $0.name = Array("boss".utf8) })
        let proclaim = cluster.start(.proclaim, V3electionpb.ProclaimRequest())
        let resign = cluster.start(.resign, V3electionpb.ResignRequest())
        cluster.settle()
        #expect(cluster.callers[nobody].end?.text == "election: no leader")
        #expect(cluster.callers[proclaim].end?.text == "\"leader\" field must be provided")
        #expect(cluster.callers[resign].end?.code == 2)
    }

    @Test func `a request that cannot be decoded is refused`() {
        for method in CoordinationMethod.allCases {
            var call = CoordinationCall(method)
            let steps = call.begin(Bytes([0x0A, 0x7F]).span)
            guard case .fail(13, _)? = steps.first else {
                Issue.record("\(method) went on with \(steps)")
                continue
            }
            #expect(call.isOver)
        }
    }
}
