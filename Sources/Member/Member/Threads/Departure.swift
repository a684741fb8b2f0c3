import EtcdBase

/// Decides when a member that was asked to stop may exit.
///
/// A leader waits for its successor and then a moment longer, to forward proposals that other members sent before they knew the new
/// leader. Their clients would otherwise wait until they time out. Owned by the replica's thread.
struct Departure {
    /// The longest wait for a successor.
    let electionTimeout: Interval
    /// Within this time every member learns of the new leader, at the latest from its next heartbeat.
    let heartbeat: Interval
    /// Nil: this member did not lead when it was asked to stop.
    private var successorAwaitedUntil: Instant?
    private var passesOnUntil: Instant?

    init(electionTimeout: Interval, heartbeat: Interval) {
        self.electionTimeout = electionTimeout
        self.heartbeat = heartbeat
    }

    mutating func handsOver(now: Instant) { successorAwaitedUntil = now + electionTimeout }

    /// To be asked whenever the leader has changed. Nil: there is nothing to wait for.
    /// `owesLeases`: the successor has yet to fetch the deadlines of the leases.
    mutating func end(isLeader: Bool, hasLeader: Bool, owesLeases: Bool = false, now: Instant) -> Instant? {
        guard let successorAwaitedUntil else { return nil }
        guard !isLeader, hasLeader else { return successorAwaitedUntil }
        guard !owesLeases else {
            passesOnUntil = nil
            return successorAwaitedUntil + electionTimeout
        }
        let end = passesOnUntil ?? now + heartbeat.scaled(by: 2)
        passesOnUntil = end
        return end
    }
}
