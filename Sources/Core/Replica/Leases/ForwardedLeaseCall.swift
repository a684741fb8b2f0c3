import Auth
import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// A call about a lease, and the forms of its answer. It may have to wait, because the leader must answer it, or because this leader must first apply
/// what is committed.
struct ForwardedLeaseCall {
    /// Of method leaseKeepAlive or leaseTimeToLive; for another member's client peerLeaseKeepAlive or peerLeaseTimeToLive. It keeps
    /// the caller, on whose permissions it depends which keys are named.
    let origin: WaitingRequest
    let lease: LeaseID
    let withKeys: Bool
    /// The store's revision when the call arrived. The answer to a renewal names it.
    private let revision: Int64
    /// What was committed then. It is applied before the call is answered here.
    let committed: LogIndex
    /// The first round of heartbeats that can begin after the call's arrival (`LeaseLeadership`).
    let firstRound: UInt64
    let arrival: Instant
    let deadline: Instant
    let isFromPeer: Bool
    let isRenewal: Bool
    /// Only a call from another member has one.
    let sender: SenderTerm?

    init(_ origin: WaitingRequest, revision: Int64, committed: LogIndex, firstRound: UInt64, now: Instant, timeout: Interval) throws(CallError) {
        let method = origin.request.method
        let message = origin.block.span.subscripted(origin.request.range)
        let isFromPeer = method == .peerLeaseKeepAlive || method == .peerLeaseTimeToLive
        let isRenewal = method == .leaseKeepAlive || method == .peerLeaseKeepAlive
        precondition(isFromPeer || isRenewal || method == .leaseTimeToLive)
        if isRenewal {
            (lease, withKeys) = (LeaseID(try decoded(Etcdserverpb.LeaseKeepAliveRequest.self, message).id), false)
        } else {
            let request = isFromPeer ? try LeaseInternal.request(message) : try decoded(Etcdserverpb.LeaseTimeToLiveRequest.self, message)
            (lease, withKeys) = (LeaseID(request.id), request.keys)
        }
        (self.origin, self.revision, self.committed, self.isFromPeer, self.isRenewal) = (origin, revision, committed, isFromPeer, isRenewal)
        sender = isFromPeer ? try? SenderTerm.decode(isRenewal ? message : LeaseInternal.inner(message)) : nil
        self.firstRound = firstRound
        (arrival, deadline) = (now, now + timeout)
    }

    var ticket: UInt64 { origin.request.ticket }
    var loop: UInt8 { origin.loop }

    /// What the leader is asked.
    func question(from sender: SenderTerm) -> (method: RequestMethod, body: Bytes) {
        guard isRenewal else { return (.peerLeaseTimeToLive, LeaseInternal.request(lease, withKeys: withKeys, from: sender)) }
        var body = ByteBuffer(capacity: 64)
        Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease.rawValue }.encode(into: &body)
        sender.encode(into: &body)
        return (.peerLeaseKeepAlive, Bytes(body.freeze()))
    }

    // MARK: Permissions

    /// Who renews a lease keeps its keys alive, and needs permission to write them. Another member has checked that for its clients.
    func checkRenewal(_ state: inout ReplicatedState, now: Instant) throws(CallError) {
        guard state.auth.isEnabled, !isFromPeer else { return }
        let user = try state.user(origin.caller, in: origin.block, now: now)
        try state.checkLeaseKeys(lease, .write, state.auth.leaseAccess(user))
    }

    /// The keys that an answer may name; nil: all. The leader knows better than this member which ones it does name.
    func readableKeys(_ state: inout ReplicatedState, now: Instant) throws(CallError) -> KeyIntervals? {
        guard state.auth.isEnabled, withKeys, !isFromPeer else { return nil }
        let user = try state.user(origin.caller, in: origin.block, now: now)
        do throws(AuthError) { return try state.auth.readableKeys(state.auth.leaseAccess(user)) } catch { throw CallError(error) }
    }

    // MARK: Answers

    /// `ttl`: nil if there is no such lease.
    func answerRenewal(ttl: Int64?, stamp: ResponseStamp, _ state: borrowing ReplicatedState, _ responses: ResponseBuilder) {
        var response = Etcdserverpb.LeaseKeepAliveResponse()
        response.id = lease.rawValue
        if isFromPeer {
            guard let ttl else { return responses.failPeer(ticket, status: 404, "lease not found\n") }
            response.ttl = ttl
            return responses.answer(ticket, response)
        }
        let start = responses.bytes.count
        response.header = state.header(stamp)
        response.header?.revision = revision
        response.ttl = ttl ?? 0
        response.encode(into: &responses.bytes)
        responses.finishStreamMessage(ticket, from: start, shared: nil)
    }

    func answerNotFound(stamp: ResponseStamp, _ state: borrowing ReplicatedState, _ responses: ResponseBuilder) {
        guard !isRenewal, !isFromPeer else { return answerRenewal(ttl: nil, stamp: stamp, state, responses) }
        var response = Etcdserverpb.LeaseTimeToLiveResponse()
        response.id = lease.rawValue
        response.ttl = -1
        response.header = state.header(stamp)
        responses.answer(ticket, response)
    }

    func giveUp(hasLeader: Bool, _ responses: ResponseBuilder) {
        guard isFromPeer else { return responses.fail(ticket, hasLeader ? .timeout : .noLeader) }
        responses.failPeer(ticket, status: 408, "waiting for node to catch up its applied index has timed out\n")
    }
}

/// leasepb.LeaseInternalRequest and LeaseInternalResponse. Both consist of one message as field 1.
enum LeaseInternal {
    static func request(_ lease: LeaseID, withKeys: Bool, from sender: SenderTerm) -> Bytes {
        var inner = ByteBuffer(capacity: 64)
        Etcdserverpb.LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (lease.rawValue, withKeys) }.encode(into: &inner)
        sender.encode(into: &inner)
        var buffer = ByteBuffer(capacity: inner.count + 4)
        buffer.appendField(0x0A, inner.span)
        return Bytes(buffer.freeze())
    }

    static func request(_ span: RawSpan) throws(CallError) -> Etcdserverpb.LeaseTimeToLiveRequest {
        do throws(WireError) { return try .init(decoding: inner(span)) } catch { throw .malformed(error) }
    }

    static func response(_ span: RawSpan) throws(WireError) -> Bytes { Bytes(copying: try inner(span)) }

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
    static func inner(_ span: RawSpan) throws(WireError) -> RawSpan {
        var cursor = try FieldCursor(span)
        guard !cursor.isAtEnd, try cursor.tag(span).rawValue == 0x0A else { throw .truncated(at: cursor.position) }
        let count = try cursor.varint(span)
        guard count <= UInt64(span.byteCount - cursor.position) else { throw .truncated(at: cursor.position) }
        return span.extracting(cursor.position..<cursor.position + Int(count))
    }
}
