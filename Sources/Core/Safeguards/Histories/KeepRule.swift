import EtcdBase
import EtcdWire
import Histories
import StateMachine

/// Whether an operator may keep a member's data against other histories (`etcdctl cluster keep`).
struct KeepRule {
    let facts: HistoryFacts
    let own: MemberHistory
    let rivals: [Sitepb.Rival]

    private static var restoreAdvice: String { "To keep its data, stop all members, and \(Advice.restoreFromMember)" }

    /// Throws unless the member would serve once the rivals are overruled.
    func checkOutcome(_ evidence: Evidence) throws(CallError) {
        guard !facts.fence.isByTakeover, !rivals.contains(where: \.hasTakenOver) else {
            throw .site(
                "another site has taken over from this member's site; see docs/reference/sites.md, \"The old site is fenced\"", mayPass: false)
        }
        if facts.fence.isForGood {
            guard facts.applied >= facts.committed else { throw .site("this member is still applying its log; try again", mayPass: true) }
            // The member has applied its whole log, which only a single voter may do without asking its peers.
            guard own.isOnlyVoter else { throw .site("this member cannot rejoin its peers. \(Self.restoreAdvice)", mayPass: false) }
        }
        switch evidence.verdict(overruling: rivals.marks) {
        case .goOn: break
        case .wait(.restoredDifferently):
            let advice: String = "If other members have the same data, start them. Otherwise this member must continue alone. \(Self.restoreAdvice)"
            throw .site("the running members with this data are not a majority. \(advice)", mayPass: false)
        default: throw .site("this member's own peers reject it, as its log explains. \(Self.restoreAdvice)", mayPass: false)
        }
    }

    /// A member that has lost its users cannot check a login. Any client could otherwise make it serve in place of a protected cluster.
    func checkAccess(of request: Sitepb.SiteRequest) throws(CallError) {
        let cannotCheckLogin: Bool = !facts.requiresLogin && rivals.contains(where: \.requiresLogin)
        guard cannotCheckLogin, request.directory != own.directory else { return }
        let advice: String = "Run the command on this member's machine or in its container, and give the member's data directory in --data-dir"
        throw .site("the other side requires a login, and this member has no users to check one. \(advice)", mayPass: false)
    }
}
