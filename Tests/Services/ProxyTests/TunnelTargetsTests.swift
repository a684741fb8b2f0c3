import EtcdNetwork
import EtcdSystem
import Testing

@testable import Proxy

@Suite struct TunnelTargetsTests {
    private func record(_ name: String, priority: UInt16 = 0, weight: UInt16 = 0) -> ServiceRecord {
        ServiceRecord(target: name, port: 2379, priority: priority, weight: weight)
    }

    private func counts(_ targets: inout TunnelTargets, _ rounds: Int) -> [String: Int] {
        var counts: [String: Int] = [:]
        for _ in 0..<rounds { counts[targets.next(after: [])?.target ?? "", default: 0] += 1 }
        return counts
    }

    @Test func `an unfit member gets connections only when there is no other, and keeps them as long`() {
        var targets = TunnelTargets([record("a"), record("b", priority: 1)], seed: 1)
        #expect(!targets.hasBetter(than: record("a")))
        for one in targets.records { targets.set(one, isFit: false) }
        #expect(counts(&targets, 4) == ["a": 4] && !targets.hasBetter(than: record("a")))
        targets.set(record("b", priority: 1), isFit: true)
        #expect(counts(&targets, 4) == ["b": 4] && targets.next(after: [record("b", priority: 1)]) == record("a"))
        #expect(targets.hasBetter(than: record("a")) && targets.hasBetter(than: record("removed")) && !targets.hasBetter(than: record("b")))
    }

    @Test func `members without weights take turns`() {
        var targets = TunnelTargets([record("a"), record("b"), record("c")], seed: 1)
        #expect(counts(&targets, 30) == ["a": 10, "b": 10, "c": 10])
    }

    @Test func `the lowest priority number gets all connections, shared by weight`() {
        var targets = TunnelTargets(
            [record("late", priority: 20, weight: 99), record("big", priority: 10, weight: 3), record("small", priority: 10, weight: 1)], seed: 2)
        let counts = counts(&targets, 4000)
        #expect(counts["late"] == nil)
        #expect((2800...3200).contains(counts["big"] ?? 0) && (800...1200).contains(counts["small"] ?? 0), "\(counts)")
    }

    @Test func `beside members with weights, one without gets a few`() {
        var targets = TunnelTargets([record("big", weight: 10), record("zero")], seed: 3)
        #expect((10...200).contains(counts(&targets, 5000)["zero"] ?? 0))
    }

    @Test func `a member that cannot be reached is tried last, and comes back`() {
        var targets = TunnelTargets([record("a"), record("b", priority: 1)], seed: 4)
        #expect(targets.set(record("a"), isReachable: false) && !targets.set(record("a"), isReachable: false))
        #expect(targets.next(after: [])?.target == "b" && targets.next(after: [record("b", priority: 1)])?.target == "a")
        #expect(targets.next(after: [record("a"), record("b", priority: 1)]) == nil)
        targets.replace(with: [record("a"), record("c", priority: 1)])
        #expect(targets.unreachable == [record("a")] && targets.next(after: [])?.target == "c")
        #expect(targets.set(record("a"), isReachable: true) && targets.next(after: [])?.target == "a")
    }
}
