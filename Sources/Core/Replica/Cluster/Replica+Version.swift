import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine

/// The releases of all members. The leader asks for them every few seconds, and after the first commit of its term (formats.md §10).
/// There is one round at a time.
struct VersionMonitor {
    struct Round {
        var number: UInt64
        var term: Term
        var startedAt: Instant
        var waitingFor: Set<MemberID>
        /// Nil for a member that did not answer.
        var reports: [MemberID: VersionReport?]
    }

    var round: Round?
    var nextNumber: UInt64 = 1
    var nextRound = Instant(nanoseconds: 0)
    /// The term of the last round.
    var term = Term.zero
    /// No proposal before this. Every round comes to the same decision until it is applied.
    var proposedUntil = Instant(nanoseconds: 0)

    /// limits.tsv, "version monitor interval".
    static let interval = Interval.seconds(4)
}

/// The leader decides the cluster's version, and sets it through the log.
extension Replica {
    var reportedVersion: Version {
        ClusterVersions.reported(own: configuration.version, cluster: state.membership.version, limit: configuration.maxClusterVersion)
    }

    /// Part of every turn.
    mutating func monitorVersions(into effects: inout Effects) {
        guard raft.isLeader, state.appliedTerm == raft.term else { return }
        if monitors.versions.term != raft.term {
            monitors.versions.term = raft.term
            monitors.versions.nextRound = now
            monitors.versions.proposedUntil = now
            monitors.versions.round = nil
        }
        if let round = monitors.versions.round, now - round.startedAt < configuration.requestTimeout.scaled(by: 2) { return }
        guard monitors.versions.nextRound <= now else { return }
        let isDowngrading = state.membership.downgradeTarget != nil
        let interval = isDowngrading ? min(VersionMonitor.interval, configuration.downgradeCheckInterval) : VersionMonitor.interval
        monitors.versions.nextRound = now + interval
        beginVersionRound(into: &effects)
    }

    private mutating func beginVersionRound(into effects: inout Effects) {
        precondition(raft.isLeader)
        let others = state.membership.sorted.map(\.id).filter { $0 != configuration.memberID }
        let own = VersionReport(server: reportedVersion, cluster: state.membership.version, maxCluster: configuration.maxClusterVersion)
        let number = monitors.versions.nextNumber
        monitors.versions.nextNumber += 1
        monitors.versions.round = .init(
            number: number, term: raft.term, startedAt: now, waitingFor: Set(others), reports: [configuration.memberID: own])
        for member in others { monitors.calls.ask(member, .peerVersion, for: .version(round: number), into: &effects) }
        concludeVersionRound()
    }

    mutating func versionAnswered(_ number: UInt64, from member: MemberID, _ answer: PeerAnswer) {
        guard monitors.versions.round?.number == number else { return }
        let awaited = monitors.versions.round?.waitingFor.remove(member)
        precondition(awaited != nil, "each member is asked once in a round")
        var report: VersionReport?
        if case .body(let body) = answer { report = try? VersionReport(json: body.span) }
        if let report { monitors.v2.note(report, of: member) }
        monitors.versions.round?.reports.updateValue(report, forKey: member)
        concludeVersionRound()
    }

    private mutating func concludeVersionRound() {
        guard let round = monitors.versions.round, round.waitingFor.isEmpty else { return }
        monitors.versions.round = nil
        monitors.v2.askedAsLeader = round.term
        guard raft.isLeader, raft.term == round.term, monitors.versions.proposedUntil <= now else { return }
        let reports = Array(round.reports.values)
        let decision = ClusterVersions.decide(
            current: state.membership.version, reports: reports, downgradeTarget: state.membership.downgradeTarget)
        if case .set(let version) = decision { return proposeClusterVersion(version) }
        guard let target = state.membership.downgradeTarget, ClusterVersions.isDowngradeComplete(target: target, reports: reports) else { return }
        monitors.versions.proposedUntil = now + configuration.electionTimeout.scaled(by: 2)
        proposeDowngrade(nil)
    }

    private mutating func proposeClusterVersion(_ version: Version) {
        monitors.versions.proposedUntil = now + configuration.electionTimeout.scaled(by: 2)
        guard ClusterVersions.usesInternalRequests(state.membership.version) else {
            return proposeBare(path: "/0/version", value: version.description)
        }
        var request = Membershippb.ClusterVersionSetRequest()
        request.ver = version.description
        proposeInternally(request, field: RequestField.clusterVersionSet, .memberList, asLeader: true)
    }
}
