import Testing

/// A starting state, and the events that may happen from there at any moment and in any order.
struct PodScenario: Sendable, CustomTestStringConvertible {
    enum Backups {
        case off
        case on
        case autoRestore
    }

    var name = ""
    var replicas = 3
    /// False: the search begins with the first install. True: it begins with a healthy cluster, followed by the opening.
    var isInstalled = true
    var backups = Backups.off
    /// Of the voters with the newest log, the first in this order leads.
    var leaderOrder = [0, 1, 2]
    /// Groups of simultaneous events. The pods come to rest before each group, and the search begins immediately after the last group.
    var opening: [[PodEvent]] = []
    var events: [PodEvent] = []
    var eventsMax = 0

    var testDescription: String { name }
}
