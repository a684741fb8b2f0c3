import EtcdBase
import Membership
import Safeguards
import StateMachine

/// What is in progress about the cluster: membership changes, promotions and the cluster's version. Each is
/// explained where it is used: `Replica+MembershipRequests`, `+Promotion`, `+Version`.
struct ClusterMonitors {
    /// Since when the other members are connected. Disconnected members have no entry.
    var connectedSince: [MemberID: Instant] = [:]
    var changes = ProposedChanges()
    /// The Unix time of instant zero in nanoseconds, as last measured.
    var unixOffset: Int64 = 0
    /// As it was when clients that wait by the v2 API were last checked.
    var isAuthKnownEnabled = false
    /// No line about what other members send is logged before this.
    var nextPeerWarning = Instant(nanoseconds: 0)

    /// Questions to other members that are not answered yet.
    var calls = PeerCalls()

    var v2 = V2Clearance()
    var promotions = PendingPromotions()
    var versions = VersionMonitor()
    var autoPromotion: AutoPromotion?
    var nextAutoPromotion = Instant(nanoseconds: 0)

    /// When a change or a promotion is to be tried again, or its client given up. An attempt that is overdue could not be made, and is
    /// repeated in every turn.
    func nextDeadline(after now: Instant) -> Instant? {
        if changes.isEmpty, promotions.underWay.isEmpty { return nil }
        var next = changes.nextDeadline(after: now)
        for promotion in promotions.underWay.values {
            for deadline in [promotion.waiter.deadline, promotion.nextAttempt ?? promotion.waiter.deadline] where deadline > now {
                next = min(next ?? deadline, deadline)
            }
        }
        return next
    }

    func unixSeconds(_ now: Instant) -> Int64 { (now.nanoseconds + unixOffset) / 1_000_000_000 }

    mutating func link(_ member: MemberID, isUp: Bool, now: Instant) {
        if !isUp {
            connectedSince[member] = nil
        } else if connectedSince[member] == nil {
            connectedSince[member] = now
        }
    }

    /// The members that have been connected for at least `time`.
    func connected(for time: Interval, now: Instant) -> Set<MemberID> {
        Set(connectedSince.filter { now - $0.value >= time }.keys)
    }
}

extension Replica {
    /// To be called once, at the start.
    mutating func beginAffairs() {
        monitors.autoPromotion = configuration.autoPromotionDelay.map { AutoPromotion(after: $0) }
        recallRevisionTimes()
        state.adoptAlarms(room: space.roomToDisarm(state))
        beginSites()
    }
}
