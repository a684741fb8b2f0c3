import EtcdBase

/// A member as the leader sees it.
package struct MemberHealth: Sendable, Equatable {
    package var member: MemberRecord
    /// Since its last answer, or since the leader was elected.
    package var silence = Interval.zero
    /// For how long it has answered and kept up with the log; nil if it does not.
    package var healthyFor: Interval?
    /// `--spare-after`; zero if it is no spare.
    package var spareAfter = Interval.zero
    /// `--leader-priority`
    package var priority: UInt64 = 0
    /// Of a sync of its log; zero if not known.
    package var syncTime = Interval.zero

    package init(_ member: MemberRecord) { self.member = member }

    var isVoter: Bool { !member.isLearner }

    func isHealthy(for time: Interval = .zero) -> Bool { healthyFor.map { $0 >= time } ?? false }
}
