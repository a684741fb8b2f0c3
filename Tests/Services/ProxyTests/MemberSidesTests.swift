import EtcdClientCore
import EtcdWire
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

    @Test func `a site that was taken over gets no calls, also while the smaller new one elects a leader or is down`() {
        var sides = MemberSides()
        func answer(_ endpoint: Endpoint, leader: UInt64, term: UInt64) {
            sides.histories[endpoint.text] = Etcdserverpb.StatusResponse.with { $0.raftTerm = term }
            sides.note(.init(cluster: 7, leader: leader), of: endpoint)
        }
        for endpoint in [a, b, a] { answer(endpoint, leader: 1, term: 5) }
        answer(c, leader: 3, term: 1_600_000_000)
        #expect(sides.strangers == [a, b])
        sides.note(nil, of: c)
        answer(a, leader: 1, term: 6)
        #expect(sides.strangers == [a, b])
        sides.forget(c)
        #expect(sides.strangers == [a, b])
        for endpoint in [c, a] { answer(endpoint, leader: 3, term: 1_600_000_001) }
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
