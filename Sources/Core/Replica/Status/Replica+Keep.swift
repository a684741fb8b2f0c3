import Auth
import Cluster
import EtcdBase
import EtcdWire
import Raft
import StateMachine

/// `etcdctl cluster keep`: the operator decides that this member's history continues. No key and no log entry changes.
extension Replica {
    mutating func keepOwnHistory(_ request: Sitepb.SiteRequest, into effects: inout Effects) throws(CallError) -> Sitepb.SiteResponse {
        let isForThisMember: Bool = request.dryRun || request.member == configuration.memberID.rawValue
        guard isForThisMember else { throw .site("another member answers now; give the members' own addresses, and no proxy", mayPass: false) }
        let evidence: Evidence = historyEvidence
        let rivals: [Sitepb.Rival] = sites.memory.fencedBy.adding(evidence.rivals)
        let isStopped: Bool = status.isFenced || history.isDiverged
        var response = Sitepb.SiteResponse()
        response.state = ownState
        response.fingerprint = ownHistory.fingerprint
        response.history = ownHistory.report
        response.rivals = rivals
        response.text = status.isFenced ? "is fenced" : history.isDiverged ? "waits" : "is not fenced"
        response.done = !isStopped && rivals.allSatisfy { sites.memory.overruledRivals.contains($0.fingerprint) }
        guard !response.done else { return response }
        try checkKeeping(against: rivals, evidence)
        guard !request.dryRun else { return response }
        try checkAccess(of: request, against: rivals)
        sites.overrule(rivals, into: &effects)
        history.hasMetRecovery = false
        history.isOpen = true
        weighDisputes(into: &effects)
        response.done = true
        return response
    }

    /// A member that has lost its users cannot check a login. Any client could otherwise make it serve in place of a protected cluster.
    private func checkAccess(of request: Sitepb.SiteRequest, against rivals: [Sitepb.Rival]) throws(CallError) {
        let cannotCheckLogin: Bool = !state.auth.isEnabled && rivals.contains(where: \.requiresLogin)
        guard cannotCheckLogin, request.directory != configuration.directory else { return }
        let advice: String = "Run the command on this member's machine or in its container, and give the member's data directory in --data-dir"
        throw .site("the other side requires a login, and this member has no users to check one. \(advice)", mayPass: false)
    }

    private func checkKeeping(against rivals: [Sitepb.Rival], _ evidence: Evidence) throws(CallError) {
        guard !sites.isFencedByTakeover, !rivals.contains(where: \.hasTakenOver) else {
            throw .site(
                "another site has taken over from this member's site; see docs/reference/sites.md, \"The old site is fenced\"", mayPass: false)
        }
        if sites.isFencedForGood {
            guard state.applied >= raft.committed else { throw .site("this member is still applying its log; try again", mayPass: true) }
            // The member has applied its whole log, which only a single voter may do without asking its peers.
            guard ownHistory.isOnlyVoter else { throw .site("this member cannot rejoin its peers. \(Self.forceAdvice)", mayPass: false) }
        }
        switch evidence.verdict(overruling: rivals.map(\.fingerprint)) {
        case .goOn: break
        case .wait(.restoredDifferently):
            let advice: String = "If other members have the same data, start them. Otherwise this member must continue alone. \(Self.forceAdvice)"
            throw .site("the running members with this data are not a majority. \(advice)", mayPass: false)
        default: throw .site("this member's own peers reject it, as its log explains. \(Self.forceAdvice)", mayPass: false)
        }
    }

    private static var forceAdvice: String { "To keep its data, stop all other members, and start it with --force-new-cluster" }
}

extension SiteTracking {
    /// Earlier releases did not store who caused a permanent fence. For a member with a site, it may have been a takeover.
    var isFencedByTakeover: Bool {
        guard isFencedForGood else { return false }
        let hasUnknownCause: Bool = memory.fencedBy.isEmpty
        return isShutOut || memory.fencedBy.contains(where: \.hasTakenOver) || (hasUnknownCause && !configuration.site.isEmpty)
    }

    /// Remembers who causes a fence, because the operator may overrule it when the other side no longer runs.
    mutating func noteFence(by rivals: [Sitepb.Rival], into effects: inout Effects) {
        let all: [Sitepb.Rival] = (memory.isFenced ? memory.fencedBy : []).adding(rivals)
        if all != memory.fencedBy { remember(into: &effects) { $0.fencedBy = all } }
    }

    fileprivate mutating func overrule(_ rivals: [Sitepb.Rival], into effects: inout Effects) {
        let added: [UInt64] = Set(rivals.map(\.fingerprint)).ordered()
        let earlier: [UInt64] = memory.overruledRivals.filter { !added.contains($0) }
        memory.overruledRivals = (earlier + added).suffix([Sitepb.Rival].storedMax)
        memory.fencedBecause = ""
        memory.fencedBy = []
        endFence(into: &effects)
        let other: String = rivals.isEmpty ? "" : ", and not the data at \(rivals.addresses)"
        effects.warnings.append("an operator has chosen to keep this member's data\(other)")
    }
}
