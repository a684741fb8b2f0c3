import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import MemberFlags
import Membership
import Peer
import Replica
import StateMachine

/// Meets the former peers of a member before `--force-new-cluster` changes any file. `HistoryRule` decides whether the flag takes effect.
package struct ForceCheck {
    private let identity: PeerIdentity
    private let history: MemberHistory
    private let members: [MemberRecord]
    private let directory: DataDirectory
    private let flags: EtcdConfiguration
    private let memory: Sitepb.Memory

    package init(_ found: FoundLog, _ memory: Sitepb.Memory, origin: Origin?, _ flags: EtcdConfiguration, _ directory: DataDirectory) {
        let membership: Membership = found.membership
        var identity = PeerIdentity(
            memberID: found.memberID, clusterID: found.clusterID, serverVersion: Release.etcdVersion.description,
            peerURLs: flags.advertisePeerURLs.map(\.text), incarnation: directory.incarnation)
        identity.origin = origin
        var history: MemberHistory = identity.history
        history.descent = memory.descent(of: origin)
        history.list(membership.sorted)
        history.removed = membership.removed.subtracting(memory.provisionallyRemoved(origin))
        history.isFenced = memory.shutOut || memory.isFenced
        history.isNewcomer = true
        history.isForcing = true
        history.lastTerm = found.entries.last?.term ?? found.base.term
        history.lastIndex = found.entries.last?.index ?? found.base.index
        self.identity = identity
        self.history = history
        self.directory = directory
        self.flags = flags
        self.memory = memory
        members = membership.sorted
    }

    /// The flags contain a peer URL that the stored membership has for this member.
    private var isAtStoredAddress: Bool {
        let stored: [String] = members.first { $0.id == history.id }?.peerURLs ?? []
        return (flags.advertisePeerURLs + flags.listenPeerURLs).contains { stored.contains($0.text) }
    }

    /// A loopback address shows nothing: it is the default, and k3s uses one during a reset.
    package var isAtOtherAddress: Bool { !isAtStoredAddress && !flags.advertisePeerURLs.allSatisfy(\.isLocal) }

    /// Returns why the flag must be ignored, or nil if it takes effect.
    package func obstacle(_ probe: StartProbe, isFlagLeftOver: Bool, patience: Interval) throws -> Verdict.ForceObstacle? {
        var standing = Standing(history)
        standing.isFlagLeftOver = isFlagLeftOver
        standing.wasFlagRefused = memory.forceWasRefused
        if memory.supersededAt != 0 { standing.supersededAt = MemberID(memory.supersededAt) }
        standing.history.view = .settled
        // Only the database knows who has started.
        standing.history.unstarted = []
        // A copy at another address must not dial the original cluster. A removed member has no stored address.
        let asksPeers: Bool = isAtStoredAddress || isFlagLeftOver || !history.lists(history.id)
        let peers: [MemberRecord] = asksPeers ? members : []
        var list = PeerList(members: peers.map { PeerList.Peer(id: $0.id, peerURLs: $0.peerURLs) })
        list.history = history
        var disputes = Disputes(patience: patience)
        var verdict: Verdict = .goOn
        let began: Instant = Clock.now
        let earliest: Instant = began + searchTime(isFlagLeftOver: isFlagLeftOver)
        try probe.run(as: identity, list, among: members, in: directory) { encounters, now in
            // Further members may be starting with the flag, and nobody answers them while this member opens its database.
            if case .ignoreForce(.peerHasFlag) = verdict { return began + Disputes.listeningTime <= now }
            for encounter in encounters { disputes.note(encounter, own: standing.history, now: now) }
            verdict = HistoryRule.decide(disputes.evidence(for: standing, now: now))
            switch verdict {
            case .wait, .ignoreForce(.peerHasFlag): return false
            default: return verdict != .goOn || earliest <= now
            }
        }
        guard case .ignoreForce(let obstacle) = verdict else { return nil }
        return obstacle
    }

    /// The likelier the flag is a mistake, the longer the member waits for peers that are still booting.
    private func searchTime(isFlagLeftOver: Bool) -> Interval {
        guard isFlagLeftOver, members.count > 1 else { return Disputes.listeningTime }
        return max(memory.forceWasRefused ? Disputes.bootTime : .seconds(3), flags.electionTimeout.scaled(by: 5))
    }
}

extension TransportURL {
    /// No other machine can dial this address.
    package var isLocal: Bool { isUnix || host == "localhost" || SocketAddress(numericHost: host, port: 0)?.isLoopback == true }
}
