import EtcdBase

/// A connection that has one of a limited number of places, and the rule of who gives up a place when somebody comes and there is none.
package struct Occupant {
    /// Of its host, this one included.
    package var connections: Int
    /// It has made a whole request.
    package var hasAsked: Bool
    /// A request of it is being answered.
    package var isServed: Bool
    /// When the last byte passed; before its first request, when it was accepted.
    package var since: Instant
    /// Nobody else gets its place.
    package var isReserved: Bool

    package init(connections: Int, hasAsked: Bool, isServed: Bool, since: Instant, isReserved: Bool = false) {
        self.connections = connections
        self.hasAsked = hasAsked
        self.isServed = isServed
        self.since = since
        self.isReserved = isReserved
    }

    /// The positions of at most `countMax` that leave for a newcomer, with which its host has `connections`. None: the newcomer is turned away.
    ///
    /// 1. Those that have had `patience` for a first request and sent none.
    /// 2. Of the host that has the most: newcomers, if they are more than a quarter of its connections. Fewer are left alone, because they are
    ///    about to ask.
    /// 3. Otherwise the idle ones of that host.
    /// 4. If all of them are being served, a single one, and only for a host that has fewer even with the newcomer. Otherwise clients that
    ///    connect again would cut each other off without end.
    ///
    /// Whoever has been quiet for the longest time is first in each case.
    package static func leaving(_ occupants: [Occupant], forOneOf connections: Int, countMax: Int, patience: Interval, now: Instant) -> [Int] {
        let others = occupants.indices.filter { !occupants[$0].isReserved }
        let silent = others.filter { !occupants[$0].hasAsked && now - occupants[$0].since >= patience }
        guard silent.isEmpty else { return first(countMax, of: silent, occupants) }
        var most = 0
        for position in others { most = max(most, occupants[position].connections) }
        let ofHost = others.filter { occupants[$0].connections == most }
        let newcomers = ofHost.filter { !occupants[$0].hasAsked }
        guard newcomers.count * 4 <= ofHost.count else { return first(countMax, of: newcomers, occupants) }
        let idle = ofHost.filter { occupants[$0].hasAsked && !occupants[$0].isServed }
        guard idle.isEmpty else { return first(countMax, of: idle, occupants) }
        return connections < most ? first(1, of: ofHost.filter { occupants[$0].hasAsked }, occupants) : []
    }

    private static func first(_ count: Int, of positions: [Int], _ occupants: [Occupant]) -> [Int] {
        let sorted = positions.sorted { left, right in
            let (left, right) = (occupants[left], occupants[right])
            return left.isServed == right.isServed ? left.since < right.since : right.isServed
        }
        return Array(sorted.prefix(count))
    }
}
