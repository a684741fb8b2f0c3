import EtcdBase

/// Which member may shrink its file now. Each member derives this from the `MemberNote`s in the log, so of two that ask at once the first one wins.
/// A turn that is not renewed ends, since its member may have died. It only spares the disks: nothing breaks if two overlap.
package struct DefragmentationTurn {
    private var member = MemberID.zero
    private var until = Instant(nanoseconds: 0)

    package static let lifetime = Interval.seconds(6)

    package func holder(now: Instant) -> MemberID? { now < until ? member : nil }

    mutating func apply(_ note: MemberNote, of sender: MemberID, now: Instant) {
        switch note {
        case .wantsTurn: if holder(now: now) ?? sender == sender { (member, until) = (sender, now + Self.lifetime) }
        case .usesTurn: (member, until) = (sender, now + Self.lifetime)
        case .endsTurn: if member == sender { until = now }
        case .raisedByMember: break
        }
    }
}
