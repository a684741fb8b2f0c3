import EtcdBase
import Lease
import Raft

/// What keeps leases right across a change of the leader.
///
/// A leader answers a renewal only if a majority has confirmed it in a round of heartbeats that began at most half a tick before the renewal came.
/// Its successor is elected after that round, and so need not lengthen leases by more than a tick.
struct LeaseLeadership {
    /// The deadlines that a new leader asks its predecessor for.
    struct Inheritance {
        var from: MemberID
        var term: Term
        var givesUpAt: Instant
        /// Nil while the answer is awaited.
        var asksAt: Instant?
        /// What is still to be taken over of the answer.
        var rest: Bytes?
    }

    /// When the last round began that has confirmed this leader in its present term.
    private var confirmedAt: Instant?
    private var round: (context: UInt64, term: Term, beganAt: Instant)?
    /// Read barriers count from 1.
    private var nextContext: UInt64 = 1 << 63
    private(set) var isConfirmationWanted = false
    /// A round has ended since the calls that wait were last looked at.
    var hasNews = false

    /// The last term whose leader is known to answer only confirmed renewals.
    var confirmingTerm = Term.zero
    /// Until then a leader of etcd or of an earlier release may answer renewals, although it was replaced.
    var formerLeaderRenewsUntil: Instant?

    /// The last term in which this member kept the deadlines, and until when it keeps them for its successor.
    var ledTerm = Term.zero
    var keepsDeadlinesUntil = Instant.distantFuture
    var hasToldDeadlines = false
    var inheritance: Inheritance?

    static func owns(_ context: UInt64) -> Bool { context >= 1 << 63 }

    var isBeingConfirmed: Bool { round != nil }

    /// For a leader.
    func nextDeadline(now: Instant) -> Instant? { (isConfirmationWanted && round == nil) || inheritance?.rest != nil ? now : inheritance?.asksAt }

    /// Whether a renewal that came at `arrival` may be answered. While renewals keep coming, the next round begins before it is needed.
    mutating func mayRenew(arrival: Instant, tick: Interval) -> Bool {
        let isFresh = { (time: Instant?, parts: Int64) in time.map { (arrival - $0).scaled(by: parts) <= tick } ?? false }
        if !isFresh(round?.beganAt ?? confirmedAt, 4) { isConfirmationWanted = true }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.renewalUnconfirmed) { return true }
        #endif
        return isFresh(confirmedAt, 2)
    }

    mutating func confirm(with raft: inout RaftNode, now: Instant) {
        guard round == nil else { return }
        isConfirmationWanted = false
        guard raft.isLeader else { return }
        // The calls that wait ask again.
        do throws(RaftError) { try raft.readIndex(context: nextContext) } catch { return }
        round = (nextContext, raft.term, now)
        nextContext += 1
    }

    mutating func confirmed(_ context: UInt64, _ raft: borrowing RaftNode) {
        // Raft passes the question of a former leader on to the next one.
        guard let round, round.context == context, raft.isLeader, raft.term == round.term else { return }
        (confirmedAt, self.round, hasNews) = (round.beganAt, nil, true)
    }

    /// This member's time as the leader has begun or ended.
    mutating func reset() { (confirmedAt, round, isConfirmationWanted, inheritance) = (nil, nil, false, nil) }
}

extension Replica {
    /// This member leads, and has applied the first entry of its term.
    mutating func takeOverLeases() {
        let previous = fences.previousTerm
        let wasConfirmed = previous != .zero && (previous == raft.lastFencedTerm || previous == leaseLeadership.ledTerm)
        let least = wasConfirmed ? configuration.tick : configuration.electionTimeout
        // A leader that has handed over knows that it no longer leads.
        let isOver = raft.isOnlyVoter || raft.campaignedByTransfer && !wasConfirmed
        let renewsFor = isOver ? .zero : leaseLeadership.formerLeaderRenewsUntil.map { $0 - now } ?? .zero
        state.lessor.promote(extension: max(least, renewsFor), spreads: !wasConfirmed, now: now)
        leaseLeadership.reset()
        leaseLeadership.ledTerm = raft.term
        guard raft.campaignedByTransfer, previous != .zero, previous == raft.lastFencedTerm, state.lessor.count > 0 else { return }
        leaseLeadership.inheritance = .init(from: leadership.previous, term: previous, givesUpAt: now + configuration.electionTimeout, asksAt: now)
    }

    /// This member has learnt that `term` is over; zero if a snapshot hides which terms are. A leader of etcd or of an earlier release that is cut off
    /// answers renewals for up to two election timeouts. Every member notes that, because the first successor may not last so long.
    mutating func noteEnd(of term: Term) {
        // The founding entries have term 1, in which nobody has led.
        guard term == .zero || term > Term(1) && term != leaseLeadership.confirmingTerm else { return }
        leaseLeadership.formerLeaderRenewsUntil = now + configuration.electionTimeout.scaled(by: 2)
    }

    mutating func giveUpLeases() {
        state.lessor.demote()
        leaseLeadership.reset()
        leaseLeadership.hasToldDeadlines = false
        leaseLeadership.keepsDeadlinesUntil = now + configuration.electionTimeout.scaled(by: 3)
    }

    /// This member has led, and its successor may still ask for the deadlines.
    package var owesLeaseDeadlines: Bool {
        state.lessor.hasFormerDeadlines && state.lessor.count > 0 && !leaseLeadership.hasToldDeadlines && raft.leaderKeepsFences
    }

    /// The deadlines of leases may still be brought forward. Until then this leader neither tells them nor hands them on.
    package var isInheritingLeases: Bool {
        raft.isLeader && (state.lessor.isPrimary ? leaseLeadership.inheritance != nil : raft.campaignedByTransfer)
    }

    /// Part of every turn.
    mutating func inheritLeases(into effects: inout Effects) {
        if leaseLeadership.keepsDeadlinesUntil <= now {
            leaseLeadership.keepsDeadlinesUntil = .distantFuture
            state.lessor.forgetFormerDeadlines()
        }
        guard let inheritance = leaseLeadership.inheritance else { return }
        if let rest = inheritance.rest { return inheritSlice(of: rest) }
        guard now < inheritance.givesUpAt else { return leaseLeadership.inheritance = nil }
        guard let time = inheritance.asksAt, time <= now else { return }
        leaseLeadership.inheritance?.asksAt = nil
        ask(inheritance.from, .peerLeaseDeadlines, Bytes("\(inheritance.term)"), for: .leaseDeadlines(inheritance.term), into: &effects)
    }

    mutating func leaseDeadlinesAnswered(of term: Term, _ answer: PeerAnswer) {
        guard leaseLeadership.inheritance?.term == term else { return }
        switch answer {
        case .status(503, _):
            leaseLeadership.inheritance?.asksAt = now + .milliseconds(5)
            return
        case .body(let body):
            if body.count.isMultiple(of: Lessor.formerDeadlineBytes) { return inheritSlice(of: body) }
        case .status, .unreachable: break
        }
        endInheritance()
    }

    /// So many deadlines take a few milliseconds. Those of later slices are longer by the time until then.
    private static let inheritedPerSlice = 16_384

    private mutating func inheritSlice(of deadlines: Bytes) {
        let count = min(deadlines.count, Self.inheritedPerSlice * Lessor.formerDeadlineBytes)
        let slice = deadlines.slice(0, count: count)
        state.lessor.inherit(deadlines: slice.span, now: now)
        guard count == deadlines.count else {
            leaseLeadership.inheritance?.rest = deadlines.slice(count, count: deadlines.count - count)
            return
        }
        leadership.nextLeaseExpiry = now
        endInheritance()
    }

    private mutating func endInheritance() {
        leaseLeadership.inheritance = nil
        leaseLeadership.hasNews = true
    }

    /// POST /leases/deadlines
    mutating func tellLeaseDeadlines(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) {
        let term = leaseLeadership.ledTerm
        guard Bytes(batch.block, request.range).string == "\(term)", state.lessor.isPrimary || state.lessor.hasFormerDeadlines else {
            return responses.failPeer(request.ticket, status: 404, "this member has no deadlines of that term\n")
        }
        guard state.appliedTerm > term, !state.lessor.isPrimary else {
            return responses.failPeer(request.ticket, status: 503, "this member has not applied an entry of a later term yet\n")
        }
        leaseLeadership.hasToldDeadlines = true
        let start = responses.bytes.count
        state.lessor.appendFormerDeadlines(now: now, to: &responses.bytes)
        responses.finishMessage(request.ticket, from: start)
    }
}
