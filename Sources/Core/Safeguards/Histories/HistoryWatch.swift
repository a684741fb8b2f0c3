import EtcdBase
import EtcdWire
import Histories
import Raft
import StateMachine

/// Decides what a member does about peers of other histories, and when a restore or a forced start becomes final (ARCHITECTURE §6).
///
/// It collects the disputes with peers, gives `HistoryRule` the evidence, and turns the verdict into `HistoryDecision`s. `Replica+History.swift`
/// carries them out. Owned by the replica's thread.
package struct HistoryWatch {
    /// `ReplicaConfiguration` describes the fields.
    package struct Configuration {
        let memberID: MemberID
        let directory: UInt64?
        let patience: Interval
        /// The command with which an operator keeps this member's data.
        let keepCommand: String

        package init(memberID: MemberID, directory: UInt64?, patience: Interval, keepCommand: String) {
            self.memberID = memberID
            self.directory = directory
            self.patience = patience
            self.keepCommand = keepCommand
        }
    }

    /// There may be something to weigh.
    package private(set) var isOpen: Bool = false
    /// The history was restored or forced, and no client's write has confirmed it.
    package private(set) var isProvisional: Bool
    /// The driver may have outdated facts about this member.
    package private(set) var isPublicationDue: Bool = true
    /// Describes the other side while this member is in split brain.
    package private(set) var splitBrain: String?
    package private(set) var isDiverged: Bool = false
    /// A peer says that this member must not go on.
    package private(set) var isRefused: Bool = false
    /// The number of peers with which this member disagrees.
    package private(set) var peers: Int = 0

    private let configuration: Configuration
    private var origin: Origin?
    private var record: HistoryRecord
    private var disputes: Disputes
    /// `Descent.provisionalTerm`.
    private var provisionalTerm: Term { didSet { isProvisional = provisionalTerm != .zero } }
    /// A leader has shown that this member lacks entries that it had acknowledged. Until then it starts no election, so that old images do not
    /// outvote the member that has them.
    private var abstainsUntil: Instant?
    /// The member has begun to serve clients with a quorum, and has not lost that quorum since.
    private var isInService: Bool = false
    /// See `MemberHistory.lastWriteSeconds`.
    private var lastWriteSeconds: Int64 = 0
    private var lastSample: (revision: Int64, seconds: Int64) = (0, 0)
    /// When the log is told of the disputes again.
    private var nextLine: Instant = .distantFuture

    /// `memory`: what earlier processes have stored.
    package init(_ configuration: Configuration, origin: Origin?, memory: Sitepb.Memory) {
        self.configuration = configuration
        self.origin = origin
        record = HistoryRecord(memory)
        disputes = Disputes(patience: configuration.patience)
        provisionalTerm = Term(memory.descent(of: origin).provisionalTerm)
        isProvisional = provisionalTerm != .zero
    }

    // MARK: This member

    package var descent: Descent { record.descent(of: origin) }

    /// Whether the history began with a restore or a forced start.
    package var isRecovery: Bool { origin?.rewoundAt ?? 0 != 0 }

    /// The revision with which the history began, if its restore has raised it.
    package var raisedRevision: Int64? {
        guard let origin, let saved = descent.ancestors.first?.sharedRevision else { return nil }
        return saved > 0 && saved < origin.revision ? origin.revision : nil
    }

    package func lineage(after takeover: Sitepb.Takeover?) -> Lineage { Lineage(origin, takeover: takeover, descent: descent) }

    /// What this member tells its peers.
    package func own(_ facts: HistoryFacts) -> MemberHistory {
        var own = MemberHistory(configuration.memberID)
        own.directory = configuration.directory
        own.origin = origin
        own.descent = descent
        own.lineage = lineage(after: facts.lastTakeover)
        own.shutOut = Set(facts.lastTakeover?.shutOut.map { MemberID($0) } ?? [])
        own.list(facts.members)
        own.removed = facts.removed.subtracting(record.provisionallyRemoved(origin, facts.fence))
        own.leader = facts.leader == .zero ? nil : facts.leader
        own.isBlank = facts.isBlank
        own.requiresLogin = facts.requiresLogin
        own.isFenced = facts.fence.isActive
        own.isNewcomer = !isInService
        if own.isNewcomer || own.leader == nil { own.lastWriteSeconds = lastWriteSeconds }
        if splitBrain != nil { own.revision = facts.revision }
        guard !facts.isInPast, own.hasSeenStart(of: own.id) else { return own }
        own.view = facts.isChangingMembers ? .changing : .settled
        own.isOnlyVoter = own.view == .settled && own.voters.subtracting([facts.newcomer]) == [own.id]
        return own
    }

    private func evidence(_ facts: HistoryFacts, now: Instant) -> Evidence {
        var standing = Standing(own(facts))
        standing.isLeaderless = facts.isLeaderless
        standing.revision = facts.revision
        standing.rivals = record.rivals
        standing.overruledRivals = record.overruledRivals
        standing.supersededAt = facts.fence.supersededAt
        // The first leader has term 2.
        standing.hasHadLeader = facts.lastEntry.term != Term(1) || facts.hasSeenLeader
        // An entry that is not applied yet may be a write that another member has acknowledged.
        let hasAppliedAll: Bool = facts.applied == facts.lastEntry.index && (facts.isCurrent || facts.isLeaderless)
        standing.hasNothingToLose = facts.lastEntry.term <= Term(1) || facts.isBlank && hasAppliedAll
        return disputes.evidence(for: standing, now: now)
    }

    /// Whether a starting member has heard enough to know if it has missed a recovery.
    package func hasAskedPeers(_ facts: HistoryFacts, now: Instant) -> Bool { evidence(facts, now: now).hasAskedPeers }

    /// The driver has got the result of `own`.
    package mutating func notePublication() { isPublicationDue = false }

    // MARK: What peers say

    /// This member has its data from a leader with that origin. `review` has to follow.
    package mutating func adopt(_ origin: Origin) {
        self.origin = origin
        isOpen = true
    }

    /// `review` has to follow.
    package mutating func note(_ encounter: Encounter, _ facts: HistoryFacts, now: Instant) {
        disputes.note(encounter, own: own(facts), now: now)
        isOpen = true
    }

    /// A peer's log contradicts this member's. `review` has to follow. `hasSites`: a takeover may explain that this member lacks entries.
    package mutating func noteContradiction(_ refusal: Refusal, term: Term, hasSites: Bool, now: Instant) {
        if case .commitBeyondLog = refusal.reason, !hasSites { abstainsUntil = now + configuration.patience.scaled(by: 2) }
        disputes.noteContradiction(refusal.description, by: refusal.from, term: term, now: now)
        isOpen = true
    }

    /// Whether Raft must not see the message, because of a dispute with its sender. It need only be asked while `isOpen`.
    package mutating func ignores(_ message: borrowing Message, now: Instant) -> Bool {
        let leads: Bool = message.kind == .heartbeat || message.kind == .append
        return disputes.ignores(message.from, term: message.term, leads: leads, now: now)
    }

    // MARK: The verdict

    /// Whether the member still abstains from elections. Nil if it has not abstained since the last call.
    package mutating func takeAbstention(now: Instant) -> Bool? {
        guard let end = abstainsUntil else { return nil }
        if end <= now { abstainsUntil = nil }
        return now < end
    }

    /// With every tick, and after each event that may change the verdict.
    package mutating func review(_ facts: HistoryFacts, now: Instant) -> [HistoryDecision] {
        isPublicationDue = true
        // A write is dated to the sample before it, so that it never seems later than it was.
        if isInService, facts.revision > lastSample.revision { lastWriteSeconds = lastSample.seconds }
        lastSample = (facts.revision, facts.unixSeconds)
        if facts.isLeaderless { isInService = false }
        // A member that is fenced for good keeps running, because its data may have yet to be exported.
        let hasQuestion: Bool = (isOpen || facts.fence.isActive) && !facts.fence.isForGood
        guard hasQuestion, !facts.hasStopped else { return [] }
        disputes.age(removed: facts.removed, term: facts.term, now: now)
        let learnt: [HistoryDecision] = keep(evidence(facts, now: now).descent)
        let evidence: Evidence = evidence(facts, now: now)
        let texts = VerdictTexts(evidence, among: facts.members, keepCommand: configuration.keepCommand)
        let verdict: Verdict = HistoryRule.decide(evidence)
        let reports: [HistoryDecision] = note(verdict, evidence, texts, now: now).map(HistoryDecision.report)
        return learnt + reports + decisions(for: verdict, evidence, texts, revision: facts.revision)
    }

    /// To be called after the decisions of `review` were carried out, so that a member is checked as a newcomer before it enters service.
    /// `isReady`: the member has caught up, and its peers have had the time to dial it.
    package mutating func reviewService(isFenced: Bool, isReady: Bool) {
        if isDiverged || isFenced || isProvisional {
            isInService = false
        } else if isReady {
            isInService = true
            disputes.noteService()
        }
    }

    /// Returns the lines for the log that are due.
    private mutating func note(_ verdict: Verdict, _ evidence: Evidence, _ texts: VerdictTexts, now: Instant) -> [String] {
        let reason: String? = if case .wait(let reason) = verdict { texts.text(reason) } else { nil }
        let opponents: Int = evidence.opponentCount
        let split: String? = verdict == .goOn ? texts.splitBrain(evidence) : nil
        // Where a claim is true, the other peers soon repeat it.
        if opponents > peers { nextLine = min(nextLine, now + .milliseconds(500)) }
        let beginsToWait: Bool = reason != nil && !isDiverged
        let beginsSplit: Bool = split != nil && splitBrain == nil
        var lines: [String] = []
        if beginsToWait || beginsSplit || nextLine <= now {
            if let reason { lines.append(reason) }
            if verdict == .goOn { lines += texts.complaints(evidence) }
            nextLine = now + .seconds(30)
        }
        if opponents == 0, reason == nil, split == nil { nextLine = .distantFuture }
        peers = opponents
        splitBrain = split
        isDiverged = reason != nil
        isRefused = !evidence.rejections.isEmpty
        isOpen = opponents > 0 || !disputes.isAtRest(now: now)
        return lines
    }

    private mutating func decisions(for verdict: Verdict, _ evidence: Evidence, _ texts: VerdictTexts, revision: Int64) -> [HistoryDecision] {
        switch verdict {
        case .goOn, .wait: return [.store(.liftFence)] + rememberRivals(evidence.splitBrain)
        case .stayFenced, .ignoreForce: return []
        case .exit(let reason): return [.exit(texts.text(reason))]
        case .removed(let peer, let spare):
            let replacement: [HistoryDecision] = spare.map { [.report("\(Advice.replacedBySpare). The spare is member \($0.hex)")] } ?? []
            return replacement + [.report("the member has been permanently removed from the cluster, says member \(peer.hex)"), .stop]
        case .yielded(let peer):
            return [.store(.fence(reason: texts.yielded(to: peer), by: evidence.rivals, sharedRevision: isProvisional ? revision : 0))]
        case .takenOver(let peer, let shared):
            return [.store(.fence(reason: texts.takenOver(by: peer), by: evidence.rivals, sharedRevision: shared))]
        case .superseded(let peer, let shared):
            return [.store(.supersede(at: peer, by: evidence.rivals, sharedRevision: shared))]
        }
    }

    private mutating func rememberRivals(_ encounters: [Encounter]) -> [HistoryDecision] {
        let rivalsMax: Int = 16
        let current: [UInt64] = Set(encounters.filter(\.peer.isRecovery).map(\.peer.fingerprint)).ordered()
        let rivals = [UInt64]((current + record.rivals.filter { !current.contains($0) }).prefix(rivalsMax))
        guard rivals != record.rivals else { return [] }
        record.rivals = rivals
        return [.store(.record(record))]
    }

    // MARK: A provisional recovery

    /// For each entry that is applied while the history `isProvisional`. `revision`: the store's revision after the entry.
    /// The driver stores what follows from a client's write before the client gets its answer.
    package mutating func note(_ entry: Entry, _ outcome: EntryOutcome, revision: Int64, isFenced: Bool) -> [HistoryDecision] {
        guard entry.term > provisionalTerm else { return [] }
        var changed: Descent = descent
        let shared: Int64? = changed.ancestors.first?.sharedRevision
        let hasChangedKeys: Bool = revision > max(shared ?? 0, origin?.revision ?? 0)
        // At the first entry of a forced history, all of its parent's are applied.
        if outcome == .barrier, shared == 0 { changed.ancestors[0].sharedRevision = revision }
        if !isFenced, outcome.isClientWrite(entry, hasChangedKeys: hasChangedKeys) { changed.provisionalTerm = 0 }
        return keep(changed)
    }

    private mutating func keep(_ changed: Descent) -> [HistoryDecision] {
        guard changed != descent else { return [] }
        provisionalTerm = Term(changed.provisionalTerm)
        record.descent = changed
        if !changed.isProvisional { record.forcedOut = [] }
        return [.store(.record(record))]
    }

    // MARK: The operator's choice

    /// `etcdctl cluster keep`: the operator decides that this member's history continues. No key and no log entry changes.
    /// If there are decisions, `review` has to follow them.
    package mutating func keepOwn(
        _ request: Sitepb.SiteRequest, _ facts: HistoryFacts, now: Instant
    ) throws(CallError) -> (response: Sitepb.SiteResponse, decisions: [HistoryDecision]) {
        let isForThisMember: Bool = request.dryRun || request.member == configuration.memberID.rawValue
        guard isForThisMember else { throw .site("another member answers now; give the members' own addresses, and no proxy", mayPass: false) }
        let evidence: Evidence = evidence(facts, now: now)
        let rule = KeepRule(facts: facts, own: own(facts), rivals: facts.fence.rivals.adding(evidence.rivals))
        let isStopped: Bool = facts.fence.isActive || isDiverged
        var response = Sitepb.SiteResponse()
        response.fingerprint = rule.own.fingerprint
        response.history = rule.own.report
        response.rivals = rule.rivals
        response.text = facts.fence.isActive ? "is fenced" : isDiverged ? "waits" : "is not fenced"
        response.done = !isStopped && rule.rivals.marks.allSatisfy(record.overruledRivals.contains)
        guard !response.done else { return (response, []) }
        try rule.checkOutcome(evidence)
        guard !request.dryRun else { return (response, []) }
        try rule.checkAccess(of: request)
        response.done = true
        return (response, overrule(rule.rivals))
    }

    private mutating func overrule(_ rivals: [Sitepb.Rival]) -> [HistoryDecision] {
        let added: [UInt64] = rivals.marks
        let earlier: [UInt64] = record.overruledRivals.filter { !added.contains($0) }
        record.overruledRivals = (earlier + added).suffix([Sitepb.Rival].storedMax)
        isOpen = true
        return [.store(.record(record)), .store(.overrule(rivals))]
    }
}
