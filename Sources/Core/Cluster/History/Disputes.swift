import EtcdBase
import EtcdWire

/// Remembers what each peer has said last, and carries out the rules of `Situation`, some of which need a majority or time. Does no I/O.
package struct Disputes: Sendable {
    /// What this member knows of a leader.
    package enum Contact: Sendable {
        /// It has applied an entry of the leader's term.
        case current
        case awaited
        /// It has had none for longer than elections take.
        case lost
    }

    /// The member that decides.
    package struct Own: Sendable {
        package var history: MemberHistory
        package var contact: Contact
        package var hasHadLeader: Bool = true
        /// Neither its store nor its log has a client's write.
        package var hasNothingToLose: Bool = false

        package init(_ history: MemberHistory, _ contact: Contact) {
            self.history = history
            self.contact = contact
        }

        fileprivate var canCommit: Bool { contact == .current || history.isOnlyVoter }
    }

    private struct Record {
        var encounter: Encounter
        var renewedAt: Instant
        /// Since when the peer has run while this member could commit.
        var heardSince: Instant?
        /// Since when the two have had leaders of their own.
        var ledSince: Instant?

        var peer: MemberHistory { encounter.peer }
    }

    /// By the caller.
    private var dials: [MemberID: Record] = [:]
    /// By the member that was dialled.
    private var answers: [MemberID: Record] = [:]
    /// Peers whose log contradicts this member's. Their messages of that term are ignored.
    private var contradictions: [MemberID: (record: Record, term: Term)] = [:]
    private var origins: PeerOrigins = .init()
    /// A leader without a quorum steps down within this time.
    private let patience: Interval

    /// A peer that is refused dials again at least once a second.
    private static let lifetime: Interval = .seconds(5)
    /// Anybody can dial under any id.
    private static let callersMax: Int = 256
    /// How long a provisional recovery waits for such dials before it serves.
    package static let listeningTime: Interval = .milliseconds(1500)

    package init(patience: Interval) { self.patience = patience }

    /// Nothing that is remembered will change with time.
    package var isAtRest: Bool { dials.isEmpty && answers.isEmpty && contradictions.isEmpty }

    // MARK: What peers say

    package mutating func note(_ encounter: Encounter, _ own: Own, now: Instant) {
        var record = Record(encounter: encounter, renewedAt: now)
        guard encounter.answer == nil else {
            answers[encounter.target] = record
            return origins.note(encounter)
        }
        let earlier: Record? = dials[encounter.peer.id]
        guard earlier != nil || dials.count < Self.callersMax else { return }
        if own.canCommit, yields(to: record, own.history) {
            record.heardSince = earlier?.heardSince ?? now
            if hasOtherLeader(record, own.history) { record.ledSince = earlier?.ledSince ?? now }
        }
        dials[encounter.peer.id] = record
    }

    /// The peer's log and this member's cannot both be right.
    package mutating func noteContradiction(_ text: String, by peer: MemberID, term: Term, now: Instant) {
        let encounter = Encounter(with: MemberHistory(peer), target: peer, answer: .lostData(text))
        contradictions[peer] = (Record(encounter: encounter, renewedAt: now, ledSince: now), term)
    }

    /// Whether a message of this peer and term is to be ignored. `leads`: only a leader sends such a message.
    package mutating func ignores(_ peer: MemberID, term: Term, leads: Bool, now: Instant) -> Bool {
        guard var known = contradictions[peer], known.term == term else { return false }
        known.record.renewedAt = now
        known.record.encounter.peer.leader = leads && isLongLed(known.record) ? peer : nil
        contradictions[peer] = known
        return true
    }

    /// Forgets the peers that have ceased to repeat their word, what removed members have answered, and contradictions of other terms than `term`.
    package mutating func age(removed: Set<MemberID>, term: Term, now: Instant) {
        func isFresh(_ record: Record) -> Bool { now - record.renewedAt < Self.lifetime }
        origins.forget(removed)
        dials = dials.filter { isFresh($0.value) }
        answers = answers.filter { isFresh($0.value) && !removed.contains($0.key) }
        contradictions = contradictions.filter { isFresh($0.value.record) && $0.value.term == term && !removed.contains($0.key) }
    }

    // MARK: The verdict

    /// The gravest that any peer causes.
    package func verdict(_ own: Own) -> Verdict {
        let records: [Record] = Self.inOrder(answers) + Self.inOrder(dials)
        var verdicts: [Verdict] = records.map { verdict(by: $0.encounter.rule(for: own.history), $0, own) }
        verdicts += Self.inOrder(contradictions.mapValues(\.record)).map { verdict(by: .exitIfOutvoted, $0, own) }
        verdicts.append(origins.verdict(own))
        return verdicts.reduce(.goOn) { $1.gravity > $0.gravity ? $1 : $0 }
    }

    private func verdict(by rule: Situation.Rule, _ record: Record, _ own: Own) -> Verdict {
        let peer: MemberID = record.peer.id
        switch rule {
        case .goOn: return .goOn
        case .fence: return .superseded(at: record.encounter.target, sharedRevision: record.peer.descent.revision(sharedWith: own.history))
        case .wait: return .wait(own.history.isProvisional ? .clusterServes(peer) : .peerHasData(peer))
        case .yield, .waitAndYield:
            guard yields(to: record, own.history) else { return .goOn }
            if own.canCommit, provesMajority(record, own.history) {
                let members: Set<MemberID> = own.history.voters.union(own.history.learners).subtracting([own.history.id])
                return .yielded(to: peer, with: record.peer.view == .settled ? members.filter { !record.peer.lists($0) }.ordered() : [])
            }
            return rule == .waitAndYield || suggestsMistake(record, own.history) ? .wait(.peerHasData(peer)) : .goOn
        case .exitAsRemoved: return Verdict(obeying: record.encounter)
        case .exitIfOutvoted:
            guard isBelieved(record, own) else { return .goOn }
            return own.history.isProvisional ? .wait(.clusterServes(peer)) : Verdict(obeying: record.encounter)
        case .exitIfReplaced: return isReplaced(own.history) ? .exit(.leftOver(peer)) : .goOn
        }
    }

    // MARK: Yielding

    private func yields(to record: Record, _ own: MemberHistory) -> Bool {
        let rule: Situation.Rule = record.encounter.rule(for: own)
        guard rule == .yield || rule == .waitAndYield, own.lists(own.id) else { return false }
        guard let leader = record.peer.leader, leader == own.leader else { return true }
        // It may not have noticed yet that its leader has begun anew. But if it has never accepted this member, its leader is a copy elsewhere.
        return leader == own.id && record.encounter.expected != nil
    }

    private func hasOtherLeader(_ record: Record, _ own: MemberHistory) -> Bool { record.peer.leader != nil && record.peer.leader != own.leader }

    private func isLongLed(_ record: Record) -> Bool { record.ledSince.map { record.renewedAt - $0 >= patience } == true }

    /// The callers with which that one would form a quorum. An entry that one of them has yet to apply may remove it.
    private func allies(of record: Record, _ own: MemberHistory) -> [Record] {
        dials.values.filter { $0.peer.view == .settled && $0.peer.lists(record.peer.id) && yields(to: $0, own) }
    }

    private func provesMajority(_ record: Record, _ own: MemberHistory) -> Bool {
        if isLongLed(record) { return true }
        guard let moment = record.heardSince else { return false }
        // Members that have run one after the other are no majority.
        let running: [Record] = allies(of: record, own).filter { $0.heardSince ?? .distantFuture <= moment && moment <= $0.renewedAt }
        return record.peer.isMajority(Set(running.map(\.peer.id)))
    }

    private func suggestsMistake(_ record: Record, _ own: MemberHistory) -> Bool {
        if own.isBlank, !record.peer.isBlank { return true }
        // A leader's word does not prove a majority yet. But a single voter has nobody to set against it, and a first write cannot be taken back.
        guard own.isOnlyVoter || own.isProvisional else { return false }
        return hasOtherLeader(record, own) || record.peer.isMajority(Set(allies(of: record, own).map(\.peer.id)))
    }

    // MARK: Exiting

    private func isBelieved(_ record: Record, _ own: Own) -> Bool {
        let peer: MemberHistory = record.peer
        if case .removed = record.encounter.answer, peer.id == own.history.leader { return true }
        if peer.leader != nil, own.contact == .lost { return true }
        guard own.history.voters.contains(peer.id) else { return false }
        let others: Set<MemberID> = own.history.voters.subtracting(refusals(of: own.history).map(\.peer.id))
        return own.hasNothingToLose || !own.history.isMajority(others)
    }

    private func isReplaced(_ own: MemberHistory) -> Bool {
        // A learner or a member with a site stays, because an operator may go on from it.
        guard own.voters.contains(own.id), !own.hasSites else { return false }
        let replacements: [MemberID: Record] = answers.filter { _, record in
            guard record.encounter.rule(for: own) == .exitIfReplaced, record.peer.leader != nil else { return false }
            guard Origin.conflict(record.peer.origin, with: own.origin) == nil else { return false }
            return !record.peer.isBlank || own.isBlank
        }
        return !own.isMajority(own.voters.subtracting(replacements.keys))
    }

    // MARK: For the status and the log

    /// The unproven ones.
    package func refusals(of own: MemberHistory) -> [Encounter] {
        let refusing: [MemberID: Record] = answers.filter { $0.value.encounter.rule(for: own) == .exitIfOutvoted }
        return Self.inOrder(refusing.merging(contradictions.mapValues(\.record)) { first, _ in first }).map(\.encounter)
    }

    /// The members that began with other data.
    package func strangers(to own: MemberHistory) -> [MemberID: Origin] { origins.strangers(to: own) }

    /// All peers with which this member disagrees.
    package func opponents(of own: MemberHistory) -> Set<MemberID> {
        let answering: [MemberID] = answers.filter { $0.value.encounter.rule(for: own) != .goOn }.map(\.key)
        let calling: [MemberID] = dials.filter { yields(to: $0.value, own) }.map(\.key)
        return Set(answering + calling).union(contradictions.keys).union(strangers(to: own).keys)
    }

    /// This member's, with what the peers that have accepted it know.
    package func descent(of own: MemberHistory) -> Descent { origins.descents.reduce(own.descent) { $0.merged(with: $1) } }

    private static func inOrder(_ records: [MemberID: Record]) -> [Record] { records.ordered { $0.key < $1.key }.map(\.value) }
}
