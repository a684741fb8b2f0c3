import EtcdBase
import EtcdWire
import Raft

/// Proposals on their way into the log, and the clients that wait until they are applied.
///
/// ```
///   add ─▶ this turn's batch ─propose─▶ Raft ─▶ committed, applied ─take─▶ answered
///                               │  ▲
///                  no leader:   ▼  │ with the next batch
///                               held, until the request times out
/// ```
struct ProposalQueue: ~Copyable {
    private var clients: WaitingClients
    /// This turn's proposals, encoded one after the other.
    private var encoded = ByteBuffer()
    /// What the last turn's took together.
    private var lastBytes = expectedBytes
    private var ranges: [ByteRange] = []
    /// The turn's batch, while Raft gets it.
    private var batch: [Bytes] = []
    /// Positions in `ranges`, ascending, of what only the present leader may propose.
    private var leadersOnly: [Int] = []
    /// Proposals that wait for a leader, in the order of their deadlines.
    private var held: [(data: Bytes, deadline: Instant)] = []
    private var heldBytes = 0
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

    mutating func takeExpired(now: Instant) -> WaitingClient? { clients.takeExpired(now: now) }

    /// No more proposals are accepted while there is no leader to take them.
    var isFull: Bool { heldBytes > Self.heldBytesMax }

    /// Whether something was added since `propose`.
    var hasUnproposed: Bool { !ranges.isEmpty }

    /// When the first client has waited too long, or a held proposal has.
    var nextDeadline: Instant? {
        guard let held = held.first?.deadline else { return clients.nextDeadline }
        return min(held, clients.nextDeadline ?? held)
    }

    // MARK: Adding

    /// Adds `InternalRaftRequest{<field>: message, header{id, user, authRevision}}`, with the message's bytes as they are.
    /// `isLeadersOnly`: dropped if this member stops leading before it is proposed.
    mutating func add(
        _ message: RawSpan, field: Int, by user: RawSpan, authRevision: UInt64, isLeadersOnly: Bool = false, for client: WaitingClient
    ) throws(CallError) {
        precondition(field != RequestField.header)
        guard !isFull else { throw .grpc(.requestTooManyRequests) }
        let start = encoded.count
        encoded.reserve(max(message.byteCount + user.byteCount + 60, ranges.isEmpty ? lastBytes : 0))
        // Fields ascend, as every other encoder writes them.
        if field > RequestField.header { appendHeader(user, authRevision) }
        encoded.append(varint: UInt64(field << 3 | 2))
        encoded.append(varint: UInt64(message.byteCount))
        encoded.append(message)
        if field < RequestField.header { appendHeader(user, authRevision) }
        let count = encoded.count - start
        guard count <= bytesMax else {
            encoded.truncate(to: start)
            throw .requestTooLarge
        }
        if isLeadersOnly { leadersOnly.append(ranges.count) }
        ranges.append(ByteRange(offset: start, count: count))
        clients.append(client)
        assert(leadersOnly.count <= ranges.count)
    }

    /// etcdserverpb.RequestHeader. Every member checks the permissions of this user when it applies the entry.
    private mutating func appendHeader(_ user: RawSpan, _ authRevision: UInt64) {
        let id = clients.nextID
        var size = 1 + varintSize(id)
        if !user.isEmpty { size += 1 + varintSize(UInt64(user.byteCount)) + user.byteCount }
        if authRevision != 0 { size += 1 + varintSize(authRevision) }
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
        hold(data, until: client.deadline)
        clients.append(client)
    }

    /// Adds a client whose proposal does not pass through this queue, such as a configuration change. Returns its id.
    mutating func expect(_ client: WaitingClient) -> UInt64 {
        defer { clients.append(client) }
        return clients.nextID
    }

    // MARK: Proposing

    /// Gives the turn's proposals to Raft as one batch, together with the held ones. What Raft refuses is held until `deadline`.
    mutating func propose(to raft: inout RaftNode, now: Instant, holdingUntil deadline: Instant) {
        guard !ranges.isEmpty || !held.isEmpty else { return }
        if !leadersOnly.isEmpty, !raft.isLeader || raft.transferee != .zero { dropLeadersOnly() }
        dropExpired(now)
        guard !ranges.isEmpty || !held.isEmpty else { return }
        batch.reserveCapacity(held.count + ranges.count)
        for proposal in held { batch.append(proposal.data) }
        if !ranges.isEmpty {
            let block = encoded.freeze()
            lastBytes = min(block.count, Self.expectedBytes)
            for range in ranges { batch.append(Bytes(block, offset: Int(range.offset), count: range.count)) }
            ranges.removeAll(keepingCapacity: true)
        }
        do throws(RaftError) {
            _ = try raft.propose(batch: batch)
            if !held.isEmpty { held.removeAll() }
            heldBytes = 0
        } catch {
            // They wait for a leader, or until this one accepts more. By then another member may lead.
            for (position, data) in batch[held.count...].enumerated() where !leadersOnly.contains(position) { hold(data, until: deadline) }
        }
        // After a time without a leader there may have been a million.
        batch.removeAll(keepingCapacity: batch.capacity <= 4096)
        if !leadersOnly.isEmpty { leadersOnly.removeAll() }
        assert(ranges.isEmpty && held.isEmpty == (heldBytes == 0))
    }

    private mutating func hold(_ data: Bytes, until deadline: Instant) {
        precondition(!data.isEmpty)
        assert(held.last.map { $0.deadline <= deadline } ?? true, "held proposals are in the order of their deadlines")
        held.append((data, deadline))
        heldBytes += data.count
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
