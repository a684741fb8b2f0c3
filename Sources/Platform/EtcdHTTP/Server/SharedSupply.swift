/// What all connections behind one listener draw on together.
///
/// One rule holds for each: when little is left, the client that holds the most loses a connection, and the next one, until there is enough again. A
/// client that comes later is not refused for what others hold. `Holder` says which connection that is. `Occupant` has the rules for
/// connections themselves, and their one exception.
package enum SharedSupply: Int, CaseIterable, Sendable {
    /// Open connections. Each costs a descriptor.
    case connections
    /// Requests and calls that are open.
    case streams
    /// Answers that clients have not taken.
    case unreadBytes
    /// Parts of requests that are not complete.
    case unfinishedBytes
    /// What is remembered of open calls: long heads and messages, and the keys of watches.
    case keptBytes

    /// In metrics.
    var name: String {
        switch self {
        case .connections: "connections"
        case .streams: "requests"
        case .unreadBytes: "unread-bytes"
        case .unfinishedBytes: "unfinished-bytes"
        case .keptBytes: "kept-bytes"
        }
    }
}

/// A client that was disconnected for what it held.
package struct DisconnectedClient: Sendable {
    package enum Reason: Hashable, Sendable {
        /// It has taken nothing of its answers for too long.
        case readsNothing
        /// Little was left of a supply, and it held the most.
        case heldMost(SharedSupply)
    }

    package var address: String
    package var reason: Reason
    /// Bytes, streams, or connections of its host.
    package var held: Int
    /// Nil if the client would have been disconnected whatever others hold.
    package var limit: ReachedLimit?

    package init(address: String, reason: Reason, held: Int, limit: ReachedLimit? = nil) {
        self.limit = limit
        self.address = address
        self.reason = reason
        self.held = held
    }
}
