import EtcdBase

/// Decides to which voter a healthy leader hands over: for its priority (`--leader-priority`), or for its disk (`--slow-leader-handover`).
package enum LeaderChoice {
    /// Both times must be known. The difference keeps the noise of fast disks from moving the leader.
    static func isMuchSlower(_ one: MemberHealth, than other: MemberHealth) -> Bool {
        other.syncTime > .zero && one.syncTime >= other.syncTime.scaled(by: 4) && one.syncTime - other.syncTime >= .milliseconds(10)
    }

    /// The best of the voters whose disks are much faster than the leader's, if they are a quorum. Otherwise commits would wait for a slow disk under
    /// any leader.
    package static func forDisk(_ leader: MemberHealth, others: [MemberHealth]) -> MemberID? {
        let voters = others.filter(\.isVoter)
        let faster = voters.filter { $0.isHealthy() && isMuchSlower(leader, than: $0) }
        guard faster.count * 2 > voters.count + 1 else { return nil }
        return faster.filter { !$0.member.neverLeads }.max { ($0.priority, $1.syncTime) < ($1.priority, $0.syncTime) }?.member.id
    }

    /// `steadyTime`: for so long the successor must have been healthy.
    package static func forPriority(_ leader: MemberHealth, others: [MemberHealth], steadyTime: Interval) -> MemberID? {
        let able = others.filter { $0.isVoter && $0.priority > leader.priority && $0.isHealthy(for: steadyTime) && !isMuchSlower($0, than: leader) }
        return able.filter { !$0.member.neverLeads }.max { $0.priority < $1.priority }?.member.id
    }
}
