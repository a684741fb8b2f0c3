import EtcdBase

/// The leases of a member: ids, deadlines and attached keys.
///
/// Decides what a grant, a renewal and a revocation do, and which leases have expired. Its owner, the replica, makes the proposals,
/// writes the rows (`LeaseRow`) and deletes the keys. The time is a parameter. Owned by the replica's thread. Rules and numbers are
/// those of etcd's lessor (limits.tsv, "lease").
///
/// Every member has all leases, but only the leader (`isPrimary`) has their deadlines and lets them expire. After a restart or an
/// election the whole TTL starts again, or what a checkpoint has left of it. So neither of them shortens a lease. After a planned change of the
/// leader, the new one takes over the deadlines of the former (`Lessor+Handover.swift`).
package struct Lessor: ~Copyable {
    /// Seconds. A grant with a lower TTL gets this one.
    package let minimumTTL: Int64
    package private(set) var isPrimary = false

    var leases: [Lease] = []
    /// Unused slots in `leases`.
    private var freeSlots: [UInt32] = []
    var slots = LeaseSlots()
    /// On the primary: leases by the time when `expired` has to name them next.
    var due = SlotHeap()
    private var keys = AttachedKeys()
    /// On the primary: leases by the time of their next checkpoint. Only leases that outlive a checkpoint interval have one.
    private var checkpoints = SlotHeap()
    /// By slot: the deadlines when this member stopped being the primary. `distantFuture` where that lease has ended since.
    var formerDeadlines: [Instant] = []
    /// Nil: there are no checkpoints (the default).
    private let checkpointInterval: Interval?

    package static let maximumTTL: Int64 = 9_000_000_000
    /// Leases that may be revoked in one round, and the time between two rounds.
    package static let expiriesPerRound = 500
    package static let expiryRound = Interval.milliseconds(500)
    /// Checkpoints in one log entry.
    package static let checkpointsPerEntry = 1000
    /// After this time a proposal that has not been applied is made again.
    private static let retryInterval = Interval.seconds(3)
    /// A new leader with so many leases or more spreads their deadlines, so that only so many expire in a second.
    private static let spreadThreshold = 1000
    private static let spreadPerSecond = 750

    /// No lease has more `endingBytes` than this one once had.
    private var largest: (slot: Int, endingBytes: Int) = (0, 0)

    struct Lease {
        /// 0: the slot is free.
        var id: LeaseID
        var ttl: Int64
        var remainingTTL: Int64
        /// `distantFuture` if this member is not the primary.
        var deadline: Instant
        /// The first of the attached keys in `keys`.
        var head: UInt32 = AttachedKeys.none
        /// The memory that deleting them takes.
        var endingBytes: Int = 0

        /// Has a meaning on the primary only.
        var successor: Successor
        /// On the primary: the deadline is the one that `promote` has set. No renewal has come since.
        var isPresumed = false

        init(_ row: LeaseRow) {
            (id, ttl, remainingTTL, deadline) = (row.id, row.ttl, row.remainingTTL, .distantFuture)
            successor = Successor(after: row.remainingTTL)
        }

        /// Seconds that the lease lives under a new primary.
        var term: Int64 { remainingTTL > 0 ? remainingTTL : ttl }
    }

    /// What the next primary will do with a lease, as far as proposals of this one decide it. A renewal may be answered only in
    /// the first state: the client relies on the whole TTL, whichever member leads.
    enum Successor: UInt8 {
        case startsWholeTTL
        /// A checkpoint with a remaining TTL is recorded, or was proposed and may still be.
        case continuesCheckpoint
        /// After that checkpoint, one that clears it was proposed. It is not applied yet.
        case awaitsClearing

        init(after remainingTTL: Int64) { self = remainingTTL > 0 ? .continuesCheckpoint : .startsWholeTTL }
    }

    package init(minimumTTL: Int64, checkpointInterval: Interval? = nil) {
        precondition(minimumTTL >= 1)
        self.minimumTTL = minimumTTL
        self.checkpointInterval = checkpointInterval
    }

    package var count: Int { slots.count }
    package func contains(_ id: LeaseID) -> Bool { slots[id] != nil }

    // MARK: - Applying the log

    /// Returns the lease's row, which holds the TTL that was granted.
    package mutating func grant(_ id: LeaseID, ttl: Int64, now: Instant) throws(LeaseError) -> LeaseRow {
        guard id != .zero else { throw .notFound }
        guard ttl <= Self.maximumTTL else { throw .ttlTooLarge }
        guard slots[id] == nil else { throw .alreadyExists }
        let row = LeaseRow(id: id, ttl: Swift.max(ttl, minimumTTL))
        let slot = add(row)
        if isPrimary { refresh(slot, now: now, extension: .zero) }
        return row
    }

    /// Adds a lease from the database, before its keys are attached.
    package mutating func recover(_ row: LeaseRow, now: Instant) {
        guard row.id != .zero, slots[row.id] == nil else { return }
        var row = row
        row.ttl = Swift.min(Swift.max(row.ttl, minimumTTL), Self.maximumTTL)
        row.remainingTTL = Swift.min(Swift.max(row.remainingTTL, 0), row.ttl)
        let slot = add(row)
        if isPrimary { refresh(slot, now: now, extension: .zero) }
    }

    /// Ends the lease. Returns its attached keys, sorted, which the caller has to delete in one transaction.
    package mutating func revoke(_ id: LeaseID) throws(LeaseError) -> [Bytes] {
        guard let slot = slots.remove(id) else { throw .notFound }
        let attached = keys.sortedKeys(head: leases[Int(slot)].head)
        keys.removeAll(head: &leases[Int(slot)].head)
        due.remove(slot)
        checkpoints.remove(slot)
        leases[Int(slot)] = Lease(LeaseRow(id: .zero, ttl: 0))
        if slot < formerDeadlines.count { formerDeadlines[Int(slot)] = .distantFuture }
        freeSlots.append(slot)
        return attached
    }

    /// Attaches the key to the lease. Has no effect if it is attached already.
    package mutating func attach(_ key: RawSpan, to id: LeaseID) throws(LeaseError) {
        guard let slot = slots[id] else { throw .notFound }
        guard keys.insert(key, slot: slot, head: &leases[Int(slot)].head) else { return }
        leases[Int(slot)].endingBytes += Self.endingBytes(of: key)
        if leases[Int(slot)].endingBytes >= largest.endingBytes { largest = (Int(slot), leases[Int(slot)].endingBytes) }
    }

    /// Has no effect if the lease does not exist (it may just have been revoked) or the key is not attached.
    package mutating func detach(_ key: RawSpan, from id: LeaseID) {
        guard let slot = slots[id] else { return }
        if keys.remove(key, slot: slot, head: &leases[Int(slot)].head) { leases[Int(slot)].endingBytes -= Self.endingBytes(of: key) }
    }

    /// A lease's keys are listed, and then deleted in one revision, as by a range deletion (`Store+DeletionCost`).
    private static func endingBytes(of key: RawSpan) -> Int { 200 + 4 * key.byteCount }

    /// The memory that the end of this lease takes. Zero if it does not exist.
    package func endingBytes(of id: LeaseID) -> Int { slots[id].map { leases[Int($0)].endingBytes } ?? 0 }

    /// The most memory that the end of one lease takes, or a little more. Looks at all leases only after a large one has shrunk by an eighth.
    package mutating func endingBytesMax() -> Int {
        guard largest.endingBytes > 256 << 10, leases[largest.slot].endingBytes < largest.endingBytes / 8 * 7 else { return largest.endingBytes }
        largest.endingBytes = 0
        for slot in leases.indices where leases[slot].endingBytes > largest.endingBytes { largest = (slot, leases[slot].endingBytes) }
        return largest.endingBytes
    }

    /// Applies a checkpoint: the remaining TTL that the next leader starts with, or 0 for the whole TTL. Returns the row to write, or
    /// nil if the lease does not exist.
    package mutating func checkpoint(_ id: LeaseID, remainingTTL: Int64, now: Instant) -> LeaseRow? {
        guard let slot = slots[id] else { return nil }
        leases[Int(slot)].remainingTTL = Swift.min(Swift.max(remainingTTL, 0), leases[Int(slot)].ttl)
        if isPrimary {
            switch leases[Int(slot)].successor {
            case .startsWholeTTL where remainingTTL > 0: leases[Int(slot)].successor = .continuesCheckpoint
            // No checkpoint with a remaining TTL is proposed in this state, so none can follow in the log.
            case .awaitsClearing where remainingTTL <= 0: leases[Int(slot)].successor = .startsWholeTTL
            case .startsWholeTTL, .continuesCheckpoint, .awaitsClearing: break
            }
            scheduleCheckpoint(slot, now: now)
        }
        return row(slot)
    }

    // MARK: - The primary's part

    package enum Renewal: Equatable {
        /// The answer's TTL.
        case renewed(ttl: Int64)
        /// The next primary would continue a checkpoint, which is shorter than the TTL that the client would rely on. Nothing has
        /// changed: renew again when a checkpoint of 0 has been applied. `mustPropose`: propose that checkpoint now.
        case awaitsClearing(mustPropose: Bool)
        /// There is no such lease. The answer is TTL 0.
        case unknown
        /// The lease has expired, and its revocation is proposed. The answer is TTL 0 as soon as that is applied.
        case expired
        /// Only the leader can renew a lease.
        case notPrimary
    }

    package mutating func renew(_ id: LeaseID, now: Instant) -> Renewal {
        guard isPrimary else { return .notPrimary }
        guard let slot = slots[id] else { return .unknown }
        guard leases[Int(slot)].deadline > now else { return .expired }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.renewalForgotten) { return .renewed(ttl: leases[Int(slot)].ttl) }
        #endif
        switch leases[Int(slot)].successor {
        case .startsWholeTTL:
            assert(leases[Int(slot)].remainingTTL == 0)
            refresh(slot, now: now, extension: .zero)
            return .renewed(ttl: leases[Int(slot)].ttl)
        case .continuesCheckpoint:
            leases[Int(slot)].successor = .awaitsClearing
            scheduleCheckpoint(slot, now: now)
            return .awaitsClearing(mustPropose: true)
        case .awaitsClearing: return .awaitsClearing(mustPropose: false)
        }
    }

    /// A renewal has come that cannot be answered yet. The lease must not end while it waits.
    package mutating func keep(_ id: LeaseID, now: Instant) {
        guard isPrimary, let slot = slots[id], leases[Int(slot)].deadline > now else { return }
        let deadline = Swift.max(leases[Int(slot)].deadline, now + .seconds(leases[Int(slot)].ttl))
        leases[Int(slot)].deadline = deadline
        leases[Int(slot)].isPresumed = false
        due.set(slot, rank: deadline.nanoseconds)
    }

    /// No renewal could come for so long, and that time does not count. O(n).
    package mutating func postponeDeadlines(by time: Interval) {
        guard isPrimary else { return }
        for slot in leases.indices where leases[slot].id != .zero { leases[slot].deadline = leases[slot].deadline + time }
        due.shift(by: time.nanoseconds)
    }

    package struct Status: Equatable {
        package var grantedTTL: Int64
        /// Seconds left, rounded down; 0 if the lease has expired.
        package var ttl: Int64
    }

    /// Throws `.notFound`, for which the client gets TTL −1 and no error, or `.notPrimary`.
    package func timeToLive(_ id: LeaseID, now: Instant) throws(LeaseError) -> Status {
        guard isPrimary else { throw .notPrimary }
        guard let slot = slots[id] else { throw .notFound }
        let lease = leases[Int(slot)]
        let left = Swift.max(0, (lease.deadline - now).nanoseconds / 1_000_000_000)
        return Status(grantedTTL: lease.ttl, ttl: left)
    }

    /// The attached keys in no order, until `body` returns false. A lease that does not exist has none.
    package func forEachKey(of id: LeaseID, _ body: (RawSpan) -> Bool) {
        guard let slot = slots[id] else { return }
        keys.forEach(head: leases[Int(slot)].head, body)
    }

    /// All ids, ascending by deadline.
    package func list() -> [LeaseID] {
        // Slots are a tenth of the size of their leases.
        var order: [UInt32] = []
        order.reserveCapacity(leases.count - freeSlots.count)
        for slot in leases.indices where leases[slot].id != .zero { order.append(UInt32(slot)) }
        order.sort { (leases[Int($0)].deadline, leases[Int($0)].id) < (leases[Int($1)].deadline, leases[Int($1)].id) }
        return order.map { leases[Int($0)].id }
    }

    /// The leases that have expired, at most `limit`. The caller proposes to revoke them, once in each round (`expiryRound`). A lease that
    /// still exists after three seconds is returned again.
    package mutating func expired(now: Instant, limit: Int = Lessor.expiriesPerRound) -> [LeaseID] {
        var ids: [LeaseID] = []
        while ids.count < limit, let (time, slot) = due.first, time <= now.nanoseconds {
            assert(leases[Int(slot)].deadline <= now)
            ids.append(leases[Int(slot)].id)
            due.set(slot, rank: (now + Self.retryInterval).nanoseconds)
        }
        return ids
    }

    /// When `expired` or `dueCheckpoints` will next return a lease.
    package var nextDeadline: Instant? {
        guard let lease = due.first?.rank else { return checkpoints.first.map { Instant(nanoseconds: $0.rank) } }
        return Instant(nanoseconds: Swift.min(lease, checkpoints.first?.rank ?? lease))
    }

    /// The checkpoints to propose now: leases and their remaining TTL. A TTL of 0 repeats a proposal that a renewal waits for, since
    /// proposals may be lost.
    package mutating func dueCheckpoints(now: Instant, limit: Int = Lessor.checkpointsPerEntry) -> [(id: LeaseID, remainingTTL: Int64)] {
        var records: [(id: LeaseID, remainingTTL: Int64)] = []
        while records.count < limit, let (time, slot) = checkpoints.first, time <= now.nanoseconds {
            let lease = leases[Int(slot)]
            scheduleCheckpoint(slot, now: now)
            if lease.successor == .awaitsClearing {
                records.append((lease.id, 0))
                continue
            }
            let left = (lease.deadline - now).nanoseconds
            let seconds = (left + 999_999_999) / 1_000_000_000
            guard left > 0, seconds < lease.ttl else { continue }
            leases[Int(slot)].successor = .continuesCheckpoint
            records.append((lease.id, seconds))
        }
        return records
    }

    /// This member now leads and has applied everything that its predecessors committed: every TTL starts again, `extension` longer
    /// because a predecessor may go on answering renewals for that long. `spreads`: of a thousand leases or more, no more than about 750 then
    /// run out in any one second, which lengthens them.
    package mutating func promote(extension: Interval, spreads: Bool = true, now: Instant) {
        isPrimary = true
        formerDeadlines = []
        for slot in leases.indices where leases[slot].id != .zero {
            leases[slot].successor = Successor(after: leases[slot].remainingTTL)
            refresh(UInt32(slot), now: now, extension: `extension`)
            leases[slot].isPresumed = true
        }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.leaseEndsEarly) { for slot in leases.indices where leases[slot].id != .zero { endSoon(UInt32(slot), now: now) } }
        #endif
        guard spreads, count >= Self.spreadThreshold else { return }
        spread()
    }

    /// This member no longer leads: no lease expires here.
    package mutating func demote() {
        isPrimary = false
        formerDeadlines = leases.map(\.deadline)
        due.removeAll()
        checkpoints.removeAll()
        for slot in leases.indices { leases[slot].deadline = .distantFuture }
    }

    /// Delays deadlines so that they are at least 1/750 s apart, and keeps their order.
    private mutating func spread() {
        let spacing = Interval(nanoseconds: 1_000_000_000 / Int64(Self.spreadPerSecond) + 1)
        // Leases with the same TTL have the same deadline, and stay in the order of their slots: so there is little to sort.
        var order: [(deadline: Int64, slot: Int)] = []
        order.reserveCapacity(count)
        for slot in leases.indices where leases[slot].id != .zero { order.append((leases[slot].deadline.nanoseconds, slot)) }
        order.sort { $0.deadline < $1.deadline }
        // A heap that is filled in ascending order moves nothing.
        due.removeAll()
        var earliest = Instant(nanoseconds: .min)
        for (_, slot) in order {
            let deadline = Swift.max(leases[slot].deadline, earliest)
            earliest = deadline + spacing
            leases[slot].deadline = deadline
            due.set(UInt32(slot), rank: deadline.nanoseconds)
        }
    }

    // MARK: - Slots and deadlines

    private mutating func add(_ row: LeaseRow) -> UInt32 {
        let lease = Lease(row)
        let slot: UInt32
        if let free = freeSlots.popLast() {
            slot = free
            leases[Int(slot)] = lease
        } else {
            slot = UInt32(leases.count)
            leases.append(lease)
        }
        slots.insert(slot, for: row.id)
        return slot
    }

    private mutating func refresh(_ slot: UInt32, now: Instant, extension: Interval) {
        let deadline = now + `extension` + .seconds(leases[Int(slot)].term)
        leases[Int(slot)].deadline = deadline
        leases[Int(slot)].isPresumed = false
        due.set(slot, rank: deadline.nanoseconds)
        scheduleCheckpoint(slot, now: now)
    }

    #if PLANTED_BUGS
        private mutating func endSoon(_ slot: UInt32, now: Instant) {
            leases[Int(slot)].deadline = now
            due.set(slot, rank: now.nanoseconds)
        }
    #endif

    private mutating func scheduleCheckpoint(_ slot: UInt32, now: Instant) {
        if leases[Int(slot)].successor == .awaitsClearing {
            checkpoints.set(slot, rank: (now + Self.retryInterval).nanoseconds)
        } else if let interval = checkpointInterval, leases[Int(slot)].deadline - now > interval {
            checkpoints.set(slot, rank: (now + interval).nanoseconds)
        } else {
            checkpoints.remove(slot)
        }
    }

    private func row(_ slot: UInt32) -> LeaseRow {
        let lease = leases[Int(slot)]
        return LeaseRow(id: lease.id, ttl: lease.ttl, remainingTTL: lease.remainingTTL)
    }
}
