import Auth
import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// A call about a lease that cannot be answered at once, because the leader must answer it, or because this leader must first apply
/// what is committed.
struct ForwardedLeaseCall {
    /// Of method leaseKeepAlive or leaseTimeToLive; for another member's client peerLeaseKeepAlive or peerLeaseTimeToLive. It keeps
    /// the caller, on whose permissions it depends which keys are named.
    var origin: WaitingRequest
    var lease: LeaseID
    var withKeys: Bool
    /// The store's revision when the call arrived. The answer to a renewal names it.
    var revision: Int64
    /// What was committed then. It is applied before the call is answered here.
    var committed: LogIndex
    var arrival: Instant
    var deadline: Instant
    var nextTry: Instant
    /// The leader was asked and has not answered yet.
    var isAsked = false

    func tried(isAsked: Bool, nextTry: Instant) -> ForwardedLeaseCall {
        var copy = self
        (copy.isAsked, copy.nextTry) = (isAsked, nextTry)
        return copy
    }

    var ticket: UInt64 { origin.request.ticket }
    var loop: UInt8 { origin.loop }
    private var method: RequestMethod { origin.request.method }

    var dueAt: Instant { isAsked ? deadline : min(deadline, nextTry) }

    var isFromPeer: Bool { method == .peerLeaseKeepAlive || method == .peerLeaseTimeToLive }
    var isRenewal: Bool { method == .leaseKeepAlive || method == .peerLeaseKeepAlive }
}

/// The calls that wait, under ascending numbers. Without a leader there may be thousands, so that a turn looks at them only when
/// something may have changed for one of them.
struct ForwardedLeaseCalls {
    private(set) var waiting: [UInt64: ForwardedLeaseCall] = [:]
    private var next: UInt64 = 1
    /// When the first call is to be repeated or given up, or earlier.
    private(set) var nextLook = Instant.distantFuture

    subscript(number: UInt64) -> ForwardedLeaseCall? { waiting[number] }

    mutating func add(_ call: ForwardedLeaseCall) -> UInt64 {
        defer { next += 1 }
        set(next, call)
        return next
    }

    mutating func set(_ number: UInt64, _ call: ForwardedLeaseCall) {
        precondition(number <= next)
        waiting[number] = call
        nextLook = min(nextLook, call.dueAt)
    }

    mutating func remove(_ number: UInt64) { waiting[number] = nil }

    /// Another member leads. The former leader may never answer, and if it does, there is no call of that number any more.
    mutating func askAgain(now: Instant) {
        for (_, call) in exchange(&waiting, with: [:]).sorted(by: { $0.key < $1.key }) { _ = add(call.tried(isAsked: false, nextTry: now)) }
    }

    /// When a call is to be repeated or given up.
    var nextDeadline: Instant? { waiting.isEmpty ? nil : nextLook }

    mutating func looked() { nextLook = waiting.values.map(\.dueAt).min() ?? .distantFuture }
}

/// Only the leader keeps the deadlines of leases. The other members ask it over HTTP (http.tsv, `/leases`, `/leases/internal`).
extension Replica {
    /// How long another member's call waits for this leader to apply what is committed
    /// (limits.tsv, "lease renew / time-to-live local wait").
    private static let peerPatience = Interval.seconds(1)
    /// The time between two attempts (limits.tsv, "leader-forward retry interval (lease renew over HTTP)").
    private static let retryInterval = Interval.milliseconds(50)

    mutating func keepAlive(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let message = try decoded(Etcdserverpb.LeaseKeepAliveRequest.self, batch.block.span.subscripted(request.range))
        try ask(LeaseID(message.id), withKeys: false, request, batch, into: &effects)
    }

    mutating func timeToLive(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let message = try decoded(Etcdserverpb.LeaseTimeToLiveRequest.self, batch.block.span.subscripted(request.range))
        try ask(LeaseID(message.id), withKeys: message.keys, request, batch, into: &effects)
    }

    mutating func peerKeepAlive(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) {
        do throws(CallError) { try keepAlive(request, batch, into: &effects) } catch { refusePeer(request, batch, error, effects) }
    }

    mutating func peerTimeToLive(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) {
        do throws(CallError) {
            let message = try LeaseInternal.request(batch.block.span.subscripted(request.range))
            try ask(LeaseID(message.id), withKeys: message.keys, request, batch, into: &effects)
        } catch {
            refusePeer(request, batch, error, effects)
        }
    }

    private func refusePeer(_ request: Request, _ batch: RequestBatch, _ error: CallError, _ effects: borrowing Effects) {
        let responses = effects.responses[Int(batch.loop)]
        if case .malformed = error {
            responses.failPeer(request.ticket, status: 400, "error unmarshalling request\n")
        } else {
            responses.failPeer(request.ticket, status: 500, error.text + "\n")
        }
    }

    private mutating func ask(
        _ lease: LeaseID, withKeys: Bool, _ request: Request, _ batch: RequestBatch, into effects: inout Effects
    ) throws(CallError) {
        var call = ForwardedLeaseCall(
            origin: WaitingRequest(request, of: batch), lease: lease, withKeys: withKeys, revision: state.store.currentRevision,
            committed: raft.committed, arrival: now, deadline: now, nextTry: now)
        call.deadline = now + (call.isFromPeer ? Self.peerPatience : configuration.requestTimeout)
        if state.auth.isEnabled, !call.isFromPeer { try state.requireUser(try user(call.origin.caller, in: call.origin.block)) }
        if answerHere(call, into: effects) { return }
        if call.isRenewal { try checkKeys(of: call, .write) }
        if isLeaderless { throw .noLeader }
        guard leaseCalls.waiting.count < configuration.forwardedLeaseCallsMax else { throw .grpc(.requestTooManyRequests) }
        forward(leaseCalls.add(call), call, into: &effects)
    }

    /// Whether this member leads and has applied the grants and revocations up to this entry.
    private func knowsLeases(through index: LogIndex) -> Bool {
        reads.leadership == .undoubted && raft.isLeader && state.lessor.isPrimary && state.applied >= index
            && raft.term(at: raft.committed) == raft.term
    }

    /// The process or its machine may have stood still: otherwise there is a turn for each tick. No renewal was served meanwhile, so that the time
    /// does not count against the leases. After an election timeout a leader may have been succeeded, and leases may have expired there. It
    /// answers calls about leases again when a majority has confirmed it.
    mutating func noticePause(_ now: Instant) {
        let pause = now - self.now
        guard pause > configuration.tick.scaled(by: 2) else { return }
        disk.reset()
        leaderWatch.postpone(by: pause)
        // It may have been a jump of the clock, which would shorten them.
        state.lessor.forgetFormerDeadlines()
        guard raft.isLeader else { return }
        if pause >= configuration.electionTimeout { reads.confirmLeadership(with: &raft) }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.leaseRunsDuringPause) { return }
        #endif
        state.lessor.postponeDeadlines(by: pause)
    }

    // MARK: Answering here

    /// False if the call must wait, or the leader must answer it.
    private mutating func answerHere(_ call: ForwardedLeaseCall, into effects: borrowing Effects) -> Bool {
        guard knowsLeases(through: call.committed), mayAnswer(call) else {
            if call.isRenewal, state.lessor.isPrimary, (try? checkKeys(of: call, .write)) != nil { state.lessor.keep(call.lease, now: now) }
            guard call.isFromPeer, !raft.isLeader else { return false }
            let status = call.isRenewal ? 400 : 500
            effects.responses[Int(call.loop)].failPeer(call.ticket, status: status, "not a primary lessor\n")
            return true
        }
        return call.isRenewal ? renewHere(call, effects) : tellTimeToLive(call, effects)
    }

    private mutating func mayAnswer(_ call: ForwardedLeaseCall) -> Bool {
        guard call.isRenewal else { return !isInheritingLeases }
        return raft.isOnlyVoter || leaseLeadership.mayRenew(arrival: call.arrival, tick: configuration.tick)
    }

    /// Who renews a lease keeps its keys alive, and needs permission to write them. Another member has checked that for its clients.
    private mutating func checkKeys(of call: ForwardedLeaseCall, _ kind: Authpb.Permission.Kind) throws(CallError) {
        guard state.auth.isEnabled, !call.isFromPeer else { return }
        let user = try user(call.origin.caller, in: call.origin.block)
        try state.checkLeaseKeys(call.lease, kind, state.leaseAccess(user))
    }

    private mutating func renewHere(_ call: ForwardedLeaseCall, _ effects: borrowing Effects) -> Bool {
        do throws(CallError) { try checkKeys(of: call, .write) } catch {
            effects.responses[Int(call.loop)].fail(call.ticket, error)
            return true
        }
        switch state.lessor.renew(call.lease, now: now) {
        case .renewed(let ttl):
            counted.leaseRenewals += 1
            answerRenewal(call, ttl: ttl, effects)
        case .awaitsClearing(let mustPropose):
            if mustPropose { proposeCheckpoints([(call.lease, 0)]) }
            state.lessor.keep(call.lease, now: now)
            return false
        case .unknown: answerRenewal(call, ttl: nil, effects)
        // The lease may continue under another leader if its revocation is lost.
        case .expired, .notPrimary: return false
        }
        return true
    }

    private mutating func tellTimeToLive(_ call: ForwardedLeaseCall, _ effects: borrowing Effects) -> Bool {
        // A lease may have a million keys.
        if call.withKeys, turn.isSpent { return false }
        var response = Etcdserverpb.LeaseTimeToLiveResponse()
        response.id = call.lease.rawValue
        do throws(LeaseError) {
            let status = try state.lessor.timeToLive(call.lease, withKeys: call.withKeys, now: now)
            response.ttl = status.ttl
            response.grantedTTL = status.grantedTTL
            response.keys = status.keys.map(\.array)
            noteList(bytes: status.keys.reduce(0) { $0 + 16 + $1.count })
            answerTimeToLive(call, response, effects)
        } catch {
            guard error != .notPrimary else { return false }
            answerTimeToLive(call, nil, effects)
        }
        return true
    }

    /// `ttl`: nil if there is no such lease.
    private func answerRenewal(_ call: ForwardedLeaseCall, ttl: Int64?, _ effects: borrowing Effects) {
        let responses = effects.responses[Int(call.loop)]
        var response = Etcdserverpb.LeaseKeepAliveResponse()
        response.id = call.lease.rawValue
        if call.isFromPeer {
            guard let ttl else { return responses.failPeer(call.ticket, status: 404, "lease not found\n") }
            response.ttl = ttl
            return responses.answer(call.ticket, response)
        }
        let start = responses.bytes.count
        response.header = state.header(stamp)
        response.header?.revision = call.revision
        response.ttl = ttl ?? 0
        response.encode(into: &responses.bytes)
        responses.finishStreamMessage(call.ticket, from: start, shared: nil)
    }

    private mutating func answerTimeToLive(_ call: ForwardedLeaseCall, _ found: Etcdserverpb.LeaseTimeToLiveResponse?, _ effects: borrowing Effects) {
        let responses = effects.responses[Int(call.loop)]
        if call.isFromPeer {
            guard let found else { return responses.failPeer(call.ticket, status: 404, "lease not found\n") }
            let start = responses.bytes.count
            LeaseInternal.encode(found, into: &responses.bytes)
            return responses.finishMessage(call.ticket, from: start)
        }
        do throws(CallError) { try checkRead(found?.keys ?? [], for: call) } catch { return responses.fail(call.ticket, error) }
        var response = found ?? .with { $0.ttl = -1 }
        response.id = call.lease.rawValue
        response.header = state.header(stamp)
        responses.answer(call.ticket, response)
    }

    /// The keys that an answer names. The leader knows them better than this member does.
    private mutating func checkRead(_ keys: [[UInt8]], for call: ForwardedLeaseCall) throws(CallError) {
        guard state.auth.isEnabled, !keys.isEmpty else { return }
        let access = state.leaseAccess(try user(call.origin.caller, in: call.origin.block))
        for key in keys { try state.checkRead(access, key.rawSpan, RawSpan()) }
    }

    // MARK: Asking the leader

    /// Asks the leader, if there is another one. Otherwise the call waits.
    private mutating func forward(_ number: UInt64, _ call: ForwardedLeaseCall, into effects: inout Effects) {
        precondition(!call.isAsked, "a call is with the leader once at a time")
        let canAsk = !call.isFromPeer && raft.leader != .zero && raft.leader != configuration.memberID
        leaseCalls.set(number, call.tried(isAsked: canAsk, nextTry: now + Self.retryInterval))
        guard canAsk else { return }
        if call.isRenewal {
            let request = Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = call.lease.rawValue }.encoded()
            ask(raft.leader, .peerLeaseKeepAlive, request, for: .lease(number), into: &effects)
        } else {
            let request = LeaseInternal.request(call.lease, withKeys: call.withKeys)
            ask(raft.leader, .peerLeaseTimeToLive, request, for: .lease(number), into: &effects)
        }
    }

    mutating func leaseAnswered(_ number: UInt64, _ answer: PeerAnswer, into effects: inout Effects) {
        guard let call = leaseCalls[number] else { return }
        precondition(call.isAsked)
        switch answer {
        case .body(let body):
            guard relay(body, to: call, effects) else { break }
            leaseCalls.remove(number)
            return
        case .status(404, _):
            leaseCalls.remove(number)
            if call.isRenewal { answerRenewal(call, ttl: nil, effects) } else { answerTimeToLive(call, nil, effects) }
            return
        case .status, .unreachable: break
        }
        leaseCalls.set(number, call.tried(isAsked: false, nextTry: now + Self.retryInterval))
    }

    /// False if the answer cannot be decoded or is for another lease.
    private mutating func relay(_ body: Bytes, to call: ForwardedLeaseCall, _ effects: borrowing Effects) -> Bool {
        do throws(WireError) {
            if call.isRenewal {
                let response = try Etcdserverpb.LeaseKeepAliveResponse(decoding: body.span)
                guard response.id == call.lease.rawValue else { return false }
                answerRenewal(call, ttl: response.ttl, effects)
            } else {
                let response = try LeaseInternal.response(body.span)
                guard response.id == call.lease.rawValue else { return false }
                answerTimeToLive(call, response, effects)
            }
            return true
        } catch {
            return false
        }
    }

    // MARK: Time

    /// Part of every turn. Answers, repeats or gives up the calls that wait.
    mutating func continueForwardedLeaseCalls(into effects: inout Effects) {
        guard !leaseCalls.waiting.isEmpty else { return }
        let mayHaveChanged = exchange(&leaseLeadership.hasNews, with: false) || !leaseLeadership.isBeingConfirmed
        guard mayHaveChanged && knowsLeases(through: raft.committed) || leaseCalls.nextLook <= now else { return }
        for (number, call) in leaseCalls.waiting.sorted(by: { $0.key < $1.key }) {
            if !call.isAsked, answerHere(call, into: effects) {
                leaseCalls.remove(number)
            } else if call.deadline <= now {
                leaseCalls.remove(number)
                giveUp(call, effects)
            } else if !call.isAsked, call.nextTry <= now {
                forward(number, call, into: &effects)
            }
        }
        leaseCalls.looked()
    }

    private func giveUp(_ call: ForwardedLeaseCall, _ effects: borrowing Effects) {
        let responses = effects.responses[Int(call.loop)]
        if call.isFromPeer {
            responses.failPeer(call.ticket, status: 408, "waiting for node to catch up its applied index has timed out\n")
        } else {
            responses.fail(call.ticket, raft.leader == .zero ? .noLeader : .timeout)
        }
    }
}

/// leasepb.LeaseInternalRequest and LeaseInternalResponse. Both consist of one message as field 1.
private enum LeaseInternal {
    static func request(_ lease: LeaseID, withKeys: Bool) -> Bytes {
        let inner = Etcdserverpb.LeaseTimeToLiveRequest.with {
            $0.id = lease.rawValue
            $0.keys = withKeys
        }
        var buffer = ByteBuffer(capacity: inner.encodedSize + 4)
        buffer.append(0x0A)
        buffer.append(varint: UInt64(inner.encodedSize))
        inner.encode(into: &buffer)
        return Bytes(buffer.freeze())
    }

    static func request(_ span: RawSpan) throws(CallError) -> Etcdserverpb.LeaseTimeToLiveRequest {
        do throws(WireError) { return try .init(decoding: inner(span)) } catch { throw .malformed(error) }
    }

    static func response(_ span: RawSpan) throws(WireError) -> Etcdserverpb.LeaseTimeToLiveResponse { try .init(decoding: inner(span)) }

    static func encode(_ response: Etcdserverpb.LeaseTimeToLiveResponse, into buffer: inout ByteBuffer) {
        var response = response
        // Up to 3.6 the header is always present, and empty.
        response.header = Etcdserverpb.ResponseHeader()
        buffer.append(0x0A)
        buffer.append(varint: UInt64(response.encodedSize))
        response.encode(into: &buffer)
    }

    /// The bytes of field 1.
    @_lifetime(copy span)
    private static func inner(_ span: RawSpan) throws(WireError) -> RawSpan {
        var cursor = try FieldCursor(span)
        guard !cursor.isAtEnd, try cursor.tag(span).rawValue == 0x0A else { throw .truncated(at: cursor.position) }
        let count = try cursor.varint(span)
        guard count <= UInt64(span.byteCount - cursor.position) else { throw .truncated(at: cursor.position) }
        return span.extracting(cursor.position..<cursor.position + Int(count))
    }
}
