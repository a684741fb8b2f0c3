import EtcdSystem

/// How often clients were disconnected or refused, by reason. Any thread may use it.
final class TurnedAwayCounts: Sendable {
    /// They have taken nothing of their answers for too long.
    let readsNothing = Counter()
    /// What they began was not complete in time: a TLS handshake, a request, the answer to a ping.
    let tooLate = Counter()
    /// Their TLS handshake has failed, or they spoke TLS where it is off, or the reverse.
    let handshake = Counter()
    /// By supply.
    private let heldMost = SharedSupply.allCases.map { _ in Counter() }

    func add(_ reason: DisconnectedClient.Reason) {
        switch reason {
        case .readsNothing: readsNothing.add()
        case .heldMost(let supply): heldMost[supply.rawValue].add()
        }
    }

    var all: [(reason: String, count: Counter)] {
        [("reads-nothing", readsNothing), ("too-late", tooLate), ("handshake", handshake)]
            + SharedSupply.allCases.map { ("most-" + $0.name, heldMost[$0.rawValue]) }
    }
}

extension ServerGroup {
    private static let usedHelp: String = "Current use of a resource that clients share, as a count or in bytes."
    private static let boundHelp: String = "Amount of a shared resource above which clients may be disconnected. The supply `memory` usually decides."

    /// `listener`: who comes in there, as a label. `limits` are those of all servers of the group.
    package func register(in registry: MetricsRegistry, listener: String, _ limits: HTTPLimits) {
        for supply in SharedSupply.allCases {
            let labels = [(name: "listener", value: listener), (name: "supply", value: supply.name)]
            registry.sampled("etcd_swift_supply_used", help: Self.usedHelp, labels: labels) { [self] in Double(used(supply)) }
            registry.sampled("etcd_swift_supply_bound", help: Self.boundHelp, labels: labels) { Double(limits.guaranteed(of: supply)) }
        }
        if let budget = limits.budget {
            let labels: [(name: String, value: String)] = [("listener", listener), ("supply", "memory")]
            registry.sampled("etcd_swift_supply_used", help: Self.usedHelp, labels: labels) { Double(budget.measure()?.totalBytes ?? 0) }
            registry.sampled("etcd_swift_supply_bound", help: Self.boundHelp, labels: labels) { Double(budget.disconnectionBytes) }
        }
        for (reason, count) in turnedAway.all {
            registry.sampled(
                "etcd_swift_turned_away_total", help: "Clients that were disconnected, and requests and connections that were rejected.",
                labels: [("listener", listener), ("reason", reason)], isCounter: true
            ) { Double(count.value) }
        }
    }
}
