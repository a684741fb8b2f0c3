import EtcdBase
import EtcdWire

/// Decides what a member does about peers of another history, and about peers that say that it must not go on (ARCHITECTURE §6). Does no I/O.
///
/// A peer may be the one that is wrong: a process that is left from an earlier cluster has the same ids. So its word counts only if a quorum stands behind it,
/// or if this member has nothing to lose. Takeovers are for `TakeoverNews`.
package struct Disputes: Sendable {
    /// The texts say why, and what to do.
    package enum Verdict: Sendable, Equatable {
        case goOn
        /// It serves no clients for as long as the cause lasts.
        case diverged(String)
        /// It takes no part any more, also after a restart. It passes the fence on to the members that the other history does not dial.
        case fenced(String, with: [UInt64] = [])
        case exit(String)
        case removed(by: MemberID, spare: MemberID?)
    }

    /// What this member knows of a leader.
    package enum Contact: Sendable {
        /// It has applied an entry of the leader's term.
        case current
        case awaited
        /// It has had none for longer than elections take.
        case lost
    }

    private struct Record {
        var encounter: Encounter
        var renewedAt: Instant
        /// Since when the two have had leaders of their own.
        var ledSince: Instant?
        /// The members with which the peer would form a quorum. Empty unless this member had another leader when it was told.
        var supported: [UInt64] = []
        /// The peer's log contradicts this member's, and its messages of this term are ignored. Zero for other findings.
        var term: Term = .zero
    }

    /// Nil until a member that joins has taken its leader's. Go members have none.
    package var origin: Origin?
    private var origins: [MemberID: (origin: Origin, isYounger: Bool)] = [:]
    /// Peers that say that this member must not go on.
    private var claims: [MemberID: Record] = [:]
    /// Peers of an older or a younger history.
    private var rivals: [MemberID: Record] = [:]
    /// As of the last `age`.
    private var removed: Set<MemberID> = []
    /// A leader without a quorum steps down within this time.
    private let patience: Interval

    /// Peers repeat their word with every dial or heartbeat, at least once a second.
    private static let lifetime: Interval = .seconds(10)

    package init(origin: Origin?, patience: Interval) { (self.origin, self.patience) = (origin, patience) }

    package var hasClaims: Bool { !claims.isEmpty }
    /// All peers with which this member disagrees.
    package var peers: Set<MemberID> { Set(strangers).union(claims.keys).union(rivals.keys) }
    /// Those that began with other data, ascending.
    private var strangers: [MemberID] { origins.filter { Origin.conflict($0.value.origin, with: origin) != nil }.keys.ordered() }

    /// `leader`: this member's.
    package mutating func note(_ encounter: Encounter, leader: MemberID, now: Instant) {
        var record: Record = Record(encounter: encounter, renewedAt: now)
        switch encounter.finding {
        case .origin(let theirs, let isYounger): origins[encounter.peer] = theirs.map { ($0, isYounger) }
        case .removed, .otherData: claims[encounter.peer] = record
        case .older(let theirs), .younger(let theirs):
            if leader != .zero, theirs.leader != leader.rawValue {
                // An entry that it has yet to apply may remove one of them.
                if theirs.appliedIndex == theirs.lastIndex || theirs.appliedTerm == theirs.term && theirs.leader != 0 {
                    record.supported = theirs.members
                }
                if theirs.leader != 0 { record.ledSince = rivals[encounter.peer]?.ledSince ?? now }
            }
            rivals[encounter.peer] = theirs.shutOut || theirs.lacksData ? nil : record
        case .successor: break
        }
    }

    /// The peer's log and this member's cannot both be right.
    package mutating func noteContradiction(_ text: String, by peer: MemberID, term: Term, now: Instant) {
        claims[peer] = Record(encounter: Encounter(with: peer, .otherData(text)), renewedAt: now, ledSince: now, term: term)
    }

    /// Whether a message of this peer and term is to be ignored. `leads`: only a leader sends such a message.
    package mutating func ignores(_ peer: MemberID, term: Term, leads: Bool, now: Instant) -> Bool {
        guard var record = claims[peer], record.term != .zero, record.term == term else { return false }
        record.renewedAt = now
        record.encounter.hasQuorum = leads && isLongLed(record)
        claims[peer] = record
        return true
    }

    private func isLongLed(_ record: Record) -> Bool { record.ledSince.map { record.renewedAt - $0 >= patience } == true }

    /// Forgets the peers that have ceased to repeat their word, what removed members have said, and contradictions of other terms than `term`.
    package mutating func age(removed: Set<MemberID>, term: Term, now: Instant) {
        self.removed = removed
        origins = origins.filter { !removed.contains($0.key) }
        rivals = rivals.filter { peer, record in
            // The word of an older history stays: a forced start has removed all of its members.
            if case .younger = record.encounter.finding, removed.contains(peer) { return false }
            return now - record.renewedAt < Self.lifetime
        }
        claims = claims.filter { now - $1.renewedAt < Self.lifetime && !removed.contains($0) && ($1.term == .zero || $1.term == term) }
    }

    // MARK: The verdict

    package func verdict(_ own: Sitepb.MemberState, _ contact: Contact) -> Verdict {
        verdictOnClaims(own, contact) ?? verdictOnYounger(own) ?? verdictOnOlder(own, contact) ?? verdictOnOrigins(own) ?? .goOn
    }

    private func verdictOnClaims(_ own: Sitepb.MemberState, _ contact: Contact) -> Verdict? {
        // The first leader has term 2. An entry that is not applied yet may be a write that another member has acknowledged.
        let losesNothing: Bool = own.lastTerm <= 1 || own.blank && own.appliedIndex == own.lastIndex && contact != .awaited
        let isOutvoted: Bool = losesNothing || !own.hasQuorum { claims[MemberID($0.id)] == nil }
        for claim in claims.values.map(\.encounter).ordered(by: { $0.peer < $1.peer }) {
            let isVoter: Bool = own.listed.contains { $0.id == claim.peer.rawValue && !$0.isLearner }
            let isBelieved: Bool = claim.hasQuorum && contact == .lost || isVoter && isOutvoted
            if case .otherData(let text) = claim.finding, isBelieved { return .exit(text) }
            if case .removed(let spare) = claim.finding, isBelieved || claim.peer.rawValue == own.leader {
                return .removed(by: claim.peer, spare: spare)
            }
        }
        return nil
    }

    private func verdictOnYounger(_ own: Sitepb.MemberState) -> Verdict? {
        // A member that has not announced itself goes through the members of the past.
        guard let me = own.listed.first(where: { $0.id == own.id && !$0.clientURLs.isEmpty }) else { return nil }
        var replaced: [MemberID] = []
        for (peer, record) in rivals.ordered(by: { $0.key < $1.key }) {
            guard case .younger(let theirs) = record.encounter.finding, theirs.leader != 0, !theirs.blank || own.blank else { continue }
            if theirs.prevails(overOlder: own) {
                return .fenced("the cluster was restored or forced at the address of member \(peer.hex), and goes on there")
            }
            if !strangers.contains(peer) { replaced.append(peer) }
        }
        // A learner or a member with a site stays, because an operator may go on from it.
        guard let peer = replaced.first, !me.isLearner, me.site.isEmpty, !own.hasQuorum(of: { !replaced.contains(MemberID($0.id)) }) else {
            return nil
        }
        return .exit(
            "member \(peer.hex) has another data directory than before, and works in a cluster without this member: that cluster was founded anew, and "
                + "this data directory is left from the earlier one. To join the new cluster, move the directory away, and add this member as a new "
                + "one. Keep the directory if the earlier cluster's data is needed: it may hold the last copy")
    }

    private func verdictOnOlder(_ own: Sitepb.MemberState, _ contact: Contact) -> Verdict? {
        guard let me = own.listed.first(where: { $0.id == own.id }) else { return nil }
        var verdict: Verdict?
        for (peer, record) in rivals.ordered(by: { $0.key < $1.key }) {
            guard case .older(let theirs) = record.encounter.finding, theirs.counts(me), !own.prevails(overOlder: theirs) else { continue }
            let place: String = "member \(peer.hex)" + (theirs.listed.first { $0.id == theirs.id }?.peerURLs.first.map { " at \($0)" } ?? "")
            if contact == .current, isLongLed(record) || theirs.hasQuorum(of: { rivals[MemberID($0.id)]?.supported.contains(theirs.id) == true }) {
                return .fenced(
                    "it was bootstrapped empty, restored, forced or started on an old copy of its data, but a majority of its cluster runs and counts "
                        + "it as a member, says \(place)",
                    with: own.listed.filter { !theirs.counts($0) }.map(\.id))
            }
            // A member that was removed may name its former leader for a moment. A forced start of etcd looks like such removals.
            if own.rewoundAt == 0, removed.contains(peer) { continue }
            // A leader's word does not prove a majority yet, but a single voter has nobody to set against it.
            guard own.blank && !theirs.blank || theirs.leader != 0 && own.hasQuorum(of: { $0.id == own.id }) else { continue }
            verdict = .diverged(
                "this member \(own.blank ? "is empty" : "began anew") and serves no clients, because \(place) has the cluster's data and counts it as a "
                    + "member. To keep that data, stop this member, and replace it. To go on without that data, stop that member")
        }
        return verdict
    }

    private func verdictOnOrigins(_ own: Sitepb.MemberState) -> Verdict? {
        let others: [Etcdserverpb.Member] = own.listed.filter { strangers.contains(MemberID($0.id)) }
        guard !others.isEmpty, let origin else { return nil }
        let isDoubted: Bool = others.contains { !$0.isLearner && origins[MemberID($0.id)]?.isYounger == false }
        // Empty members that are a majority would otherwise serve an empty cluster in place of the restored one.
        if origin.isEmpty, own.lastTerm == 1, !own.hasHeardLeader {
            return .exit("\(difference(own)). Restore the same snapshot for this member too, into a new data directory. \(Self.advice)")
        }
        // A Go member tells no origin, and follows either side.
        let hasQuorum: Bool = own.hasQuorum { !others.contains($0) && (!isDoubted || $0.id == own.id || origins[MemberID($0.id)] != nil) }
        return hasQuorum ? nil : .diverged("\(difference(own)). This member serves no clients. \(Self.advice)")
    }

    // MARK: For the log

    private static let advice: String =
        "Keep all data directories and snapshots, and decide which data is the right one. Then either stop all members and restore the same snapshot "
        + "on each into a new directory, or, if a majority has the right data, remove the others from the cluster and add them again with empty directories"

    private func difference(_ own: Sitepb.MemberState) -> String {
        let others: [String] = strangers.map { id in
            "member \(id.hex) (\"\(own.listed.first { $0.id == id.rawValue }?.name ?? "")\") with \(origins[id]?.origin.description ?? "")"
        }
        return "this member began with \(origin?.description ?? ""), but \(others.joined(separator: ", "))"
    }

    /// What a member that goes on has to report.
    package func complaints(_ own: Sitepb.MemberState) -> [String] {
        let doubts: [String] = claims.ordered { $0.key < $1.key }.map { peer, record in
            let urls: String = own.listed.first { $0.id == peer.rawValue }.map { " at \($0.peerURLs.joined(separator: ","))" } ?? ""
            let charge: String =
                if case .removed = record.encounter.finding { "it says that this member was removed" } else {
                    "its data contradicts that of this member"
                }
            return "member \(peer.hex)\(urls) disputes this member's place in the cluster: \(charge). This member ends only if a quorum "
                + "agrees. If it goes on with a leader, the other one has the wrong data, perhaps of an earlier cluster: stop that one, and replace it. "
                + Advice.keepData
        }
        return doubts + (strangers.isEmpty ? [] : ["\(difference(own)). They are refused. \(Self.advice)"])
    }
}
