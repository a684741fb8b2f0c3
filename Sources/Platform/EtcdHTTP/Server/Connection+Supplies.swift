import EtcdBase
import EtcdPlatform

/// What a connection has of that which all share.
extension Connection {
    func held(of supply: SharedSupply) -> Int {
        switch supply {
        case .connections: host.connections
        case .streams: openStreams
        case .unreadBytes: unreadBytes
        case .unfinishedBytes: unfinishedBytes
        case .keptBytes: keptBytes
        }
    }

    /// The connection with the highest is closed first. With lowered bounds a single answer is much, and so it also counts for how long a client has taken
    /// nothing.
    func blame(for supply: SharedSupply) -> Int {
        guard supply == .unreadBytes, server.limits.scarceMemory != nil, isBehind else { return held(of: supply) }
        let idle = server.loop.now - (blockedSince ?? lastWrittenAt)
        return unreadBytes * (1 + Int(min(max(0, idle.milliseconds), 1000)) / 10)
    }

    var occupant: Occupant {
        let isServed =
            switch state {
            case .sniffing, .closed: false
            case .http1(let session): session.isServed
            case .http2(let session): session.isServed
            case .webSocket: true
            }
        return Occupant(
            connections: host.connections, hasAsked: hasAsked, isServed: isServed,
            since: hasAsked ? max(lastReadAt, lastWrittenAt) : acceptedAt, isReserved: isReserved)
    }
}
