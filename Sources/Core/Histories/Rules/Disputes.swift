import EtcdBase

/// Remembers what each peer has said last, and for how long. It decides nothing, and does no I/O.
package struct Disputes: Sendable {
    private struct Record {
        var encounter: Encounter
        var renewedAt: Instant
        /// Since when the peer has disagreed with this member and has had a leader.
        var ledSince: Instant?

        func isFresh(_ now: Instant) -> Bool { now - renewedAt < Disputes.lifetime }
    }

    /// By the caller.
    private var dials: [MemberID: Record] = [:]
    /// By the member that was dialled.
    private var answers: [MemberID: Record] = [:]
    /// Peers whose log contradicts this member's. Their messages of that term are ignored.
    private var contradictions: [MemberID: (record: Record, term: Term)] = [:]
    /// When a peer in service last accepted this member, while this member is a newcomer.
    private var acceptedIntoServiceAt: Instant?
    /// A leader without a quorum steps down within this time.
    private let patience: Interval

    /// A peer that is refused dials again at least once a second.
    private static let lifetime: Interval = .seconds(5)
    /// Anybody can dial under any id.
    private static let callersMax: Int = 256
    /// How long a newcomer waits for the dials and answers of peers that are running.
    package static let listeningTime: Interval = .milliseconds(1500)
    /// How long a forced start waits for a peer that has stopped it before, and that may still be booting after a power cut.
    package static let bootTime: Interval = .seconds(15)

    package init(patience: Interval) { self.patience = patience }

    /// Whether the evidence will stay the same until the next dial.
    package func isAtRest(now: Instant) -> Bool { dials.isEmpty && contradictions.isEmpty && !answers.values.contains { $0.isFresh(now) } }

    package mutating func note(_ encounter: Encounter, own: MemberHistory, now: Instant) {
        let isAnswer: Bool = encounter.answer != nil
        let earlier: Record? = isAnswer ? answers[encounter.target] : dials[encounter.peer.id]
        var record = Record(encounter: encounter, renewedAt: now)
        if encounter.peer.leader != nil, !encounter.isRoutine(for: own) {
            record.ledSince = earlier.flatMap { $0.isFresh(now) ? $0.ledSince : nil } ?? now
        }
        if encounter.answer == .accepted, encounter.peer.isInService, own.isNewcomer { acceptedIntoServiceAt = now }
        if isAnswer {
            answers[encounter.target] = record
        } else if earlier != nil || dials.count < Self.callersMax {
            dials[encounter.peer.id] = record
        }
    }

    /// This member is in service, so it has finished joining its peers.
    package mutating func noteService() { acceptedIntoServiceAt = nil }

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

    /// Forgets the callers that have stopped dialling, the answers of removed members, and contradictions of other terms than `term`.
    package mutating func age(removed: Set<MemberID>, term: Term, now: Instant) {
        dials = dials.filter { $0.value.isFresh(now) }
        answers = answers.filter { !removed.contains($0.key) }
        contradictions = contradictions.filter { $0.value.record.isFresh(now) && $0.value.term == term && !removed.contains($0.key) }
    }

    package func evidence(for standing: Standing, now: Instant) -> Evidence {
        // A fenced peer serves nothing, so it matters only if it is about to be forced together with this member.
        func isHeard(_ peer: MemberHistory) -> Bool { !peer.isFenced || (peer.isForcing && standing.history.isForcing) }
        let isJoining: Bool = acceptedIntoServiceAt.map { now - $0 < Self.lifetime || !standing.isLeaderless } ?? false
        func meetings(_ records: [MemberID: Record]) -> [Evidence.Meeting] {
            let current: [Record] = Self.inOrder(records).filter { $0.isFresh(now) && isHeard($0.encounter.peer) }
            return current.map { Evidence.Meeting(encounter: $0.encounter, dial: $0.encounter.dial(standing.history), provesQuorum: isLongLed($0)) }
        }
        let ofCluster: [MemberID: Record] = answers.filter { !$0.value.encounter.isWithSuccessor }
        return Evidence(
            standing: standing, callers: meetings(dials), answers: meetings(ofCluster), lastAnswers: Self.inOrder(ofCluster).map(\.encounter),
            contradictions: Self.inOrder(contradictions.mapValues(\.record)).map(\.encounter), isJoiningServingPeers: isJoining,
            successors: meetings(answers.filter(\.value.encounter.isWithSuccessor)))
    }

    private func isLongLed(_ record: Record) -> Bool { record.ledSince.map { record.renewedAt - $0 >= patience } == true }

    private static func inOrder(_ records: [MemberID: Record]) -> [Record] { records.ordered { $0.key < $1.key }.map(\.value) }
}
