import EtcdBase
import EtcdWire
import Membership
import Testing

@Suite struct LineageTests {
    private func lineage(origin: UInt64 = 1, began: Int64 = 0, takenOver: Int64 = 0) -> Lineage {
        .with { ($0.origin, $0.beganAt, $0.takeoverRevision, $0.takenOverAt) = (origin, began, takenOver << 44, takenOver) }
    }

    private func status(_ lineage: Lineage) -> Etcdserverpb.StatusResponse { .with { ($0.lineage, $0.raftTerm) = (lineage, 5) } }

    @Test func `both sides of every pair come to the same order`() {
        let opposite: [Lineage.Relation: Lineage.Relation] = [
            .same: .same, .unordered: .unordered, .superseded: .supersedes, .supersedes: .superseded,
        ]
        let all = (0..<Int64(48)).map { (number: Int64) in lineage(origin: UInt64(number / 16), began: number / 4 % 4, takenOver: number % 4) }
        for one in all { for other in all { #expect(opposite[one.relation(to: other)] == other.relation(to: one)) } }
    }

    @Test func `a takeover supersedes its history, and not a later restore of the same snapshot`() {
        #expect(lineage(began: 1).relation(to: lineage(began: 1, takenOver: 2)) == .superseded)
        #expect(lineage(began: 3).relation(to: lineage(began: 1, takenOver: 2)) == .unordered)
        #expect(lineage(began: 3).relation(to: lineage(began: 1)) == .same)
    }

    @Test func `only a takeover outdates a history, also when its site was forced since`() {
        var known = KnownHistories()
        known["c"] = status(lineage())
        var forced = lineage(origin: 2, began: 1)
        forced.ancestors = [1]
        for endpoint in ["a", "b"] { known[endpoint] = status(forced) }
        #expect(!known.isOutdated("c") && !known.mayBeOutdated("silent"))
        forced.takeoverRevision = 1 << 44
        known["a"] = status(forced)
        #expect(known.isOutdated("c") && known.mayBeOutdated("silent") && !known.isOutdated("a"))
    }

    @Test func `flags differ from the membership by an address, and not by a member that was added`() {
        let members = (1...2).map { MemberRecord(id: MemberID(UInt64($0)), name: "m\($0)", peerURLs: ["http://m\($0):2380"]) }
        let stored = Membership(clusterID: .zero, members: members)
        var stated = StatedMembership()
        (stated.peerURLs, stated.members) = (members[0].peerURLs, ["m1": members[0].peerURLs])
        #expect(stated.differences(from: stored, me: members[0]).isEmpty)
        stated.peerURLs = ["https://m1:2380"]
        #expect(stated.differences(from: stored, me: members[0]).first?.contains("member update 1 --peer-urls=https://m1:2380") == true)
    }
}
