import EtcdBase
import MVCC
import Membership
import Raft

/// Compares this member's data with that of the others. There is one comparison at a time:
///
/// ```
///   due ─▶ own hash (computed, or kept from a compaction) ─▶ hashes of the others ─▶ everything committed by now is applied
///       ─▶ for the whole data: own hash again ─▶ verdict
/// ```
package struct CorruptionMonitor {
    /// `ReplicaConfiguration` describes the fields.
    package struct Configuration {
        let memberID: MemberID
        let electionTicks: Int
        let patience: Interval
        package var initialCorruptCheck: Bool = false
        package var corruptCheckInterval: Interval?
        package var compactHashCheckInterval: Interval?

        package init(memberID: MemberID, electionTicks: Int, patience: Interval) {
            self.memberID = memberID
            self.electionTicks = electionTicks
            self.patience = patience
        }
    }

    /// What it needs of the replicated state, beside the store.
    package struct Facts {
        let applied: LogIndex
        let membership: Membership
        let alarms: Alarms
        /// The alarms of the kind CORRUPT that no operator has raised.
        let corruptionsFound: [Alarms.Alarm]
        /// The member has caught up with its leader.
        let isCurrent: Bool

        /// `held`: the alarms that an operator has raised.
        package init(applied: LogIndex, membership: Membership, alarms: Alarms, held: [Alarms.Alarm], isCurrent: Bool) {
            self.applied = applied
            self.membership = membership
            self.alarms = alarms
            corruptionsFound = alarms.all(kind: Alarms.corrupt).filter { !held.contains($0) }
            self.isCurrent = isCurrent
        }
    }

    private enum Kind: Equatable {
        /// Compares this member with the others before it serves clients.
        case initial
        /// The leader compares the whole data every `--corrupt-check-time`.
        case periodic
        /// The leader compares the hashes that all members computed during a compaction.
        case compaction
        /// Under the alarm, the leader compares the whole data again. The alarm ends if all members have the same.
        case recheck
    }

    private struct Comparison {
        var number: UInt64
        var kind: Kind
        var term: Term
        /// Nil until it is computed.
        var own: HashReport?
        var waitingFor: Set<MemberID> = []
        var answers: [HashComparison.Answer] = []
        /// The leader's commit index when the last answer came. It must be applied before the answers are compared.
        var settleAt: LogIndex?
        /// The whole data is being hashed a second time.
        var isRepeated = false
        /// No key was alive when it began.
        var isOfEmptyStore: Bool = false
        /// A hash that is complete, and not looked at yet.
        var computed: HashReport?
    }

    package enum Step {
        case hash(comparison: UInt64, HashInputs)
        case ask(comparison: UInt64, [MemberID], request: Bytes)
        case raise([Alarms.Alarm])
        case end([Alarms.Alarm])
        /// An error for the log.
        case report(String)
        /// The member must exit for this reason.
        case exit(String)
    }

    private let configuration: Configuration
    private var underWay: Comparison?
    private var nextNumber: UInt64 = 1
    /// Whether the comparison before serving clients is not done yet.
    package private(set) var isInitialDue = false
    /// That comparison has found a difference, and too few voters have answered to tell who is right. It is repeated at `nextInitial`.
    package private(set) var isContested = false
    private var nextInitial = Instant(nanoseconds: .min)
    private var nextPeriodic = Instant.distantFuture
    private var nextCompaction = Instant.distantFuture
    /// All members agree on the compactions up to this revision.
    private var checkedRevision: Int64 = 0
    /// Compactions whose hashes may differ between healthy members.
    private var incomparable: Set<Int64> = []
    /// Hashes of compactions that are still to be compared in this round, newest first.
    private var candidates: [KeyValueHash] = []

    private var nextRecheck = Instant(nanoseconds: .min)
    private var recheckPause = Interval.zero

    /// Without an alarm, `nextStep` has nothing to do before this time.
    package private(set) var dueAt: Instant = .distantFuture

    private static let recheckPauseMax = Interval.seconds(60)

    package init(_ configuration: Configuration, now: Instant) {
        self.configuration = configuration
        isInitialDue = configuration.initialCorruptCheck
        if let interval = configuration.corruptCheckInterval { nextPeriodic = now + interval }
        if let interval = configuration.compactHashCheckInterval { nextCompaction = now + interval }
        updateDueTime()
    }

    private mutating func endInitial() { (isInitialDue, isContested) = (false, false) }

    package mutating func recheckSoon() { (nextRecheck, recheckPause) = (Instant(nanoseconds: .min), .zero) }

    /// Each pause is twice the last, since all members read their whole database.
    private mutating func recheckLater(atLeast least: Interval = .seconds(1), now: Instant) {
        recheckPause = min(max(least, recheckPause.scaled(by: 2)), Self.recheckPauseMax)
        nextRecheck = now + recheckPause
    }

    private mutating func updateDueTime() {
        let isBusy: Bool = underWay != nil || isInitialDue
        dueAt = isBusy ? Instant(nanoseconds: .min) : min(nextPeriodic, nextCompaction)
    }

    /// What the member has to do next. Call it until it returns nil.
    package mutating func nextStep(_ raft: borrowing RaftNode, _ store: borrowing Store, _ facts: Facts, now: Instant) -> Step? {
        defer { updateDueTime() }
        if let step = advance(raft, store, facts, now: now) { return step }
        return begin(raft, store, facts, now: now)
    }

    /// Whether the hash that the compaction to this revision has made may be compared with another member's.
    package func isComparable(_ revision: Int64) -> Bool { !incomparable.contains(revision) }

    /// A compaction is complete. If no key was alive at its revision, its hash cannot be compared: a member that has not compacted yet
    /// includes a tombstone that the others leave out (formats.md §4.5, §5.1).
    package mutating func noteCompaction(_ revision: Int64, _ store: borrowing Store) {
        incomparable.formIntersection(store.rememberedHashes.map(\.revision))
        if !store.hasLiveKeys(at: revision) { incomparable.insert(revision) }
    }

    // MARK: The beginning

    private mutating func begin(_ raft: borrowing RaftNode, _ store: borrowing Store, _ facts: Facts, now: Instant) -> Step? {
        let (term, isLeader): (Term, Bool) = (raft.term, raft.isLeader)
        guard underWay == nil else { return nil }
        if isInitialDue { return nextInitial <= now ? begin(.initial, term, store) : nil }
        if nextPeriodic <= now, let interval = configuration.corruptCheckInterval {
            nextPeriodic = now + interval
            return isLeader ? begin(.periodic, term, store) : nil
        }
        if nextCompaction <= now, let interval = configuration.compactHashCheckInterval {
            nextCompaction = now + interval
            guard isLeader else { return nil }
            candidates = store.rememberedHashes
                .filter { $0.revision > checkedRevision && !incomparable.contains($0.revision) }.ordered { $0.revision > $1.revision }
            return compareNextCompaction(raft, facts.membership)
        }
        guard isLeader, nextRecheck <= now, facts.isCurrent, !facts.corruptionsFound.isEmpty else { return nil }
        recheckLater(now: now)
        return begin(.recheck, term, store)
    }

    private mutating func begin(_ kind: Kind, _ term: Term, _ store: borrowing Store) -> Step? {
        guard let inputs = try? store.hashInputs(revision: 0, readsValues: false) else {
            endInitial()
            return nil
        }
        let number: UInt64 = newComparison(kind, term)
        underWay?.isOfEmptyStore = !store.hasLiveKeys(at: inputs.revision)
        return .hash(comparison: number, inputs)
    }

    private mutating func newComparison(_ kind: Kind, _ term: Term) -> UInt64 {
        precondition(underWay == nil, "there is one comparison at a time")
        defer { nextNumber += 1 }
        underWay = Comparison(number: nextNumber, kind: kind, term: term)
        return nextNumber
    }

    private mutating func compareNextCompaction(_ raft: borrowing RaftNode, _ membership: Membership) -> Step? {
        guard !candidates.isEmpty else { return nil }
        let hash: KeyValueHash = candidates.removeFirst()
        let own: HashReport = HashReport(hash: hash.hash, compactRevision: hash.compactRevision, revision: 0, hashRevision: hash.revision)
        return ask(newComparison(.compaction, raft.term), own, membership, committed: raft.committed)
    }

    // MARK: The hashes

    /// This member's hash is computed. Nil: that has failed.
    package mutating func hashed(_ number: UInt64, _ hash: UInt32?, _ inputs: HashInputs) {
        guard underWay?.number == number else { return }
        guard let hash else {
            underWay = nil
            return endInitial()
        }
        underWay?.computed = HashReport(
            hash: hash, compactRevision: inputs.compactRevision, revision: inputs.currentRevision, hashRevision: inputs.revision)
    }

    private mutating func ask(_ number: UInt64, _ own: HashReport, _ membership: Membership, committed: LogIndex) -> Step {
        let others: [MemberID] = membership.sorted.map(\.id).filter { $0 != configuration.memberID }
        underWay?.own = own
        underWay?.waitingFor = Set(others)
        if others.isEmpty { underWay?.settleAt = committed }
        return .ask(comparison: number, others, request: HashReport.request(revision: own.hashRevision))
    }

    /// `body` is nil if the member has refused, or could not be reached.
    package mutating func answered(_ number: UInt64, by member: MemberID, _ body: Bytes?, _ raft: borrowing RaftNode) {
        guard underWay?.number == number else { return }
        let awaited: MemberID? = underWay?.waitingFor.remove(member)
        precondition(awaited != nil, "each member is asked once in a comparison")
        var report: HashReport?
        // Whatever answers at the address of a member that does not follow this leader may have the data of another cluster.
        let isFollower: Bool = raft.memberStatus(of: member).map { $0.match > .zero && $0.silentTicks <= configuration.electionTicks } == true
        if underWay?.kind == .initial || isFollower, let body { report = try? HashReport(json: body.span) }
        underWay?.answers.append(.init(member: member, report: report))
        if underWay?.waitingFor.isEmpty == true { underWay?.settleAt = raft.committed }
    }

    // MARK: The verdict

    /// The next step of the comparison that is under way.
    private mutating func advance(_ raft: borrowing RaftNode, _ store: borrowing Store, _ facts: Facts, now: Instant) -> Step? {
        guard var comparison = underWay else { return nil }
        underWay?.computed = nil
        guard let own = comparison.own else {
            guard let computed = comparison.computed else { return nil }
            return ask(comparison.number, computed, facts.membership, committed: raft.committed)
        }
        guard let settleAt = comparison.settleAt, settleAt <= facts.applied, !comparison.isRepeated || comparison.computed != nil else { return nil }
        underWay = nil
        // In another term, another leader may have committed more.
        guard comparison.kind == .initial || raft.isLeader && raft.term == comparison.term else { return nil }
        switch comparison.kind {
        case .initial: return concludeInitial(own, comparison.answers, facts.membership, now: now)
        case .periodic:
            // The others may have answered with the hash of that compaction, which cannot be compared (`noteCompaction`).
            if comparison.isOfEmptyStore, store.compactRevision > own.compactRevision { return nil }
            if let again = comparison.computed {
                return raise(HashComparison.periodic(leader: raft.id, own: own, again: again, comparison.answers).corrupt, facts.alarms, now: now)
            }
            guard let inputs = try? store.hashInputs(revision: 0, readsValues: false) else { return nil }
            comparison.isRepeated = true
            underWay = comparison
            return .hash(comparison: comparison.number, inputs)
        case .recheck:
            let agree: Bool = comparison.answers.allSatisfy { $0.report?.compactRevision == own.compactRevision && $0.report?.hash == own.hash }
            return agree && comparison.answers.count + 1 == facts.membership.members.count ? .end(facts.corruptionsFound) : nil
        case .compaction:
            let verdict = HashComparison.compaction(leader: raft.id, own: own, comparison.answers)
            if verdict.corrupt.isEmpty, !verdict.isComplete { return compareNextCompaction(raft, facts.membership) }
            candidates = []
            if verdict.corrupt.isEmpty { checkedRevision = max(checkedRevision, own.hashRevision) }
            return raise(verdict.corrupt, facts.alarms, now: now)
        }
    }

    private mutating func concludeInitial(
        _ own: HashReport, _ answers: [HashComparison.Answer], _ membership: Membership, now: Instant
    ) -> Step? {
        endInitial()
        let mismatches = HashComparison.mismatches(own: own, answers)
        guard !mismatches.isEmpty else { return nil }
        let text =
            "\(configuration.memberID.hex) found data inconsistency with peers: at revision \(own.hashRevision) its hash \(own.hash) differs from "
            + "that of \(mismatches.map(\.hex).joined(separator: ", ")). "
        let silent = answers.filter { $0.report?.compactRevision != own.compactRevision }.map(\.member)
        if !membership.voters.contains(where: { mismatches.contains($0.id) }) || membership.hasQuorum(without: mismatches + silent) {
            return .report(
                text + "No majority disagrees with this member, so it keeps serving. Replace the members whose hash differs. " + Advice.keepData)
        }
        guard membership.hasQuorum(without: mismatches) else {
            return .exit(
                text
                    + "If the others agree with each other, remove this member from the cluster and add it again with an empty data directory and "
                    + "--wal-dir. "
                    + Advice.keepData)
        }
        (isInitialDue, isContested) = (true, true)
        nextInitial = now + configuration.patience
        return .report(
            text + "It serves no clients until enough voters respond to determine which data is correct. Start the voters that are down")
    }

    /// A member is zero if it is unknown which one is corrupt.
    private mutating func raise(_ members: [MemberID], _ raised: Alarms, now: Instant) -> Step? {
        let alarms: [Alarms.Alarm] = members.map { Alarms.Alarm(member: $0, kind: Alarms.corrupt) }.filter { !raised.all().contains($0) }
        guard !alarms.isEmpty else { return nil }
        recheckLater(atLeast: Self.recheckPauseMax, now: now)
        return .raise(alarms)
    }
}
