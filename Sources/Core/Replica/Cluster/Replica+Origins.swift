import Cluster
import EtcdBase
import Raft
import MVCC

/// The members that began with other data than this one. The transport keeps their messages out.
struct OriginMonitor {
    var known: Origins
    fileprivate(set) var strangers: [(member: ClusterMember, origin: Origin)] = []
    /// A voter differs, and no majority is known to agree with this member. What it has may not be the cluster's data.
    fileprivate(set) var isOutvoted = false
    /// The version of the membership that those two are from; nil if they are outdated.
    var membershipVersion: UInt64?
    fileprivate var nextWarning = Instant(nanoseconds: .min)

    init(own: Origin?) { known = Origins(own: own) }
}

extension Replica {
    /// Part of every turn.
    mutating func compareOrigins(into effects: inout Effects) {
        if origins.membershipVersion != state.membershipVersion {
            origins.membershipVersion = state.membershipVersion
            let strangers = origins.known.strangers(in: state.membership)
            if strangers.count > origins.strangers.count { origins.nextWarning = now }
            origins.strangers = strangers
            // A Go member tells no origin, and follows either side.
            let agreeing = origins.known.agreeingVoters(in: state.membership, me: configuration.memberID)
            origins.isOutvoted = strangers.contains { !$0.member.isLearner } && agreeing * 2 <= state.membership.voters.count
        }
        guard !origins.strangers.isEmpty, origins.nextWarning <= now, let own = origins.known.own else { return }
        origins.nextWarning = now + .seconds(30)
        let others = origins.strangers.map { "member \($0.member.id.hex) (\"\($0.member.name)\") with \($0.origin)" }.joined(separator: ", ")
        let text = "this member began with \(own), but \(others)"
        // Empty members that are a majority would otherwise serve an empty cluster in place of the restored one.
        if own.isEmpty, leadership.last == .zero, raft.term(at: raft.lastIndex) == Term(1) {
            effects.fatal = "\(text). Restore the same snapshot for this member too, into a new data directory. \(Origins.advice)"
        } else {
            effects.errors.append("\(text). \(origins.isOutvoted ? "This member serves no clients" : "They are refused"). \(Origins.advice)")
        }
    }

    /// For so long after a restore, clients may come back that have seen later revisions than the cluster has.
    private static var rewindSeconds: Int64 { 7 * 86_400 }

    /// Whether a watch from this revision may be that of such a client. Otherwise it waits for its revision, as in etcd.
    func mayBeFromLostHistory(_ revision: Int64) -> Bool { revision > state.store.currentRevision + 1 && wasRewoundLately }

    var wasRewoundLately: Bool {
        guard let time = origins.known.own?.rewoundAt, time > 0 else { return false }
        return monitors.unixSeconds(now) - Self.rewindSeconds < time
    }
}
