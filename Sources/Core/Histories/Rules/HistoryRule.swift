/// The rules by which a member stops serving because of another history of its cluster (ARCHITECTURE §6). If no rule applies, it serves.
///
/// A rule only ever stops the member that evaluates it. docs/develop/design.md lists the rules in this order, each with a sequence that needs it.
package enum HistoryRule: String, Sendable, CaseIterable {
    case recoveredPeer = "recovered peer"
    case sharedFlag = "shared flag"
    case leftoverFlag = "leftover flag"
    case runningMajority = "running majority"

    case forcedVoter = "forced voter"
    case missedRecovery = "missed recovery"
    case removal = "removal"
    case oldSite = "old site"
    case singleVoter = "single voter"
    case firstWrite = "first write"
    case rejection = "rejection"
    case leftoverMember = "leftover member"
    case differentRestores = "different restores"
    case outdatedStart = "outdated start"
    case emptyMember = "empty member"

    /// The members to which a rule applies.
    package enum Scope: String, Sendable {
        case forcedStart = "forced start"
        case newcomer = "newcomer"
        /// Also a member in service.
        case anyMember = "any member"
    }

    package var scope: Scope {
        switch self {
        case .recoveredPeer, .sharedFlag, .leftoverFlag, .runningMajority: .forcedStart
        case .missedRecovery, .firstWrite, .rejection, .leftoverMember, .differentRestores, .outdatedStart: .newcomer
        case .forcedVoter, .removal, .oldSite, .singleVoter, .emptyMember: .anyMember
        }
    }

    /// The only place that decides. The first rule that applies gives the verdict. Tests pass fewer `rules` to show that each one is needed.
    package static func decide(_ evidence: Evidence, by rules: [HistoryRule] = allCases) -> Verdict {
        let evidence: Evidence = evidence.withoutOverruledRivals
        for rule in rules where rule.applies(to: evidence.own) {
            if let verdict = rule.verdict(evidence) { return verdict }
        }
        return .goOn
    }

    private func applies(to member: MemberHistory) -> Bool {
        switch scope {
        case .forcedStart: member.isForcing
        case .newcomer: !member.isForcing && member.isNewcomer
        case .anyMember: !member.isForcing
        }
    }

    private func verdict(_ evidence: Evidence) -> Verdict? {
        switch self {
        case .recoveredPeer: evidence.recoveredPeer()
        case .sharedFlag: evidence.sharedFlag()
        case .leftoverFlag: evidence.leftoverFlag()
        case .runningMajority: evidence.runningMajority()
        case .forcedVoter: evidence.forcedVoter()
        case .missedRecovery: evidence.missedRecovery()
        case .removal: evidence.removal()
        case .oldSite: evidence.oldSite()
        case .singleVoter: evidence.singleVoter()
        case .firstWrite: evidence.firstWrite()
        case .rejection: evidence.rejection()
        case .leftoverMember: evidence.leftoverMember()
        case .differentRestores: evidence.differentRestores()
        case .outdatedStart: evidence.outdatedStart()
        case .emptyMember: evidence.emptyMember()
        }
    }
}
