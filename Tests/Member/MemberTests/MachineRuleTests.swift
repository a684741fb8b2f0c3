import EtcdBase
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MemberFlags
import Testing

@testable import Member

@Suite struct MachineRuleTests {
    private func member(_ id: UInt64, at host: String, isLearner: Bool = false) -> Etcdserverpb.Member {
        .with { ($0.id, $0.name, $0.peerURLs, $0.clientURLs, $0.isLearner) = (id, "m\(id)", ["https://\(host):2380"], ["started"], isLearner) }
    }

    @Test func `a move ends when the list has the address, or the member has left`() {
        let rule = MoveRule(["m1": "10.0.0.1", "m2": "10.1.0.2", "m9": "10.1.0.9"], [member(1, at: "10.0.0.1"), member(2, at: "10.0.0.2")])
        #expect(rule.addresses == [MemberID(2): "10.1.0.2"])
        #expect(rule.finished == ["m1": "10.0.0.1", "m9": "10.1.0.9"])
    }

    @Test(arguments: [[2, 1, 3], [2, 3, 1], [2, 3, 4], [3, 1, 2]])
    func `members that take each other's addresses all arrive`(targets: [Int]) throws {
        var members = (1...3).map { member($0, at: "10.0.0.\($0)") }
        let moves = Dictionary(uniqueKeysWithValues: zip(members.map(\.name), targets.map { "10.0.0.\($0)" }))
        for place in [0, 1, 2, 0, 1, 2] {
            let wanted = try TransportURL("https://10.0.0.\(targets[place]):2380")
            if let urls = MoveRule(moves, members).nextURLs(of: members[place].id, wanted: [wanted]) { members[place].peerURLs = urls }
            #expect(Set(members.flatMap(\.peerURLs)).count == 3)
        }
        #expect(MoveRule(moves, members).finished == moves)
    }

    @Test func `a learner says whether it lacks a third member or cannot ask one`() {
        struct Silence: Error {}
        let members = [member(1, at: "a"), member(2, at: "b", isLearner: true), member(3, at: "c", isLearner: true)]
        #expect(SelfPromotion.wait(of: 2, among: members) { _ in false } == .thirdMember)
        #expect(SelfPromotion.wait(of: 2, among: members) { _ in throw Silence() } == .learner(url: "https://c:2380", failure: "Silence()"))
        #expect(SelfPromotion.wait(of: 2, among: members) { _ in true } == nil)
        #expect(SelfPromotion.wait(of: 2, among: members + [member(4, at: "d")]) { _ in false } == nil)
    }

    @Test func `a link is presented once the new CA signs, and a repeated stage does not bring a dropped one back`() throws {
        let first = MachineAuthorities(only: try .makeAuthority())
        let introduced = try first.introducing(.makeAuthority()).linked()
        let settled = try #require(introduced.next?.next)
        #expect(introduced.links(from: introduced.signer).isEmpty)
        #expect(settled.links(from: settled.signer).map(\.notAfter) == [first.signer.owner.notAfter])
        #expect(try MachineAuthorities(text: settled.text, source: "a test") == settled)
        #expect(settled.keepingLinks(0).updated(by: settled) == settled.keepingLinks(0))
    }

    @Test func `a member gets the link of a rotation that began without one, and keeps its names`() throws {
        var plain = try MachineAuthorities(only: .makeAuthority()).introducing(.makeAuthority())
        let linked = try plain.linked()
        plain.names = try FurtherName.list("lb.example m1=10.0.0.9")
        for present in [plain, try #require(plain.next), try #require(plain.next?.next)] {
            let updated = try #require(present.updated(by: linked))
            #expect(updated.stage == present.stage && updated.names == plain.names && updated.links(from: updated.newest).count == 1)
        }
    }
}
