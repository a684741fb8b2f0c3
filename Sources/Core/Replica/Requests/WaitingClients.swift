import EtcdBase

/// A call that is answered later.
struct WaitingClient {
    /// The stream that waits. 0: the replica itself made the request, and no client waits.
    var ticket: UInt64
    /// Index into `Effects.responses`.
    var loop: UInt8
    var method: RequestMethod
    /// False once the answer was given; `WaitingClients` then drops the entry.
    fileprivate var isWaiting = true
    /// As in `Caller`.
    var connection: UInt32 = 0
    var deadline: Instant

    init(ticket: UInt64, loop: UInt8, method: RequestMethod, deadline: Instant) {
        self.ticket = ticket
        self.loop = loop
        self.method = method
        self.deadline = deadline
    }
}

/// The clients that wait for their proposals to be applied, by request id.
///
/// Request ids are consecutive (formats.md §9), so that a ring indexed by the id minus the oldest id finds a client without hashing.
/// The ring is in the order of the deadlines too.
struct WaitingClients {
    /// Id of the client at `head`. The ring holds the ids `firstID ..< firstID + count`.
    private(set) var firstID: UInt64
    private var ring: [WaitingClient] = []
    private var head = 0
    private var count = 0
    /// Clients in the ring that have no answer yet.
    private(set) var waiting = 0

    /// `next` is the id that the first client gets.
    init(next: UInt64) { firstID = next }

    var nextID: UInt64 { firstID &+ UInt64(count) }

    /// Adds a client under `nextID`.
    mutating func append(_ client: WaitingClient) {
        if count == ring.count { grow() }
        var client = client
        // A client that waited elsewhere before, for a promotion, is given up together with the one in front of it.
        if count > 0 { client.deadline = max(client.deadline, ring[(head + count - 1) & (ring.count - 1)].deadline) }
        ring[(head + count) & (ring.count - 1)] = client
        count += 1
        waiting += 1
        assert(waiting <= count && count <= ring.count)
    }

    func isWaiting(_ id: UInt64) -> Bool { slot(of: id).map { ring[$0].isWaiting } ?? false }

    subscript(id: UInt64) -> WaitingClient? { slot(of: id).flatMap { ring[$0].isWaiting ? ring[$0] : nil } }

    /// Whether no client with this id or an earlier one waits.
    func areAnswered(through id: UInt64) -> Bool { slot(of: id) == nil }

    /// Removes the client of `id`. Nil if no client waits for it, or not any more.
    mutating func take(_ id: UInt64) -> WaitingClient? {
        guard let slot = slot(of: id), ring[slot].isWaiting else { return nil }
        return take(at: slot)
    }

    /// Removes the oldest client whose deadline has passed, if there is one.
    mutating func takeExpired(now: Instant) -> WaitingClient? {
        guard count > 0, ring[head].deadline <= now else { return nil }
        return take(at: head)
    }

    /// The earliest deadline; nil when no client waits.
    var nextDeadline: Instant? { count == 0 ? nil : ring[head].deadline }

    private func slot(of id: UInt64) -> Int? {
        let position = id &- firstID
        return position < UInt64(count) ? (head + Int(position)) & (ring.count - 1) : nil
    }

    private mutating func take(at slot: Int) -> WaitingClient {
        precondition(ring[slot].isWaiting && waiting > 0)
        let client = ring[slot]
        ring[slot].isWaiting = false
        waiting -= 1
        while count > 0, !ring[head].isWaiting {
            head = (head + 1) & (ring.count - 1)
            count -= 1
            firstID &+= 1
        }
        assert(waiting <= count && (count == 0) == (waiting == 0))
        return client
    }

    private mutating func grow() {
        precondition(count == ring.count)
        let free = WaitingClient(ticket: 0, loop: 0, method: .put, deadline: .distantFuture)
        var larger = [WaitingClient](repeating: free, count: max(64, ring.count * 2))
        for position in 0..<count { larger[position] = ring[(head + position) & (ring.count - 1)] }
        ring = larger
        head = 0
    }
}
