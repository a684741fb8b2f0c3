import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// The calls about leases that wait, under ascending numbers. Decides when the leader is asked, and when a call is given up. Owned by the replica's
/// thread.
///
/// Only the leader keeps the deadlines of leases. The other members ask it over HTTP (http.tsv, `/leases`, `/leases/internal`). Without a leader
/// there may be thousands of calls, so that a turn looks at them only when something may have changed for one of them.
struct ForwardedLeaseCalls {
    enum Step { case wait, askLeader, giveUp }

    private struct Waiting {
        let call: ForwardedLeaseCall
        /// Nil: the leader was asked and has not answered yet.
        var nextTry: Instant?

        var dueAt: Instant { min(call.deadline, nextTry ?? call.deadline) }
    }

    private var waiting: [UInt64: Waiting] = [:]
    private var next: UInt64 = 1
    /// When the first call is to be repeated or given up, or earlier.
    private var nextLook = Instant.distantFuture
    private let countMax: Int
    /// Long lists of keys for the pool of readers.
    var reads: [ReadWork] = []
    /// Those, and the ones that the readers have.
    private(set) var longListings: Int = 0

    /// The time between two attempts (limits.tsv, "leader-forward retry interval (lease renew over HTTP)").
    private static let retryInterval = Interval.milliseconds(50)

    init(countMax: Int) { self.countMax = countMax }

    /// Nil if no call waits.
    var nextDeadline: Instant? { waiting.isEmpty ? nil : nextLook }

    var inOrder: [(number: UInt64, call: ForwardedLeaseCall)] { waiting.ordered { $0.key < $1.key }.map { ($0.key, $0.value.call) } }

    func isWithLeader(_ number: UInt64) -> Bool { waiting[number].map { $0.nextTry == nil } ?? false }

    /// `nextStep` has to follow. That schedules the call, so a new call causes no look at all the others.
    mutating func add(_ call: ForwardedLeaseCall) throws(CallError) -> UInt64 {
        guard waiting.count < countMax else { throw .grpc(.requestTooManyRequests) }
        next += 1
        waiting[next - 1] = Waiting(call: call, nextTry: call.arrival)
        return next - 1
    }

    private mutating func set(_ number: UInt64, _ call: ForwardedLeaseCall, nextTry: Instant?) {
        precondition(number < next)
        let entry = Waiting(call: call, nextTry: nextTry)
        waiting[number] = entry
        nextLook = min(nextLook, entry.dueAt)
    }

    /// The call was answered.
    mutating func remove(_ number: UInt64) {
        let removed = waiting.removeValue(forKey: number)
        precondition(removed != nil, "a call is answered once")
    }

    /// For a call that this member cannot answer now. It is with the leader once at a time, and another member's call is never passed on.
    mutating func nextStep(of number: UInt64, hasOtherLeader: Bool, now: Instant) -> Step {
        guard let entry = waiting[number] else { preconditionFailure("the call was answered") }
        guard now < entry.call.deadline else {
            remove(number)
            return .giveUp
        }
        guard let nextTry = entry.nextTry, nextTry <= now else { return .wait }
        let canAsk = hasOtherLeader && !entry.call.isFromPeer
        set(number, entry.call, nextTry: canAsk ? nil : now + Self.retryInterval)
        return canAsk ? .askLeader : .wait
    }

    /// Passes the leader's answer on. If it is of no use, the call is repeated. `responses`: by client loop.
    mutating func answered(
        _ number: UInt64, _ answer: PeerAnswer, _ state: inout ReplicatedState, stamp: ResponseStamp, now: Instant, _ responses: [ResponseBuilder]
    ) {
        guard let entry = waiting[number] else { return }
        precondition(entry.nextTry == nil, "only a question gets an answer")
        if relay(answer, to: entry.call, stamp: stamp, &state, now: now, responses[Int(entry.call.loop)]) { return remove(number) }
        set(number, entry.call, nextTry: now + Self.retryInterval)
    }

    /// False if the answer is a failure, cannot be decoded, or is for another lease.
    private mutating func relay(
        _ answer: PeerAnswer, to call: ForwardedLeaseCall, stamp: ResponseStamp, _ state: inout ReplicatedState, now: Instant,
        _ responses: ResponseBuilder
    ) -> Bool {
        switch answer {
        case .body(let body) where call.isRenewal:
            guard let response = try? Etcdserverpb.LeaseKeepAliveResponse(decoding: body.span), response.id == call.lease.rawValue else {
                return false
            }
            call.answerRenewal(ttl: response.ttl, stamp: stamp, state, responses)
        case .body(let body):
            guard let found = try? LeaseInternal.response(body.span) else { return false }
            return begin(LeaseListing(found, for: call, stamp: stamp, &state, now: now), responses)
        case .status(404, _): call.answerNotFound(stamp: stamp, state, responses)
        case .status, .unreachable: return false
        }
        return true
    }

    /// A short one is answered at once. False: it is of no use.
    mutating func begin(_ listing: LeaseListing, _ responses: ResponseBuilder) -> Bool {
        guard listing.isLong else { return listing.answer(responses) }
        reads.append(ReadWork(task: .leaseKeys(listing)))
        longListings += 1
        return true
    }

    mutating func finish(_ listing: LeaseListing, _ responses: [ResponseBuilder]) {
        longListings -= 1
        let responses: ResponseBuilder = responses[Int(listing.call.loop)]
        if !listing.answer(responses) { listing.call.giveUp(hasLeader: true, responses) }
    }

    /// Another member leads. The former leader may never answer, and if it does, there is no call of that number any more.
    mutating func askAgain(now: Instant) {
        for (_, entry) in exchange(&waiting, with: [:]).ordered(by: { $0.key < $1.key }) {
            next += 1
            set(next - 1, entry.call, nextTry: now)
        }
    }

    /// All calls were looked at.
    mutating func looked() { nextLook = waiting.values.map(\.dueAt).min() ?? .distantFuture }
}
