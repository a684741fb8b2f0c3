import EtcdBase
import EtcdSystem
import EtcdWire
import Offline

/// Finds the users, roles and leases of a cluster, which a watch does not see, and since when it has had them. The recorder's thread.
///
/// An entry of the log that changes users or grants a lease makes no revision. So nothing of that has happened while the log's index minus the
/// revision stays the same, and an idle cluster is not asked at all.
final class SteadyStatePoll {
    /// The granted TTLs by their ids; nil if they are unknown.
    private(set) var leases: [Int64: Int64]?
    private var state: SteadyState?
    /// When the cluster was last asked. Nil if it changed meanwhile.
    private var position: Position?
    /// A Go member writes the question for the users to its log. Ours does not.
    private var entriesOfLastQuestion: Int64 = 0
    private var usersDue = Clock.now
    private var leasesDue = Clock.now
    private var knownSeconds: [Int64: Int64] = [:]

    private static let leasesMax = 1000
    /// So few are asked for each time, since an id may be used again with another TTL.
    private static let fewLeases = 16

    private struct Position: Equatable {
        var revision: Int64
        var idleEntries: Int64

        init(_ status: Etcdserverpb.StatusResponse) {
            revision = status.header?.revision ?? 0
            idleEntries = saturatingDifference(Int64(clamping: status.raftAppliedIndex), revision)
        }
    }

    /// `read` is a linearizable read, and `status` came after it. Nil if it is too early to ask again.
    func run(
        after read: SteadyState.Point, _ status: Etcdserverpb.StatusResponse, isUrgent: Bool, _ session: RecorderSession
    ) throws(RecorderSession.End) -> SteadyState? {
        let before = Position(status)
        if before == position, leases != nil || Clock.now < leasesDue {
            state?.until = read
            return state
        }
        let isCalm = before.idleEntries == position?.idleEntries
        guard isCalm || isUrgent || Clock.now >= usersDue || read.revision != state?.until.revision else { return nil }
        let users = isCalm ? state?.users ?? 0 : try askForUsers(session)
        leases = try askForLeases(session)
        guard let after = try session.answer(to: .status).map({ Position($0) }) else { return nil }
        let entries = saturatingDifference(after.idleEntries, before.idleEntries)
        let isSettled = entries == 0 || !isCalm && entries == 1 && entriesOfLastQuestion == 1
        if !isCalm {
            entriesOfLastQuestion = entries
            // Two recorders would keep each other asking, and at the same instants.
            if isSettled && entries == 1 || entries > 1 { usersDue = Clock.now + .milliseconds(Int64(Entropy.number() % 1500)) }
        }
        position = isSettled ? after : nil
        let checksum = leases.map { SteadyState.checksum(ofLeases: $0) } ?? 0
        var from = SteadyState.Point(milliseconds: Clock.wallNanoseconds / 1_000_000, revision: isSettled ? after.revision : .max)
        if isCalm, isSettled, let state, state.leases == checksum { from = state.from }
        state = SteadyState(from: from, until: read, users: users, leases: checksum)
        return state
    }

    private func askForUsers(_ session: RecorderSession) throws(RecorderSession.End) -> Int64 {
        guard let status: Etcdserverpb.AuthStatusResponse = try session.answer(to: .authStatus) else { return 0 }
        return SteadyState.users(revision: status.authRevision, isEnabled: status.enabled)
    }

    /// The more leases there are, the more seldom they are listed.
    private func askForLeases(_ session: RecorderSession) throws(RecorderSession.End) -> [Int64: Int64]? {
        guard Clock.now >= leasesDue, let list: Etcdserverpb.LeaseLeasesResponse = try session.answer(to: .leaseLeases, isSlow: true) else {
            return nil
        }
        let (ids, limit) = (Set(list.leases.map(\.id)), Clock.now + .milliseconds(200))
        let isFew = ids.count <= Self.fewLeases
        leasesDue = Clock.now + .milliseconds(isFew ? 0 : 10 * Int64(ids.count))
        knownSeconds = isFew ? [:] : knownSeconds.filter { ids.contains($0.key) }
        guard ids.count <= Self.leasesMax else { return nil }
        for id in ids where knownSeconds[id] == nil {
            let request = Etcdserverpb.LeaseTimeToLiveRequest.with { $0.id = id }.encoded()
            guard isFew || Clock.now < limit, let lease: Etcdserverpb.LeaseTimeToLiveResponse = try session.answer(to: .leaseTimeToLive, request),
                lease.grantedTTL > 0
            else { return nil }
            knownSeconds[id] = lease.grantedTTL
        }
        return knownSeconds
    }
}
