import Auth
import EtcdBase
import EtcdWire
import Histories
import Membership
import Raft
import Safeguards
import StateMachine

/// What a member knows about upstream members that check fewer permissions (`OlderPeer`).
struct OlderPeerTracking {
    enum FirstService: Equatable {
        case undecided
        /// The users are known once the read barrier with this context is reached.
        case awaitsBarrier(UInt64)
        case permitted
        /// The member exits with the next tick, when the refusal is stored.
        case refused(String)
    }

    var firstService: FirstService = .undecided
    /// By the last answer to a dial. A peer that has never answered is missing.
    var known: [MemberID: OlderPeer] = [:]
    /// The known members, while the users make them a risk. Ascending by id.
    var reported: [OlderPeer] = []
}

/// A member that has never served exits rather than serve beside an `OlderPeer`. Any other member only reports such a peer.
///
/// A member serves after it has announced itself in the log, so the decision comes before the announcement. A refused member that joins therefore
/// stays unstarted in the member list, and its next start decides again. A member with imported data stores the refusal for its next start.
extension Replica {
    mutating func noteRelease(in encounter: Encounter) {
        guard encounter.answer != nil else { return }
        olderPeers.known[encounter.target] = encounter.upstreamRelease.flatMap { OlderPeer(encounter.target, upstreamRelease: $0) }
    }

    private var olderMembers: [OlderPeer] { olderPeers.known.values.filter { state.membership[$0.id] != nil }.ordered { $0.id < $1.id } }

    /// The announcement in an imported database is upstream etcd's.
    private var hasServed: Bool { hasRunBefore && !configuration.isFirstImport && !configuration.siteMemory.refusedBesideOlderPeer }

    /// To be called before each announcement. False: the decision is still open.
    mutating func isClearedOfOlderPeers() -> Bool {
        guard configuration.refusesOlderPeers, olderPeers.firstService != .permitted, !hasServed else { return true }
        guard olderPeers.firstService == .undecided else { return false }
        if olderPeers.known.isEmpty {
            // The leader may have answered before the other members.
            if state.auth.limitsSomeUser, isAskingPeers { return false }
            olderPeers.firstService = .permitted
            return true
        }
        if let context = reads.addOwnBarrier(with: &raft, deadline: now + configuration.requestTimeout) {
            olderPeers.firstService = .awaitsBarrier(context)
        }
        return false
    }

    @inline(never)
    mutating func judgeOlderPeers(isBarrierReached: Bool, into effects: inout Effects) {
        guard isBarrierReached else { return olderPeers.firstService = .undecided }
        let older = olderMembers
        guard !hasServed, state.auth.limitsSomeUser, !older.isEmpty else { return olderPeers.firstService = .permitted }
        olderPeers.firstService = .refused(OlderPeer.refusal(older))
        if hasRunBefore { carryOut(sites.note(isRefusedBesideOlderPeer: true), into: &effects) }
    }

    /// With every tick.
    mutating func reportOlderPeers(into effects: inout Effects) {
        if case .refused(let reason) = olderPeers.firstService { return effects.fatal = reason }
        if configuration.siteMemory.refusedBesideOlderPeer, leadership.isAnnounced {
            carryOut(sites.note(isRefusedBesideOlderPeer: false), into: &effects)
        }
        guard !olderPeers.known.isEmpty || !olderPeers.reported.isEmpty, early.hasCaughtUp, !isInstalling else { return }
        let older = state.auth.limitsSomeUser ? olderMembers : []
        guard older != olderPeers.reported else { return }
        if !older.allSatisfy(olderPeers.reported.contains) { effects.warnings.append(OlderPeer.warning(older)) }
        olderPeers.reported = older
        // The status is made again.
        published.sources = nil
    }
}
