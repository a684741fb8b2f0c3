import EtcdBase
import Lease
import Raft
import StateMachine

/// What keeps leases right across a change of the leader. Owned by the replica's thread.
///
/// A leader answers a renewal only if a majority has confirmed it in a round of heartbeats that began at most half a tick before the renewal came.
/// Its successor is elected after that round, and so need not lengthen leases by more than a tick. A `SenderTerm` can replace the round.
///
/// A time to live, and the answer that a lease does not exist, need a round that began after the call came, like a linearizable read.
struct LeaseLeadership {
    /// The deadlines that a new leader asks its predecessor for.
    private struct Inheritance {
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
    private var confirmedContext: UInt64 = 0
    /// The unconfirmed rounds, oldest first. They overlap on a slow link, so that a renewal waits for only one round trip.
    private var rounds: [(context: UInt64, term: Term, beganAt: Instant)] = []
    /// Read barriers count from 1.
    private(set) var nextContext: UInt64 = 1 << 63
    private(set) var isConfirmationWanted = false
    /// A round has ended since the calls that wait were last looked at.
    private var hasNews = false

    /// The last term whose leader is known to answer only confirmed renewals.
    private var confirmingTerm = Term.zero
    /// Until then an upstream leader may answer renewals, although it was replaced.
    private var formerLeaderRenewsUntil: Instant?

    /// The last term in which this member kept the deadlines, and until when it keeps them for its successor.
    private var ledTerm = Term.zero
    private var keepsDeadlinesUntil = Instant.distantFuture
    private(set) var hasToldDeadlines = false
    private var inheritance: Inheritance?

    /// The leader proposes to revoke expired leases no sooner than this.
    private var nextExpiry: Instant
    /// The last revocation of a full batch: more leases may have expired.
    private(set) var lastOfBatch: UInt64?

    private let tick: Interval
    private let electionTimeout: Interval

    init(_ configuration: ReplicaConfiguration, now: Instant) {
        (tick, electionTimeout, nextExpiry) = (configuration.tick, configuration.electionTimeout, now)
    }

    static func owns(_ context: UInt64) -> Bool { context >= 1 << 63 }

    /// Whether the calls that wait may have to be looked at. During a round only once, when something else has changed.
    mutating func takeNews() -> Bool { exchange(&hasNews, with: false) || rounds.isEmpty }

    /// For a leader.
    func nextDeadline(now: Instant) -> Instant? { isConfirmationWanted || inheritance?.rest != nil ? now : inheritance?.asksAt }

    /// Whether a renewal that came at `arrival` may be answered. While renewals keep coming, the next round begins before it is needed.
    mutating func mayRenew(arrival: Instant) -> Bool {
        let tick = tick
        let isFresh = { (time: Instant?, parts: Int64) in time.map { (arrival - $0).scaled(by: parts) <= tick } ?? false }
        if !isFresh(rounds.last?.beganAt ?? confirmedAt, 4) { isConfirmationWanted = true }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.renewalUnconfirmed) { return true }
        #endif
        return isFresh(confirmedAt, 2)
    }

    /// Whether the round with this context, or a later one, has confirmed this leader. If none is under way, it asks for one.
    mutating func isConfirmed(since context: UInt64) -> Bool {
        if max(confirmedContext, rounds.last?.context ?? 0) < context { isConfirmationWanted = true }
        return confirmedContext >= context
    }

    mutating func confirm(with raft: inout RaftNode, now: Instant) {
        isConfirmationWanted = false
        guard raft.isLeader else { return }
        // The calls that wait ask again.
        do throws(RaftError) { try raft.readIndex(context: nextContext) } catch { return }
        rounds.append((nextContext, raft.term, now))
        nextContext += 1
    }

    mutating func confirmed(_ context: UInt64, _ raft: borrowing RaftNode) {
        // Raft passes the question of a former leader on to the next one.
        guard let position = rounds.firstIndex(where: { $0.context == context }), raft.isLeader, raft.term == rounds[position].term else { return }
        (confirmedAt, confirmedContext) = (rounds[position].beganAt, context)
        rounds.removeFirst(position + 1)
        hasNews = true
    }

    private mutating func reset() { (confirmedAt, confirmedContext, rounds, isConfirmationWanted, inheritance) = (nil, 0, [], false, nil) }

    // MARK: Changes of the leader

    /// This member leads, and has applied the first entry of its term. `previous`: the term before, and its leader.
    mutating func takeOver(_ lessor: inout Lessor, after previous: Term, from leader: MemberID, _ raft: borrowing RaftNode, now: Instant) {
        let (term, lastFencedTerm, byTransfer): (Term, Term, Bool) = (raft.term, raft.lastFencedTerm, raft.campaignedByTransfer)
        let isOnlyVoter: Bool = raft.isOnlyVoter
        precondition(raft.isLeader && !lessor.isPrimary, "a leader takes the leases over once")
        let wasConfirmed = previous != .zero && (previous == lastFencedTerm || previous == ledTerm)
        let least = wasConfirmed ? tick : electionTimeout
        // A leader that has handed over knows that it no longer leads.
        let isOver = isOnlyVoter || byTransfer && !wasConfirmed
        let renewsFor = isOver ? .zero : formerLeaderRenewsUntil.map { $0 - now } ?? .zero
        lessor.promote(extension: max(least, renewsFor), spreads: !wasConfirmed, now: now)
        reset()
        ledTerm = term
        guard byTransfer, previous != .zero, previous == lastFencedTerm, lessor.count > 0 else { return }
        inheritance = Inheritance(from: leader, term: previous, givesUpAt: now + electionTimeout, asksAt: now)
    }

    /// The leader of `term` answers only confirmed renewals.
    mutating func noteConfirming(_ term: Term) { confirmingTerm = term }

    /// This member has learnt that `term` is over; zero if a snapshot hides which terms are. An upstream leader that is cut off
    /// answers renewals for up to two election timeouts. Every member notes that, because the first successor may not last so long.
    mutating func noteEnd(of term: Term, now: Instant) {
        // The founding entries have term 1, in which nobody has led.
        guard term == .zero || term > Term(1) && term != confirmingTerm else { return }
        formerLeaderRenewsUntil = now + electionTimeout.scaled(by: 2)
    }

    mutating func giveUp(_ lessor: inout Lessor, now: Instant) {
        precondition(lessor.isPrimary)
        lessor.demote()
        reset()
        hasToldDeadlines = false
        keepsDeadlinesUntil = now + electionTimeout.scaled(by: 3)
    }

    // MARK: Deadlines of the predecessor

    var isInheriting: Bool { inheritance != nil }

    /// Part of every turn. Returns whom to ask for the deadlines of which term, if that is due.
    mutating func inherit(_ lessor: inout Lessor, now: Instant) -> (member: MemberID, term: Term)? {
        if keepsDeadlinesUntil <= now {
            keepsDeadlinesUntil = .distantFuture
            lessor.forgetFormerDeadlines()
        }
        guard let present = inheritance else { return nil }
        if let rest = present.rest {
            inheritSlice(of: rest, &lessor, now: now)
        } else if present.givesUpAt <= now {
            inheritance = nil
        } else if let time = present.asksAt, time <= now {
            inheritance?.asksAt = nil
            return (present.from, present.term)
        }
        return nil
    }

    mutating func deadlinesAnswered(of term: Term, _ answer: PeerAnswer, _ lessor: inout Lessor, now: Instant) {
        guard inheritance?.term == term else { return }
        switch answer {
        case .status(503, _):
            inheritance?.asksAt = now + .milliseconds(5)
            return
        case .body(let body):
            if body.count.isMultiple(of: Lessor.formerDeadlineBytes) { return inheritSlice(of: body, &lessor, now: now) }
        case .status, .unreachable: break
        }
        (inheritance, hasNews) = (nil, true)
    }

    /// So many deadlines take a few milliseconds. Those of later slices are longer by the time until then.
    private static let inheritedPerSlice = 16_384

    private mutating func inheritSlice(of deadlines: Bytes, _ lessor: inout Lessor, now: Instant) {
        precondition(lessor.isPrimary, "an inheritance ends with the leadership")
        let count = min(deadlines.count, Self.inheritedPerSlice * Lessor.formerDeadlineBytes)
        let slice = deadlines.slice(0, count: count)
        lessor.inherit(deadlines: slice.span, now: now)
        guard count == deadlines.count else {
            inheritance?.rest = deadlines.slice(count, count: deadlines.count - count)
            return
        }
        (inheritance, hasNews, nextExpiry) = (nil, true, now)
    }

    /// POST /leases/deadlines
    mutating func tellDeadlines(_ request: Request, _ batch: RequestBatch, _ state: inout ReplicatedState, now: Instant, _ responses: ResponseBuilder)
    {
        guard Bytes(batch.block, request.range).string == "\(ledTerm)", state.lessor.isPrimary || state.lessor.hasFormerDeadlines else {
            return responses.failPeer(request.ticket, status: 404, "this member has no deadlines of that term\n")
        }
        guard state.appliedTerm > ledTerm, !state.lessor.isPrimary else {
            return responses.failPeer(request.ticket, status: 503, "this member has not applied an entry of a later term yet\n")
        }
        hasToldDeadlines = true
        let start = responses.bytes.count
        state.lessor.appendFormerDeadlines(now: now, to: &responses.bytes)
        responses.finishMessage(request.ticket, from: start)
    }

    // MARK: Expiry

    /// When the next lease is to be revoked.
    func expiryDeadline(of lessor: borrowing Lessor) -> Instant? {
        guard let deadline = lessor.nextDeadline else { return nil }
        return max(deadline, nextExpiry)
    }

    /// Whether a round of expiries and checkpoints is due. If so, it counts as done.
    mutating func takeExpiryRound(now: Instant) -> Bool {
        guard nextExpiry <= now else { return false }
        nextExpiry = now + Lessor.expiryRound
        return true
    }

    /// So many revocations were proposed, and `last` is the id of the last one.
    mutating func noteBatch(count: Int, last: UInt64) { lastOfBatch = count < Lessor.expiriesPerRound ? nil : last }
}
