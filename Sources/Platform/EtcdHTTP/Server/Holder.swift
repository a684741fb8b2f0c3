import EtcdBase

/// What one connection holds of a supply, and the rule of which connections are closed when the supply runs short.
package struct Holder {
    /// Of its `ConnectionHosts.Host`.
    package var host: ObjectIdentifier
    package var held: Int
    package var isStalled: Bool

    package init(host: ObjectIdentifier, held: Int, isStalled: Bool = false) {
        self.host = host
        self.held = held
        self.isStalled = isStalled
    }

    /// A connection that holds such a part of the supply alone goes before those of any host.
    private static let largePart: Int = 8

    /// `bound` is how much there is for all.
    package func isLarge(bound: Int) -> Bool { held >= bound / Self.largePart }

    /// The positions of all connections that hold something, in the order in which they are closed.
    ///
    /// 1. The stalled connections of `stalled(among:)`.
    /// 2. The connections that alone hold a large part, the largest first.
    /// 3. Then always the largest connection of the host that holds the most: a client cannot escape by spreading its load over many connections.
    ///
    /// The second rule protects the clients behind one proxy, which hold much together, from a single one elsewhere that does.
    package static func closingOrder(of holders: [Holder], bound: Int) -> [Int] {
        let stalled: Set<Int> = Set(stalled(among: holders))
        var totals: [ObjectIdentifier: Int] = totalsByHost(holders)
        var ranks: [(group: Int, weight: Int, position: Int)] = []
        let largestFirst: [Int] = holders.indices.filter { holders[$0].held > 0 }.ordered { holders[$0].held > holders[$1].held }
        for position in largestFirst {
            let holder: Holder = holders[position]
            let isLarge: Bool = holder.isLarge(bound: bound)
            let group: Int = (stalled.contains(position) ? 2 : 0) + (isLarge ? 1 : 0)
            ranks.append((group, isLarge ? holder.held : totals[holder.host, default: 0], position))
            totals[holder.host, default: 0] -= holder.held
        }
        return ranks.ordered { ($0.group, $0.weight) > ($1.group, $1.weight) }.map(\.position)
    }

    /// The stalled connections of the hosts that hold at least the average. A paused client does not pay for the load of another host.
    package static func stalled(among holders: [Holder]) -> [Int] {
        let totals: [ObjectIdentifier: Int] = totalsByHost(holders)
        let average: Int = totals.values.reduce(0, +) / max(1, totals.count)
        return holders.indices.filter { holders[$0].isStalled && totals[holders[$0].host, default: 0] >= average }
    }

    private static func totalsByHost(_ holders: [Holder]) -> [ObjectIdentifier: Int] {
        var totals: [ObjectIdentifier: Int] = [:]
        for holder in holders where holder.held > 0 { totals[holder.host, default: 0] += holder.held }
        return totals
    }
}
