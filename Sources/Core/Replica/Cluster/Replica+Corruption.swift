import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// Compares this member's data with that of the others. There is one comparison at a time:
///
/// ```
///   due ─▶ own hash (computed, or kept from a compaction) ─▶ hashes of the others ─▶ everything committed by now is applied
///       ─▶ for the whole data: own hash again ─▶ verdict
/// ```
struct CorruptionMonitor {
    enum Kind: Equatable {
        /// Compares this member with the others before it serves clients.
        case initial
        /// The leader compares the whole data every `--corrupt-check-time`.
        case periodic
        /// The leader compares the hashes that all members computed during a compaction.
        case compaction
        /// Under the alarm, the leader compares the whole data again. The alarm ends if all members have the same.
        case recheck
    }

    struct Comparison {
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
    }

    var underWay: Comparison?
    var nextNumber: UInt64 = 1
    /// Whether the comparison before serving clients is not done yet.
    var isInitialDue = false
    /// That comparison has found a difference, and too few voters have answered to tell who is right. It is repeated at `nextInitial`.
    var isContested = false
    var nextInitial = Instant(nanoseconds: .min)
    var nextPeriodic = Instant.distantFuture
    var nextCompaction = Instant.distantFuture
    /// All members agree on the compactions up to this revision.
    var checkedRevision: Int64 = 0
    /// Compactions whose hashes may differ between healthy members.
    var incomparable: Set<Int64> = []
    /// Hashes of compactions that are still to be compared in this round, newest first.
    var candidates: [KeyValueHash] = []

    private(set) var nextRecheck = Instant(nanoseconds: .min)
    private var recheckPause = Interval.zero

    static let recheckPauseMax = Interval.seconds(60)

    mutating func endInitial() { (isInitialDue, isContested) = (false, false) }

    mutating func recheckSoon() { (nextRecheck, recheckPause) = (Instant(nanoseconds: .min), .zero) }

    /// Each pause is twice the last, since all members read their whole database.
    mutating func recheckLater(atLeast least: Interval = .seconds(1), now: Instant) {
        recheckPause = min(max(least, recheckPause.scaled(by: 2)), Self.recheckPauseMax)
        nextRecheck = now + recheckPause
    }
}

extension Replica {
    mutating func scheduleCorruptionChecks() {
        monitors.corruption.isInitialDue = configuration.initialCorruptCheck
        if let interval = configuration.corruptCheckInterval { monitors.corruption.nextPeriodic = now + interval }
        if let interval = configuration.compactHashCheckInterval { monitors.corruption.nextCompaction = now + interval }
    }

    /// Part of every turn.
    mutating func checkForCorruption(into effects: inout Effects) {
        settleComparison(into: &effects)
        guard monitors.corruption.underWay == nil, !isInstalling, !isWithoutDatabase else { return }
        if monitors.corruption.isInitialDue {
            guard monitors.corruption.nextInitial <= now else { return }
            begin(.initial, into: &effects)
            if monitors.corruption.underWay == nil { monitors.corruption.endInitial() }
        } else if monitors.corruption.nextPeriodic <= now, let interval = configuration.corruptCheckInterval {
            monitors.corruption.nextPeriodic = now + interval
            if raft.isLeader { begin(.periodic, into: &effects) }
        } else if monitors.corruption.nextCompaction <= now, let interval = configuration.compactHashCheckInterval {
            monitors.corruption.nextCompaction = now + interval
            guard raft.isLeader else { return }
            let (checked, incomparable) = (monitors.corruption.checkedRevision, monitors.corruption.incomparable)
            monitors.corruption.candidates = state.store.rememberedHashes
                .filter { $0.revision > checked && !incomparable.contains($0.revision) }.sorted { $0.revision > $1.revision }
            compareNextCompaction(into: &effects)
        } else if !state.alarms.isEmpty, raft.isLeader, monitors.corruption.nextRecheck <= now, isCurrent, !corruptionsFound.isEmpty {
            monitors.corruption.recheckLater(now: now)
            begin(.recheck, into: &effects)
        }
    }

    /// The alarms of the kind CORRUPT that no operator has raised.
    private var corruptionsFound: [Alarms.Alarm] {
        guard state.alarms.isRaised(Alarms.corrupt) else { return [] }
        let held = state.heldAlarms
        return state.alarms.all(kind: Alarms.corrupt).filter { !held.contains($0) }
    }

    private mutating func begin(_ kind: CorruptionMonitor.Kind, into effects: inout Effects) {
        guard let inputs = try? state.store.hashInputs(revision: 0, readsValues: false) else { return }
        hash(for: newComparison(kind), inputs, into: &effects)
    }

    private mutating func hash(for number: UInt64, _ inputs: HashInputs, into effects: inout Effects) {
        sealOpenBatch(into: &effects)
        jobs.start(comparison: number, inputs, into: &effects)
    }

    private mutating func newComparison(_ kind: CorruptionMonitor.Kind) -> UInt64 {
        precondition(monitors.corruption.underWay == nil, "there is one comparison at a time")
        let number = monitors.corruption.nextNumber
        monitors.corruption.nextNumber += 1
        monitors.corruption.underWay = .init(number: number, kind: kind, term: raft.term)
        return number
    }

    /// A compaction is complete. If no key was alive at its revision, its hash cannot be compared: a member that has not compacted yet
    /// includes a tombstone that the others leave out (formats.md §4.5, §5.1).
    mutating func noteCompaction(_ revision: Int64) {
        monitors.corruption.incomparable.formIntersection(state.store.rememberedHashes.map(\.revision))
        if !state.store.hasLiveKeys(at: revision) { monitors.corruption.incomparable.insert(revision) }
    }

    private mutating func compareNextCompaction(into effects: inout Effects) {
        guard !monitors.corruption.candidates.isEmpty else { return }
        let hash = monitors.corruption.candidates.removeFirst()
        let number = newComparison(.compaction)
        askForHashes(
            number, HashReport(hash: hash.hash, compactRevision: hash.compactRevision, revision: 0, hashRevision: hash.revision),
            into: &effects)
    }

    /// This member's hash is computed, or that failed.
    mutating func ownHashed(_ number: UInt64, _ result: JobResult, _ inputs: HashInputs, into effects: inout Effects) {
        guard let comparison = monitors.corruption.underWay, comparison.number == number else { return }
        guard case .hash(let hash) = result else {
            if comparison.kind == .initial { monitors.corruption.endInitial() }
            monitors.corruption.underWay = nil
            return
        }
        let report = HashReport(
            hash: hash, compactRevision: inputs.compactRevision, revision: inputs.currentRevision, hashRevision: inputs.revision)
        if comparison.isRepeated { concludePeriodic(comparison, again: report) } else { askForHashes(number, report, into: &effects) }
    }

    private mutating func askForHashes(_ number: UInt64, _ own: HashReport, into effects: inout Effects) {
        monitors.corruption.underWay?.own = own
        let others = state.membership.sorted.map(\.id).filter { $0 != configuration.memberID }
        monitors.corruption.underWay?.waitingFor.formUnion(others)
        let request = HashReport.request(revision: own.hashRevision)
        for member in others { ask(member, .peerHashKV, request, for: .hash(comparison: number), into: &effects) }
        if others.isEmpty { monitors.corruption.underWay?.settleAt = raft.committed }
    }

    mutating func hashAnswered(_ number: UInt64, from member: MemberID, _ answer: PeerAnswer) {
        guard monitors.corruption.underWay?.number == number else { return }
        let awaited = monitors.corruption.underWay?.waitingFor.remove(member)
        precondition(awaited != nil, "each member is asked once in a comparison")
        var report: HashReport?
        // Whatever answers at the address of a member that does not follow this leader may have the data of another cluster.
        let isFollower = raft.memberStatus(of: member).map { $0.match > .zero && $0.silentTicks <= configuration.electionTicks } == true
        let counts = monitors.corruption.underWay?.kind == .initial || isFollower
        if counts, case .body(let body) = answer { report = try? HashReport(json: body.span) }
        monitors.corruption.underWay?.answers.append(.init(member: member, report: report))
        if monitors.corruption.underWay?.waitingFor.isEmpty == true { monitors.corruption.underWay?.settleAt = raft.committed }
    }

    private mutating func settleComparison(into effects: inout Effects) {
        guard let comparison = monitors.corruption.underWay, let settleAt = comparison.settleAt, settleAt <= state.applied,
            !comparison.isRepeated, !isInstalling, let own = comparison.own
        else { return }
        precondition(comparison.waitingFor.isEmpty)
        monitors.corruption.underWay = nil
        switch comparison.kind {
        case .initial: concludeInitial(own, comparison.answers, into: &effects)
        case .periodic:
            guard raft.isLeader, raft.term == comparison.term, let inputs = try? state.store.hashInputs(revision: 0, readsValues: false) else {
                return
            }
            monitors.corruption.underWay = comparison
            monitors.corruption.underWay?.isRepeated = true
            hash(for: comparison.number, inputs, into: &effects)
        case .recheck:
            let agree = comparison.answers.allSatisfy { $0.report?.compactRevision == own.compactRevision && $0.report?.hash == own.hash }
            guard raft.isLeader, raft.term == comparison.term, agree, comparison.answers.count + 1 == state.membership.members.count else { return }
            endCorruption(corruptionsFound)
        case .compaction:
            guard raft.isLeader, raft.term == comparison.term else { return }
            let verdict = HashComparison.compaction(leader: configuration.memberID, own: own, comparison.answers)
            for member in verdict.corrupt { raiseCorruption(of: member) }
            if verdict.corrupt.isEmpty, !verdict.isComplete { return compareNextCompaction(into: &effects) }
            monitors.corruption.candidates = []
            if verdict.corrupt.isEmpty { monitors.corruption.checkedRevision = max(monitors.corruption.checkedRevision, own.hashRevision) }
        }
    }

    private mutating func concludePeriodic(_ comparison: CorruptionMonitor.Comparison, again: HashReport) {
        precondition(comparison.kind == .periodic && comparison.isRepeated)
        monitors.corruption.underWay = nil
        // In another term, another leader may have committed more.
        guard let own = comparison.own, raft.isLeader, raft.term == comparison.term else { return }
        let verdict = HashComparison.periodic(leader: configuration.memberID, own: own, again: again, comparison.answers)
        for member in verdict.corrupt { raiseCorruption(of: member) }
    }

    private mutating func concludeInitial(_ own: HashReport, _ answers: [HashComparison.Answer], into effects: inout Effects) {
        monitors.corruption.endInitial()
        let mismatches = HashComparison.mismatches(own: own, answers)
        guard !mismatches.isEmpty else { return }
        let text =
            "\(configuration.memberID.hex) found data inconsistency with peers: at revision \(own.hashRevision) its hash \(own.hash) differs from "
            + "that of \(mismatches.map(\.hex).joined(separator: ", ")). "
        let standing = standing
        let silent = answers.filter { $0.report?.compactRevision != own.compactRevision }.map(\.member)
        if standing.voters.isDisjoint(with: mismatches) || standing.hasQuorum(without: mismatches + silent) {
            effects.errors.append(text + "No majority is against this member, which goes on. Replace the others. " + Advice.keepData)
        } else if standing.hasQuorum(without: mismatches) {
            effects.errors.append(text + "It serves no clients until enough voters answer to tell who is right. Start those that are down")
            (monitors.corruption.isInitialDue, monitors.corruption.isContested) = (true, true)
            monitors.corruption.nextInitial = now + configuration.patience
        } else {
            effects.fatal =
                text + "If the others agree with each other, remove this member from the cluster and add it anew with an empty data directory. "
                + Advice.keepData
        }
    }

    /// `member`: zero if it is unknown which member is corrupt.
    private mutating func raiseCorruption(of member: MemberID) {
        let alarm = Alarms.Alarm(member: member, kind: Alarms.corrupt)
        guard !state.alarms.all(kind: Alarms.corrupt).contains(alarm) else { return }
        monitors.corruption.recheckLater(atLeast: CorruptionMonitor.recheckPauseMax, now: now)
        propose(.activate, alarm)
    }

    // MARK: Answering others

    /// GET /members/hashkv
    mutating func peerHashKV(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) {
        let responses = effects.responses[Int(batch.loop)]
        let revision: Int64
        do throws(JSONError) {
            revision = try HashReport.requestedRevision(json: batch.block.span.subscripted(request.range))
        } catch {
            return responses.failPeer(request.ticket, status: 400, "error unmarshalling request")
        }
        if let remembered = state.store.rememberedHash(of: revision) {
            let report = HashReport(
                hash: remembered.hash, compactRevision: remembered.compactRevision, revision: state.store.currentRevision,
                hashRevision: remembered.revision)
            return respondHash(report, request.ticket, responses)
        }
        do throws(StoreError) {
            startJob(.hashKV(try state.store.hashInputs(revision: revision, readsValues: false)), for: request, batch.loop, into: &effects)
        } catch {
            let text = CallError(error).text
            let inner = text.hasPrefix("etcdserver: ") ? String(text.dropFirst("etcdserver: ".count)) : text
            responses.failPeer(request.ticket, status: 400, inner)
        }
    }

    func respondHash(_ report: HashReport, _ ticket: UInt64, _ responses: ResponseBuilder) {
        responses.answer(ticket, text: report.json)
    }
}
