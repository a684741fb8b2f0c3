import Auth
import Cluster
import EtcdBase
import MVCC
import Raft
import StoreV2

/// The peers that say at present that this member must not go on.
struct Accusers {
    private struct Record {
        var accusation: Accusation
        var since: Instant
        var renewedAt: Instant
        /// The peer's log contradicts this member's, and its messages of this term are ignored. Zero for other charges.
        var term: Term
        var nextLine: Instant
    }

    private var records: [MemberID: Record] = [:]

    /// Peers repeat their word with every dial or heartbeat, at least once a second.
    private static let lifetime = Interval.seconds(10)
    private static let lineInterval = Interval.seconds(30)

    var isEmpty: Bool { records.isEmpty }
    var count: Int { records.count }
    var peers: Set<MemberID> { Set(records.keys) }
    /// Ascending by peer.
    var accusations: [Accusation] { records.values.map(\.accusation).sorted { $0.peer < $1.peer } }

    mutating func note(_ accusation: Accusation, term: Term = .zero, now: Instant) {
        // Where the charge is true, the other peers soon repeat it.
        let nextLine = records[accusation.peer]?.nextLine ?? (term == .zero ? now + .seconds(2) : now)
        records[accusation.peer] = Record(accusation: accusation, since: now, renewedAt: now, term: term, nextLine: nextLine)
    }

    /// Whether the message is to be ignored. A leader without a quorum steps down, so one that still leads after `stepDownTime` has a quorum.
    mutating func ignores(_ message: borrowing Message, stepDownTime: Interval, now: Instant) -> Bool {
        guard var record = records[message.from], record.term != .zero, record.term == message.term else { return false }
        record.renewedAt = now
        record.accusation.hasQuorum = (message.kind == .heartbeat || message.kind == .append) && now - record.since >= stepDownTime
        records[message.from] = record
        return true
    }

    /// Forgets the peers that have ceased to repeat their word, those that were removed, and contradictions of terms before `term`.
    mutating func age(removed: Set<MemberID>, term: Term, now: Instant) {
        records = records.filter { peer, record in
            now - record.renewedAt < Self.lifetime && !removed.contains(peer) && (record.term == .zero || record.term == term)
        }
    }

    /// Whether the log is to be told of this peer again.
    mutating func takeLine(about peer: MemberID, now: Instant) -> Bool {
        guard let time = records[peer]?.nextLine, time <= now else { return false }
        records[peer]?.nextLine = now + Self.lineInterval
        return true
    }
}

/// Whether a member ends because of what a peer says: the one that is wrong goes, and never the majority (`Cluster/Membership/Accusation.swift`).
extension Replica {
    var standing: Standing {
        let voters = (state.membership.sorted + published.joined).filter { !$0.isLearner }.map(\.id)
        let hasHadLeader = isWithoutDatabase || raft.term(at: raft.lastIndex).map { $0 > Term(1) } == true
        // An entry that is not applied yet may be a write that another member has acknowledged.
        let isCurrent: Bool = early.hasCaughtUp && state.applied == raft.lastIndex
        let isEmpty = isCurrent && state.store.currentRevision <= 1 && !state.v2.isStored && !state.auth.isEnabled
        return Standing(voters: Set(voters), leader: raft.leader, isLeaderless: isLeaderless, isBlank: !hasHadLeader || isEmpty)
    }

    /// The sender's log and this member's cannot both be right.
    mutating func noteContradiction(_ refusal: Refusal) {
        sites.doubt(refusal.from)
        accusers.note(Accusation(by: refusal.from, .otherData(refusal.description), hasQuorum: false), term: raft.term, now: now)
    }

    /// Part of every turn.
    mutating func weighAccusations(into effects: inout Effects) {
        guard !accusers.isEmpty, leadership.stopsAt != .distantFuture else { return }
        // Its data has yet to be exported.
        guard !sites.isShutOut else { return accusers = Accusers() }
        accusers.age(removed: state.membership.removed, term: raft.term, now: now)
        let (standing, peers, accusations) = (standing, accusers.peers, accusers.accusations)
        if let believed = accusations.first(where: { standing.believes($0, accusers: peers) }) { return end(for: believed, into: &effects) }
        for accusation in accusations where accusers.takeLine(about: accusation.peer, now: now) {
            effects.errors.append(doubt(accusation))
        }
    }

    private mutating func end(for accusation: Accusation, into effects: inout Effects) {
        switch accusation.charge {
        case .otherData(let text): effects.fatal = text
        case .removed(let spare):
            if let spare { effects.errors.append("\(Advice.replacedBySpare). The spare is member \(spare.hex)") }
            effects.errors.append("the member has been permanently removed from the cluster, says member \(accusation.peer.hex)")
            leadership.stopsAt = .distantFuture
            effects.stopped = true
        }
    }

    private func doubt(_ accusation: Accusation) -> String {
        let urls = state.membership[accusation.peer].map { " at \($0.peerURLs.joined(separator: ","))" } ?? ""
        let charge =
            switch accusation.charge {
            case .removed: "it says that this member was removed"
            case .otherData: "its data contradicts that of this member"
            }
        return "member \(accusation.peer.hex)\(urls) disputes this member's place in the cluster: \(charge). This member ends only if a quorum "
            + "agrees. If it goes on with a leader, the other one has the wrong data, perhaps of an earlier cluster: stop that one, and replace it. "
            + Advice.keepData
    }
}
