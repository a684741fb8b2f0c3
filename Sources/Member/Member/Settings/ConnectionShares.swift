import EtcdSystem

/// How many connections each kind of a member's listeners takes.
///
/// As in etcd, clients may have all descriptors that are not kept back. Peers and scrapers have a minimum within the descriptors that are kept back,
/// and take more only while clients leave them free. So the cluster keeps its majority however many clients come, and most of its clients however
/// many strangers come to the port for peers. Streams between members have reserved places there (`HTTPServer.reservePlace`).
package struct ConnectionShares {
    package struct Share {
        package let connectionsMax: Int
        package let descriptors: SharedDescriptors
    }

    package let peers: Share
    package let scrapers: Share
    package let clients: Share

    /// A member has up to eight connections of each other one.
    private static let (peersMin, peersMax): (Int, Int) = (48, 256)
    private static let (scrapersMin, scrapersMax): (Int, Int) = (8, 128)

    package init(_ budget: DescriptorBudget, hasScrapers: Bool) {
        let all: Int = budget.left + Self.peersMin + Self.scrapersMin
        func share(from minimum: Int, to maximum: Int) -> Share {
            Share(connectionsMax: maximum, descriptors: SharedDescriptors(connectionsMax: all, guaranteedConnections: minimum))
        }
        var rest: DescriptorBudget = budget
        peers = share(from: Self.peersMin, to: rest.take(part: 4, countMax: Self.peersMax))
        scrapers = share(from: Self.scrapersMin, to: hasScrapers ? rest.take(part: 8, countMax: Self.scrapersMax) : 0)
        clients = share(from: rest.left, to: budget.left)
    }
}
