import Cluster
import CommandLine
import DataFiles
import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire
import MemberFlags
import Peer
import Replica

/// A member as its files describe it, and the two questions that come before a forced start. `ClusterSearch` and `Disputes` answer them.
struct ForceCheck {
    private let identity: PeerIdentity
    private let history: MemberHistory
    private let members: [ClusterMember]
    private let directory: DataDirectory

    init(_ found: FoundLog, _ memory: Sitepb.Memory, origin: Origin?, _ flags: EtcdConfiguration, _ directory: DataDirectory) {
        let membership: Membership = found.membership
        var identity = PeerIdentity(
            memberID: found.memberID, clusterID: found.clusterID, serverVersion: Release.etcdVersion.description,
            peerURLs: flags.advertisePeerURLs.map(\.text), incarnation: directory.incarnation)
        identity.origin = origin
        var history: MemberHistory = identity.history
        history.descent = memory.descent(of: origin)
        history.list(membership.sorted)
        history.removed = membership.removed.subtracting(memory.provisionallyRemoved(origin))
        history.isFenced = memory.shutOut || !memory.fencedBecause.isEmpty
        self.identity = identity
        self.history = history
        self.directory = directory
        members = membership.sorted
    }

    /// Dials the other members. Members that search at the same time find each other.
    func findsCluster(_ probe: StartProbe, within time: Interval) throws -> Bool {
        var settled: MemberHistory = history
        settled.view = .settled
        // Only the database knows who has started.
        settled.unstarted = []
        var search = ClusterSearch(settled)
        var list = PeerList(members: members.map { PeerList.Peer(id: $0.id, peerURLs: $0.peerURLs) })
        guard !search.hasFoundCluster, members.count > 1 else { return search.hasFoundCluster }
        list.history = history
        let deadline: Instant = Clock.now + time
        try probe.run(as: identity, list, among: members, in: directory) { encounters, now in
            for encounter in encounters { search.note(encounter) }
            return search.hasFoundCluster || deadline <= now
        }
        return search.hasFoundCluster
    }

    /// Listens as the forced member would, and returns a member of the majority to which that would yield. It dials nobody, because a copy at
    /// addresses of its own must not be stopped by the original.
    func hearsMajority(_ probe: StartProbe, patience: Interval) throws -> MemberID? {
        var forced: MemberHistory = history
        forced.descent.provisionalTerm = 1
        forced.voters = [history.id]
        forced.learners = []
        forced.view = .settled
        forced.isOnlyVoter = true
        forced.isFenced = false
        var list = PeerList()
        list.history = forced
        forced.leader = history.id
        let own = Disputes.Own(forced, .current)
        var disputes = Disputes(patience: patience)
        var verdict: Verdict = .goOn
        let earliest: Instant = Clock.now + Disputes.listeningTime
        try probe.run(as: identity, list, among: members, in: directory) { encounters, now in
            for encounter in encounters { disputes.note(encounter, own, now: now) }
            disputes.age(removed: [], term: .zero, now: now)
            verdict = disputes.verdict(own)
            if case .wait = verdict { return false }
            return verdict != .goOn || earliest <= now
        }
        guard case .yielded(let peer, _) = verdict else { return nil }
        return peer
    }
}
