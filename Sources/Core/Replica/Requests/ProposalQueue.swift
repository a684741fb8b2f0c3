import EtcdBase
import EtcdWire
import Raft
import StateMachine

/// Proposals on their way into the log, and the clients that wait until they are applied.
///
/// ```
///   add ─▶ this turn's batch ─propose─▶ Raft ─▶ in flight ─▶ committed, applied ─take─▶ answered
///                               │  ▲                │
///                  no leader:   ▼  │                │ overtaken by a fence
///                               held ◀──────────────┘
/// ```
struct ProposalQueue: ~Copyable {
    private var clients: WaitingClients
    /// This turn's proposals, encoded one after the other, each behind a frame of `ProposalsInFlight`.
    private var encoded = ByteBuffer()
    /// What the last turn's took together.
    private var lastBytes = expectedBytes
    private var ranges: [ByteRange] = []
    /// The turn's batch, while Raft gets it.
    private var batch: [Bytes] = []
    /// Positions in `ranges`, ascending, of what only the present leader may propose.
    private var leadersOnly: [Int] = []
    /// Proposals that wait for a leader, in the order of their deadlines.
    private var held: [HeldProposal] = []
    private var heldBytes = 0
    private var inFlight = ProposalsInFlight()
    /// Whether there may be a `TrackedCall` in this turn's batch or among the held proposals.
    private(set) var hasTracked = false
    /// Bytes of one encoded proposal.
    private let bytesMax: Int

    /// Of a busy turn's proposals.
    private static let expectedBytes = 1 << 16
    /// `heldBytes` above which no more proposals are accepted.
    private static let heldBytesMax = 64 << 20

    init(firstID: UInt64, bytesMax: Int) {
        clients = WaitingClients(next: firstID)
        self.bytesMax = bytesMax
    }

    // MARK: Clients

    /// The id that the next proposal gets.
    var nextID: UInt64 { clients.nextID }
    var waitingClients: Int { clients.waiting }

    /// Whether the client of this proposal still waits.
    func isWaiting(_ id: UInt64) -> Bool { clients.isWaiting(id) }

    /// The client of a proposal that was applied. Nil if none waits.
    mutating func take(_ id: UInt64) -> WaitingClient? { clients.take(id) }

    mutating func takeExpired(now: Instant) -> (id: UInt64, client: WaitingClient)? {
        let id: UInt64 = clients.firstID
        return clients.takeExpired(now: now).map { (id, $0) }
    }

    /// No more proposals are accepted while there is no leader to take them.
    var isFull: Bool { heldBytes > Self.heldBytesMax }

    var hasHeld: Bool { !held.isEmpty }

    /// Whether something was added since `propose`.
    var hasUnproposed: Bool { !ranges.isEmpty }

    /// Whether proposals that were sent to the leader are unanswered, and a fence would show whether they are lost.
    var hasForwarded: Bool { inFlight.hasForwarded }

    /// When the first client has waited too long, or a held proposal has.
    var nextDeadline: Instant? {
        guard let held = held.first?.deadline else { return clients.nextDeadline }
        return min(held, clients.nextDeadline ?? held)
    }

    // MARK: Adding

    /// Adds `InternalRaftRequest{<field>: message, header{id, user, authRevision}}`, with the message's bytes as they are.
    /// `isLeadersOnly`: dropped if this member stops leading before it is proposed.
    /// `call`: the entry begins with its id.
    mutating func add(
        _ message: RawSpan, field: Int, by user: RawSpan, authRevision: UInt64, isLeadersOnly: Bool = false, call: TrackedCall.ID? = nil,
        for client: WaitingClient
    ) throws(CallError) {
        precondition(field != RequestField.header)
        guard !isFull else { throw .grpc(.requestTooManyRequests) }
        let headerBytes = headerBytes(user, authRevision)
        let requestBytes =
            varintSize(UInt64(field << 3)) + varintSize(UInt64(message.byteCount)) + message.byteCount + varintSize(UInt64(RequestField.header << 3))
            + varintSize(UInt64(headerBytes)) + headerBytes
        guard requestBytes <= bytesMax else { throw .requestTooLarge }
        let count = requestBytes + (call == nil ? 0 : CallOutcomes.idFieldBytes)
        encoded.reserve(max(count + 32, ranges.isEmpty ? lastBytes : 0))
        ProposalsInFlight.appendFrame(id: clients.nextID, length: count, to: &encoded)
        let start = encoded.count
        if let call {
            CallOutcomes.appendIDField(call, to: &encoded)
            hasTracked = true
        }
        // Fields ascend, as every other encoder writes them.
        if field > RequestField.header { appendHeader(user, authRevision, size: headerBytes) }
        encoded.append(varint: UInt64(field << 3 | 2))
        encoded.append(varint: UInt64(message.byteCount))
        encoded.append(message)
        if field < RequestField.header { appendHeader(user, authRevision, size: headerBytes) }
        precondition(encoded.count == start + count)
        if isLeadersOnly { leadersOnly.append(ranges.count) }
        ranges.append(ByteRange(offset: start, count: count))
        clients.append(client)
        assert(leadersOnly.count <= ranges.count)
    }

    private func headerBytes(_ user: RawSpan, _ authRevision: UInt64) -> Int {
        var size = 1 + varintSize(clients.nextID)
        if !user.isEmpty { size += 1 + varintSize(UInt64(user.byteCount)) + user.byteCount }
        if authRevision != 0 { size += 1 + varintSize(authRevision) }
        return size
    }

    /// etcdserverpb.RequestHeader. Every member checks the permissions of this user when it applies the entry.
    private mutating func appendHeader(_ user: RawSpan, _ authRevision: UInt64, size: Int) {
        let id = clients.nextID
        encoded.append(varint: UInt64(RequestField.header << 3 | 2))
        encoded.append(varint: UInt64(size))
        encoded.append(1 << 3)
        encoded.append(varint: id)
        if !user.isEmpty {
            encoded.append(2 << 3 | 2)
            encoded.append(varint: UInt64(user.byteCount))
            encoded.append(user)
        }
        if authRevision != 0 {
            encoded.append(3 << 3)
            encoded.append(varint: authRevision)
        }
    }

    /// Adds an entry that is encoded already, under `nextID`.
    mutating func add(encoded data: Bytes, for client: WaitingClient) {
        hold(HeldProposal(id: clients.nextID, data: data, deadline: client.deadline))
        clients.append(client)
    }

    /// Adds a client whose proposal does not pass through this queue, such as a configuration change. Returns its id.
    mutating func expect(_ client: WaitingClient) -> UInt64 {
        defer { clients.append(client) }
        return clients.nextID
    }

    // MARK: Proposing

    /// Gives the turn's proposals to Raft as one batch, together with the held ones. What Raft refuses is held until `deadline`.
    ///
    /// `applied`: the last entry that is applied here. A follower forwards nothing before that is of the present term, since the fence with which
    /// the term begins would overtake it.
    mutating func propose(to raft: inout RaftNode, applied: LogPosition, now: Instant, holdingUntil deadline: Instant) {
        if !inFlight.isEmpty { inFlight.dropAnswered(clients) }
        guard !ranges.isEmpty || !held.isEmpty else { return }
        if !leadersOnly.isEmpty, !raft.isLeader || raft.transferee != .zero { dropLeadersOnly() }
        dropExpired(now)
        guard raft.isLeader || raft.leader != .zero && applied.term == raft.term else { return holdTurn(takeTurn(), until: deadline) }
        let block = takeTurn()
        batch.reserveCapacity(held.count + ranges.count)
        for proposal in held { batch.append(proposal.data) }
        for range in ranges { batch.append(Bytes(block, offset: Int(range.offset), count: range.count)) }
        guard !batch.isEmpty else { return }
        do throws(RaftError) {
            let isFenced = hasTracked || !raft.isLeader && raft.leaderKeepsFences
            _ = isFenced ? try raft.propose(batch: batch, after: applied.index) : try raft.propose(batch: batch)
            proposed(block, raft.leaderKeepsFences ? .init(term: raft.term, after: raft.isLeader ? nil : applied.index) : nil)
        } catch {
            // This leader's own proposals need not wait for the fence, and are not held.
            if case .fenceNotApplied = error { _ = try? raft.propose(batch: leadersOnly.map { batch[held.count + $0] }) }
            // They wait until this leader accepts more. By then another member may lead.
            holdTurn(block, until: deadline)
        }
        // After a time without a leader there may have been a million.
        batch.removeAll(keepingCapacity: batch.capacity <= 4096)
        assert(ranges.isEmpty && held.isEmpty == (heldBytes == 0))
    }

    /// The block into which `ranges` point.
    private mutating func takeTurn() -> ByteBlock {
        guard !encoded.isEmpty else { return .empty }
        let block = encoded.freeze()
        lastBytes = min(block.count, Self.expectedBytes)
        return block
    }

    /// `bound`: nil if it cannot become certain that they are lost.
    private mutating func proposed(_ block: ByteBlock, _ bound: ProposalsInFlight.Bound?) {
        if let bound {
            for proposal in held { inFlight.add(proposal, bound) }
            if let last = ranges.last { inFlight.add(framed: block, lastID: ProposalsInFlight.id(at: last, in: block), bound) }
        }
        if !held.isEmpty { held.removeAll() }
        heldBytes = 0
        hasTracked = false
        endTurn()
    }

    private mutating func holdTurn(_ block: ByteBlock, until deadline: Instant) {
        for (position, range) in ranges.enumerated() where !leadersOnly.contains(position) {
            hold(HeldProposal(id: ProposalsInFlight.id(at: range, in: block), data: Bytes(block, range), deadline: deadline))
        }
        endTurn()
    }

    private mutating func endTurn() {
        ranges.removeAll(keepingCapacity: true)
        if !leadersOnly.isEmpty { leadersOnly.removeAll() }
    }

    private mutating func hold(_ proposal: HeldProposal) {
        precondition(!proposal.data.isEmpty)
        assert(held.last.map { $0.deadline <= proposal.deadline } ?? true, "held proposals are in the order of their deadlines")
        held.append(proposal)
        heldBytes += proposal.data.count
    }

    // MARK: Lost proposals

    /// A fence was applied. The proposals that it has overtaken are held, unless their clients have left. Returns how many are, and those clients.
    mutating func holdLost(fence: LogIndex, of term: Term, hasLeft: (WaitingClient) -> Bool) -> (count: Int, left: [WaitingClient]) {
        var (count, left): (Int, [WaitingClient]) = (0, [])
        for proposal in inFlight.takeLost(fence: fence, of: term, clients) {
            if let client = clients[proposal.id], hasLeft(client) {
                left.append(client)
                _ = clients.take(proposal.id)
                continue
            }
            held.append(proposal)
            heldBytes += proposal.data.count
            if CallOutcomes.id(in: proposal.data.span) != nil { hasTracked = true }
            count += 1
        }
        if count > 0 { held = held.ordered { $0.deadline < $1.deadline } }
        return (count, left)
    }

    /// Forgets the held proposals whose clients have left, and returns those clients.
    mutating func dropHeld(hasLeft: (WaitingClient) -> Bool) -> [WaitingClient] {
        let left: [UInt64] = held.map(\.id).filter { clients[$0].map(hasLeft) == true }
        guard !left.isEmpty else { return [] }
        let ids: Set<UInt64> = Set(left)
        held.removeAll { ids.contains($0.id) }
        heldBytes = held.reduce(0) { $0 + $1.data.count }
        return left.compactMap { clients.take($0) }
    }

    /// A snapshot has taken the place of entries. It cannot be known which proposals were among them.
    mutating func forgetInFlight() { inFlight = ProposalsInFlight() }

    /// Removes the tracked calls that are not in flight, and returns their clients.
    mutating func takeTracked(holdingUntil deadline: Instant) -> [WaitingClient] {
        holdTurn(takeTurn(), until: deadline)
        hasTracked = false
        let tracked = held.filter { CallOutcomes.id(in: $0.data.span) != nil }
        held.removeAll { CallOutcomes.id(in: $0.data.span) != nil }
        heldBytes = held.reduce(0) { $0 + $1.data.count }
        return tracked.compactMap { clients.take($0.id) }
    }

    private mutating func dropLeadersOnly() {
        for position in leadersOnly.reversed() { ranges.remove(at: position) }
        leadersOnly.removeAll()
    }

    private mutating func dropExpired(_ now: Instant) {
        guard let first = held.first, first.deadline <= now else { return }
        held.removeAll { $0.deadline <= now }
        heldBytes = held.reduce(0) { $0 + $1.data.count }
    }
}
