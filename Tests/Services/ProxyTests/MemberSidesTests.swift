import EtcdClientCore
import Testing

@testable import Proxy

@Suite struct MemberSidesTests {
    let a = Endpoint("a:1")
    let b = Endpoint("b:1")
    let c = Endpoint("c:1")

    private func agreeing() -> MemberSides {
        var sides = MemberSides()
        for endpoint in [a, b, c, a] { sides.note(.init(cluster: 7, leader: 1), of: endpoint) }
        return sides
    }

    @Test func `a site that was taken over gets no calls, also while the smaller new one elects a leader`() {
        var sides = MemberSides()
        for endpoint in [a, b, a] { sides.note(.init(cluster: 7, leader: 1, term: 5), of: endpoint) }
        sides.note(.init(cluster: 7, leader: 3, term: 1_600_000_000), of: c)
        #expect(sides.strangers == [a, b])
        sides.note(nil, of: c)
        sides.note(.init(cluster: 7, leader: 1, term: 6), of: a)
        #expect(sides.strangers == [a, b])
        for endpoint in [c, a] { sides.note(.init(cluster: 7, leader: 3, term: 1_600_000_001), of: endpoint) }
        #expect(sides.strangers == [b])
    }

    @Test func `a member that hears of an election first or last is no stranger`() {
        var sides = agreeing()
        for endpoint in [a, b, c] {
            sides.note(.init(cluster: 7, leader: 2), of: endpoint)
            #expect(sides.strangers.isEmpty)
        }
    }

    @Test(arguments: [7, 8] as [UInt64])
    func `a process that comes back with its own leader is a stranger until the others are gone`(cluster: UInt64) {
        var sides = agreeing()
        sides.noteConnection(to: c)
        sides.note(.init(cluster: cluster, leader: 3), of: c)
        #expect(sides.strangers == [c])
        sides.forget(a)
        sides.note(nil, of: b)
        #expect(sides.strangers == [c])
        sides.forget(b)
        #expect(sides.strangers.isEmpty)
    }

    @Test func `a forced leader is a stranger although the others named it until a moment ago`() {
        var sides = agreeing()
        sides.noteConnection(to: a)
        sides.note(.init(cluster: 7, leader: 1), of: a)
        for endpoint in [b, c] { sides.note(.init(cluster: 7, leader: 2), of: endpoint) }
        #expect(sides.strangers == [a])
    }

    @Test func `the side of a restored cluster wins when it is the larger one`() {
        var sides = agreeing()
        sides.note(.init(cluster: 8, leader: 5), of: a)
        #expect(sides.strangers == [a])
        sides.note(.init(cluster: 8, leader: 5), of: b)
        #expect(sides.strangers == [c])
        sides.note(.init(cluster: 0, leader: 5), of: c)
        #expect(sides.strangers.isEmpty)
    }
}
