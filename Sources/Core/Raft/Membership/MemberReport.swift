import EtcdBase

/// What a member tells its leader about itself in each answer to a heartbeat. Raft only carries it.
///
/// It goes only to a leader that keeps fences. From other programs it is all zero.
package struct MemberReport: Sendable, Equatable {
    /// `--leader-priority`
    package var priority: UInt64 = 0
    /// `--spare-after`; zero if the member is no spare.
    package var spareAfter = Interval.zero
    /// The mean time of a sync of its log, in the last second that had any; zero if not known.
    package var syncTime = Interval.zero
    /// The disk of its log is nearly full.
    package var isDiskLow = false

    package init(priority: UInt64 = 0, spareAfter: Interval = .zero, syncTime: Interval = .zero) {
        self.priority = priority
        self.spareAfter = spareAfter
        self.syncTime = syncTime
    }
}
