import EtcdBase

/// The deadlines of leases pass from a former primary to the next one, so that a planned change of the leader does not lengthen a lease.
///
/// For each lease there are 16 bytes: its id, and the nanoseconds that it has left. The time on the way lengthens it, and nothing shortens it.
extension Lessor {
    package static let formerDeadlineBytes = 16

    package var hasFormerDeadlines: Bool { !formerDeadlines.isEmpty }

    package mutating func forgetFormerDeadlines() { formerDeadlines = [] }

    /// Requires that all entries of the former primary's term are applied: one of them may have ended a lease and granted another with its id.
    package func appendFormerDeadlines(now: Instant, to out: inout ByteBuffer) {
        for (slot, deadline) in formerDeadlines.enumerated() where deadline != .distantFuture {
            out.append(littleEndian: UInt64(bitPattern: leases[slot].id.rawValue))
            out.append(littleEndian: UInt64(Swift.max(0, (deadline - now).nanoseconds)))
        }
    }

    /// Brings forward the deadlines of the leases that nobody has renewed since `promote`.
    package mutating func inherit(deadlines: RawSpan, now: Instant) {
        guard isPrimary, deadlines.byteCount.isMultiple(of: 16) else { return }
        for offset in stride(from: 0, to: deadlines.byteCount, by: 16) {
            guard let slot = slots[LeaseID(Int64(bitPattern: deadlines.loadLittleEndian64(at: offset)))] else { continue }
            #if PLANTED_BUGS
                if PlantedBug.isActive(.renewalOverwritten) { leases[Int(slot)].isPresumed = true }
            #endif
            let left = Int64(clamping: deadlines.loadLittleEndian64(at: offset + 8))
            guard leases[Int(slot)].isPresumed, left < (leases[Int(slot)].deadline - now).nanoseconds else { continue }
            let deadline = now + .nanoseconds(left)
            leases[Int(slot)].deadline = deadline
            due.set(slot, rank: deadline.nanoseconds)
        }
    }
}
