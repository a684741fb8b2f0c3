import EtcdBase

/// The read requests that wait for proof that the leader still leads (Raft thesis §6.4). On the leader all requests of one turn
/// share a round: a heartbeat with the round's context, which a majority confirms. On a follower all requests of one turn share
/// one forwarded request. A later round confirms all earlier ones.
///
/// Every context on the wire contains a random number drawn when the process starts, and a leader's also the term. An answer to
/// an earlier process or term is therefore never mistaken for an answer to a current request (etcd #20418).
struct ReadBarriers: Sendable {
    enum Request: Sendable, Equatable {
        case local(UInt64)
        /// From a follower, with the context that the answer must contain.
        case remote(MemberID, Bytes)
    }

    struct Round: Sendable {
        var number: UInt64
        var index: LogIndex
        var requests: [Request]
    }

    private struct Forward: Sendable {
        var number: UInt64
        var requests: [Request]
    }

    /// Not yet part of a round and not yet forwarded.
    private(set) var waiting: [Request] = []
    /// On a leader; ascending by number.
    private(set) var rounds: [Round] = []
    /// On a follower: sent to the leader and not yet answered.
    private var forwarded: [Forward] = []
    /// Never decreases within a process.
    private(set) var lastRound: UInt64 = 0
    /// On a leader: the next round goes to all members, and not only to the majority that confirmed the last one first.
    var asksAll = true
    private var lastForward: UInt64 = 0
    private var pending = 0
    private let nonce: UInt64

    init(nonce: UInt64) { self.nonce = nonce }

    var hasForwarded: Bool { !forwarded.isEmpty }
    var pendingCount: Int { pending }

    mutating func add(_ request: Request) {
        waiting.append(request)
        pending += 1
    }

    // MARK: Leader

    mutating func beginRound(index: LogIndex) -> UInt64 {
        precondition(!waiting.isEmpty)
        lastRound += 1
        rounds.append(Round(number: lastRound, index: index, requests: waiting))
        waiting = []
        return lastRound
    }

    /// Passes all waiting requests to `body`. For a leader that is the only voter and needs no confirmation.
    mutating func takeWaiting(_ body: (Request) -> Void) {
        pending -= waiting.count
        for request in waiting { body(request) }
        waiting.removeAll(keepingCapacity: true)
    }

    mutating func takeRounds(through number: UInt64) -> [Round] {
        let done = rounds.prefix { $0.number <= number }
        guard !done.isEmpty else { return [] }
        let result = Array(done)
        rounds.removeFirst(result.count)
        for round in result { pending -= round.requests.count }
        return result
    }

    func roundContext(term: Term) -> Bytes? {
        rounds.isEmpty ? nil : context(nonce, term.rawValue, lastRound)
    }

    /// The round that an echoed context confirms; nil if the context belongs to another process or term.
    func round(ofContext context: Bytes, term: Term) -> UInt64? {
        guard context.count == 24, context.span.loadBigEndian64(at: 0) == nonce else { return nil }
        guard context.span.loadBigEndian64(at: 8) == term.rawValue else { return nil }
        let number = context.span.loadBigEndian64(at: 16)
        return number <= lastRound ? number : nil
    }

    // MARK: Follower

    /// Counts all waiting requests as forwarded and returns the context of the request to send.
    mutating func forward(from id: MemberID) -> Bytes {
        precondition(!waiting.isEmpty)
        lastForward += 1
        forwarded.append(Forward(number: lastForward, requests: waiting))
        waiting = []
        return context(id.rawValue, nonce, lastForward)
    }

    /// The context of a request that adds no reads. Its answer shows that the leader is reachable, and serves the reads that were forwarded earlier.
    mutating func probe(from id: MemberID) -> Bytes {
        lastForward += 1
        return context(id.rawValue, nonce, lastForward)
    }

    /// The reads that the leader's answer with `context` may serve: all that were forwarded with that request or with an earlier one.
    /// A read that began after the request was sent must wait for a later answer, because the index may lack a write that it has to see.
    mutating func takeForwarded(context: Bytes, id: MemberID) -> [Request] {
        guard context.count == 24, context.span.loadBigEndian64(at: 0) == id.rawValue else { return [] }
        guard context.span.loadBigEndian64(at: 8) == nonce else { return [] }
        let number = context.span.loadBigEndian64(at: 16)
        guard number <= lastForward else { return [] }
        let count: Int = forwarded.firstIndex { $0.number > number } ?? forwarded.count
        guard count > 0 else { return [] }
        var requests: [Request] = forwarded[0].requests
        for position in 1..<count { requests += forwarded[position].requests }
        forwarded.removeFirst(count)
        pending -= requests.count
        return requests
    }

    // MARK: Both

    /// To be called when pending rounds and forwarded requests will not be answered (a new leader or term).
    /// This member's own requests wait again; other members repeat theirs.
    mutating func startOver() {
        var kept: [Request] = []
        func keep(_ requests: [Request]) {
            for request in requests {
                switch request {
                case .local: kept.append(request)
                case .remote: break
                }
            }
        }
        for round in rounds { keep(round.requests) }
        for forward in forwarded { keep(forward.requests) }
        keep(waiting)
        rounds.removeAll()
        asksAll = true
        forwarded.removeAll()
        waiting = kept
        pending = kept.count
    }

    private func context(_ a: UInt64, _ b: UInt64, _ c: UInt64) -> Bytes {
        var buffer = ByteBuffer(capacity: 24)
        buffer.append(bigEndian: a)
        buffer.append(bigEndian: b)
        buffer.append(bigEndian: c)
        return Bytes(buffer.freeze())
    }
}
