import Cluster
import EtcdBase
import EtcdWire

/// The disputes with peers, their last verdict, and when the log is told of them.
struct HistoryWatch {
    var disputes: Disputes
    /// There may be something to weigh.
    var isOpen: Bool = false
    /// `Descent.provisionalTerm`, where each entry that is applied can look at it.
    var provisionalTerm: Term
    /// The driver may have outdated facts about this member.
    var isPublicationDue: Bool = true
    /// A leader has shown that this member lacks entries that it had acknowledged. Until then it starts no election, so that old images do not
    /// outvote the member that has them.
    var abstainsUntil: Instant?
    private(set) var isDiverged: Bool = false
    /// A peer says that this member must not go on.
    private(set) var isRefused: Bool = false
    private(set) var peers: Int = 0
    private var nextLine: Instant = .distantFuture

    init(_ configuration: ReplicaConfiguration) {
        disputes = Disputes(patience: configuration.patience)
        provisionalTerm = Term(configuration.siteMemory.descent(of: configuration.origin).provisionalTerm)
    }

    var isProvisional: Bool { provisionalTerm != .zero }

    mutating func weigh(_ own: Disputes.Own, _ texts: VerdictTexts, now: Instant, into effects: inout Effects) -> Verdict {
        let verdict: Verdict = disputes.verdict(own)
        let reason: String? = if case .wait(let reason) = verdict { texts.text(reason) } else { nil }
        let opponents: Int = disputes.opponents(of: own.history).count
        // Where a claim is true, the other peers soon repeat it.
        if opponents > peers { nextLine = min(nextLine, now + .milliseconds(500)) }
        let beginsToWait: Bool = reason != nil && !isDiverged
        if beginsToWait || nextLine <= now {
            effects.errors += reason.map { [$0] } ?? texts.complaints(disputes)
            nextLine = now + .seconds(30)
        }
        if opponents == 0 { nextLine = .distantFuture }
        peers = opponents
        isDiverged = reason != nil
        isRefused = !disputes.refusals(of: own.history).isEmpty
        isOpen = opponents > 0 || !disputes.isAtRest
        return verdict
    }
}
