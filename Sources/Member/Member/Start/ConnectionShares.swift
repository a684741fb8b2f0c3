import CommandLine
import EtcdPlatform

/// How many connections each kind of a member's listeners takes. The links of other members are in none of the others' way: the cluster keeps its
/// majority however many clients come, and its clients however many strangers come to the port for peers:
/// streams between members have reserved places there (`HTTPServer.reservePlace`).
struct ConnectionShares {
    let peers: Int
    let scrapers: Int
    let clients: Int

    /// A member has some ten connections of each other one.
    private static let peersMax = 256
    private static let scrapersMax = 128

    init(_ budget: DescriptorBudget, hasScrapers: Bool) {
        var budget = budget
        peers = budget.take(part: 4, countMax: Self.peersMax)
        scrapers = hasScrapers ? budget.take(part: 8, countMax: Self.scrapersMax) : 0
        clients = budget.left
    }
}
