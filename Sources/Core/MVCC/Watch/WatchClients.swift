import EtcdBase

/// A client as far as watches are concerned: a host and the user that it has proved to be.
package struct WatchClient: Hashable, Sendable {
    package var host: String
    package var user: String

    package init(host: String = "", user: String = "") {
        self.host = host
        self.user = user
    }
}

/// What a client has open and has yet to take.
package struct WatchUse: Sendable, Equatable {
    package var streams = 0
    package var watches = 0
    /// Those that still get events of the past.
    package var slowWatches = 0
    /// Events that were handed over and not yet sent, about.
    package var pendingEvents = 0

    static func += (sum: inout WatchUse, other: WatchUse) {
        sum.streams += other.streams
        sum.watches += other.watches
        sum.slowWatches += other.slowWatches
        sum.pendingEvents += other.pendingEvents
    }
}

/// Who has watches open. A client is known as long as it has a stream.
struct WatchClients {
    private(set) var records: [(client: WatchClient, use: WatchUse)] = []
    private var free: [UInt32] = []
    private var slots: [WatchClient: UInt32] = [:]

    /// The client has one more stream. Returns its slot.
    mutating func join(_ client: WatchClient) -> UInt32 {
        let slot: UInt32
        if let known = slots[client] {
            slot = known
        } else if let unused = free.popLast() {
            slot = unused
            records[Int(slot)] = (client, WatchUse())
        } else {
            slot = UInt32(records.count)
            records.append((client, WatchUse()))
        }
        slots[client] = slot
        records[Int(slot)].use.streams += 1
        return slot
    }

    mutating func leave(_ slot: UInt32) {
        records[Int(slot)].use.streams -= 1
        guard records[Int(slot)].use.streams == 0 else { return }
        assert(records[Int(slot)].use == WatchUse(), "what a client had must have gone with its streams")
        slots[records[Int(slot)].client] = nil
        records[Int(slot)] = (WatchClient(), WatchUse())
        free.append(slot)
    }

    @inline(__always)
    mutating func update(_ slot: UInt32, _ change: (inout WatchUse) -> Void) { change(&records[Int(slot)].use) }

    /// Everybody who has a stream.
    var all: [(client: WatchClient, use: WatchUse)] { records.filter { $0.use.streams > 0 } }
}

extension WatchHub {
    package func isOpen(_ id: WatchStreamID) -> Bool { slot(id) != nil }

    /// Who has watches open, the one with the most of them first.
    package var clients: [(client: WatchClient, use: WatchUse)] { watchClients.all.ordered { $0.use.watches > $1.use.watches } }

    /// The same by host alone.
    package var hosts: [(host: String, use: WatchUse)] {
        var hosts: [String: WatchUse] = [:]
        for (client, use) in watchClients.all { hosts[client.host, default: WatchUse()] += use }
        return hosts.map { ($0.key, $0.value) }.ordered { ($0.use.watches, $1.host) > ($1.use.watches, $0.host) }
    }

    /// Events of the stream have left the hub, and its client has yet to take them.
    @inline(__always)
    mutating func noteEvents(_ count: Int, on stream: UInt32) {
        sentEvents += UInt64(count)
        pendingEvents += count
        streams[Int(stream)].pendingEvents &+= Int32(truncatingIfNeeded: count)
        watchClients.update(streams[Int(stream)].client) { $0.pendingEvents += count }
    }

    /// `left` of `before` bytes are still on their way. Only bytes are reported: the events are taken to be spread evenly over them.
    mutating func noteTaken(_ stream: UInt32, left: Int, of before: Int) {
        let pending = Int(streams[Int(stream)].pendingEvents)
        guard pending > 0 else { return }
        let rest = left == 0 || before == 0 ? 0 : pending * left / before
        streams[Int(stream)].pendingEvents = Int32(rest)
        pendingEvents -= pending - rest
        watchClients.update(streams[Int(stream)].client) { $0.pendingEvents -= pending - rest }
    }
}
