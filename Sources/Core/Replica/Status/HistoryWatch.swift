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
    /// The member has begun to serve clients with a quorum, and has not lost that quorum since.
    var isInService: Bool = false
    /// The member has been fenced by a recovery that has answered since the process started.
    var hasMetRecovery: Bool = false
    /// See `MemberHistory.lastWriteSeconds`.
    private(set) var lastWriteSeconds: Int64 = 0
    private var lastSample: (revision: Int64, seconds: Int64) = (0, 0)
    /// Describes the other side while this member is in split brain.
    private(set) var splitBrain: String?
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

    /// To be called with every tick. A write is dated to the tick before it, so that it never seems later than it was.
    mutating func sample(revision: Int64, unixSeconds: Int64) {
        if isInService, revision > lastSample.revision { lastWriteSeconds = lastSample.seconds }
        lastSample = (revision, unixSeconds)
    }

    mutating func weigh(_ evidence: Evidence, _ texts: VerdictTexts, now: Instant, into effects: inout Effects) -> Verdict {
        let verdict: Verdict = HistoryRule.decide(evidence)
        let reason: String? = if case .wait(let reason) = verdict { texts.text(reason) } else { nil }
        let opponents: Int = evidence.opponentCount
        let split: String? = verdict == .goOn ? texts.splitBrain(evidence) : nil
        // Where a claim is true, the other peers soon repeat it.
        if opponents > peers { nextLine = min(nextLine, now + .milliseconds(500)) }
        let beginsToWait: Bool = reason != nil && !isDiverged
        let beginsSplit: Bool = split != nil && splitBrain == nil
        if beginsToWait || beginsSplit || nextLine <= now {
            if let reason { effects.errors.append(reason) }
            if verdict == .goOn { effects.errors += texts.complaints(evidence) }
            nextLine = now + .seconds(30)
        }
        if opponents == 0, reason == nil, split == nil { nextLine = .distantFuture }
        peers = opponents
        splitBrain = split
        isDiverged = reason != nil
        isRefused = !evidence.rejections.isEmpty
        isOpen = opponents > 0 || !disputes.isAtRest(now: now)
        return verdict
    }
}
