/// What one host holds of a supply through one server, and the rule of whose connection is closed when the supply runs short.
package struct HostShare {
    /// Of its `ConnectionHosts.Host`.
    package var host: ObjectIdentifier
    /// By all its connections.
    package var held: Int
    /// By the one that holds the most.
    package var largest: Int

    package init(host: ObjectIdentifier, held: Int, largest: Int) {
        self.host = host
        self.held = held
        self.largest = largest
    }

    /// A connection that holds such a part of the supply alone goes before those of any host.
    private static let largePart = 8

    /// The share whose largest connection is closed. `bound` is how much there is for all.
    ///
    /// 1. The largest connection, if it alone holds a large part.
    /// 2. Otherwise the largest one of the host that holds the most: a client cannot escape by spreading its load over many connections.
    ///
    /// The first rule protects the clients behind one proxy, which hold much together, from a single one elsewhere that does.
    package static func toRelieve(_ shares: [HostShare], bound: Int) -> Int? {
        guard let largest = shares.indices.max(by: { shares[$0].largest < shares[$1].largest }), shares[largest].largest > 0 else { return nil }
        guard shares[largest].largest < bound / largePart else { return largest }
        var sums: [ObjectIdentifier: Int] = [:]
        for share in shares { sums[share.host, default: 0] += share.held }
        let most = sums.values.max()
        return shares.indices.filter { sums[shares[$0].host] == most }.max { shares[$0].largest < shares[$1].largest }
    }
}
