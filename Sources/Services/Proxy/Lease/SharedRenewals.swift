import EtcdBase

/// Renewals of leases that many clients ask for over one stream to a member.
///
/// Decides what is sent on that stream, and which client gets which answer. A request shares only a renewal that is sent after it has
/// come, so that a lease lasts at least as long as its client may think. Each client gets its answers in the order of its requests, as
/// from a member.
struct SharedRenewals {
    struct Delivery: Equatable {
        var stream: UInt64
        var answer: Bytes
    }

    /// One request: that number of the client's stream.
    private struct Place {
        var stream: UInt64
        var number: Int
    }

    private struct Client {
        var requests: [(since: Instant, answer: Bytes?)] = []
        /// How many of `requests` have left with their answers. They are removed later, all at once.
        var answered = 0
        /// Number of the first in `requests`.
        var firstNumber = 0
        var isHalfClosed = false

        var isIdle: Bool { answered == requests.count }

        /// Returns the request's number.
        mutating func add(_ now: Instant) -> Int {
            requests.append((now, nil))
            return firstNumber + requests.count - 1
        }

        /// The answers whose turn has come.
        mutating func takeReady() -> [Bytes] {
            var ready: [Bytes] = []
            while answered < requests.count, let answer = requests[answered].answer {
                ready.append(answer)
                requests[answered].answer = nil
                answered += 1
            }
            if answered > 32, answered * 2 > requests.count {
                requests.removeFirst(answered)
                firstNumber += answered
                answered = 0
            }
            return ready
        }
    }

    private struct Lease {
        /// Those that get the answer to the renewal on its way.
        var sharers: [Place]
        /// Those that have come meanwhile: they share the next.
        var waiting: [Place] = []
        var sentAt: Instant
    }

    private var clients: [UInt64: Client] = [:]
    private var leases: [Int64: Lease] = [:]

    var isEmpty: Bool { clients.isEmpty }
    /// A renewal is on its way, or has to be sent.
    var hasRequests: Bool { !leases.isEmpty }
    var streams: [UInt64] { clients.keys.ordered() }

    // MARK: Clients

    mutating func open(_ stream: UInt64) { clients[stream] = Client() }
    mutating func close(_ stream: UInt64) {
        clients[stream] = nil
        // Nobody waits for the renewals that are on their way.
        if clients.isEmpty { leases = [:] }
    }

    /// The client has no more requests. True: it has all answers, so that its stream ends.
    mutating func halfClose(_ stream: UInt64) -> Bool {
        clients[stream]?.isHalfClosed = true
        return clients[stream]?.isIdle ?? false
    }

    /// Whether a stream ends after the answers that it has got.
    func isFinished(_ stream: UInt64) -> Bool { clients[stream].map { $0.isHalfClosed && $0.isIdle } ?? false }

    func openRequests(_ stream: UInt64) -> Int { clients[stream].map { $0.requests.count - $0.answered } ?? 0 }

    /// Clients that have waited since before this instant.
    func waiting(sinceBefore limit: Instant) -> [UInt64] {
        clients.filter { _, client in !client.isIdle && client.requests[client.answered].since < limit }.keys.ordered()
    }

    // MARK: Renewals

    /// A client asks for a renewal. True: send it.
    mutating func request(_ lease: Int64, from stream: UInt64, now: Instant) -> Bool {
        guard let number = clients[stream]?.add(now) else { return false }
        let place = Place(stream: stream, number: number)
        guard leases[lease] != nil else {
            leases[lease] = Lease(sharers: [place], sentAt: now)
            return true
        }
        leases[lease]?.waiting.append(place)
        return false
    }

    /// A member has answered. Returns what the clients get now, and whether the lease is to be renewed again for those that have come since.
    mutating func answered(_ lease: Int64, _ answer: Bytes, now: Instant) -> (deliveries: [Delivery], again: Bool) {
        guard let renewal = leases[lease] else { return ([], false) }
        var deliveries: [Delivery] = []
        for place in renewal.sharers {
            guard let first = clients[place.stream]?.firstNumber else { continue }
            clients[place.stream]?.requests[place.number - first].answer = answer
            for ready in clients[place.stream]?.takeReady() ?? [] { deliveries.append(Delivery(stream: place.stream, answer: ready)) }
        }
        let waiting = renewal.waiting.filter { clients[$0.stream] != nil }
        leases[lease] = waiting.isEmpty ? nil : Lease(sharers: waiting, sentAt: now)
        return (deliveries, !waiting.isEmpty)
    }

    /// The stream to the member is replaced: these leases have to be renewed on the next one.
    mutating func restart(now: Instant) -> [Int64] {
        for (lease, renewal) in leases {
            let places = (renewal.sharers + renewal.waiting).filter { clients[$0.stream] != nil }
            leases[lease] = places.isEmpty ? nil : Lease(sharers: places, sentAt: now)
        }
        return leases.keys.ordered()
    }

    /// A renewal has been on its way since before this instant.
    func isOverdue(sentBefore limit: Instant) -> Bool { leases.values.contains { $0.sentAt < limit } }
}
