import EtcdBase
import EtcdWire

/// The kind of a request. One byte, so that a request stays plain data.
package enum RequestMethod: UInt8, Sendable, CaseIterable {
    // etcdserverpb.KV
    case range, put, deleteRange, txn, compact
    /// One RangeStream call.
    case rangeStream
    // etcdserverpb.Lease
    case leaseGrant, leaseRevoke, leaseTimeToLive, leaseLeases
    /// One message of a LeaseKeepAlive stream.
    case leaseKeepAlive
    /// One message of a Watch stream.
    case watch
    // etcdserverpb.Maintenance
    case alarm, status, defragment, hash, hashKV, snapshot, moveLeader
    // etcdserverpb.Cluster
    case memberList, memberAdd, memberRemove, memberUpdate, memberPromote
    case downgrade
    // etcdserverpb.Auth
    case authEnable, authDisable, authStatus, authenticate
    case userAdd, userGet, userList, userDelete, userChangePassword, userGrantRole, userRevokeRole
    case roleAdd, roleGet, roleList, roleDelete, roleGrantPermission, roleRevokePermission
    // usagepb.Usage
    case children, search, top
    // sitepb.Sites
    case siteState, siteMove, siteTakeOver, siteLost, siteRejoin, siteKeep
    // What members ask each other over HTTP; the answer's bytes are the response's body, a failure's code is an HTTP status.
    /// Nothing, answered with JSON by the peer transport: the question never reaches a replica.
    case peerVersion
    /// etcdserverpb.LeaseKeepAliveRequest and its response
    case peerLeaseKeepAlive
    /// leasepb.LeaseInternalRequest and its response
    case peerLeaseTimeToLive
    /// A term in decimal; answered with the deadlines that the leases had under this member in that term (`Lessor.appendFormerDeadlines`)
    case peerLeaseDeadlines
    /// The member's id in decimal; answered with the members as JSON
    case peerPromote
    /// `{"revision":N}`, answered with JSON
    case peerHashKV
    /// Nothing, answered with `true` or `false`
    case peerDowngradeEnabled
    /// Nothing, answered with a sitepb.MemberState
    case peerState
    /// `/health` and `/readyz`: a read through the log (linearizable) or without it, answered with an empty message.
    case probeLinearizable, probeSerializable
    /// `/debug/watches`: who has watches open, answered with JSON.
    case watchClients
    /// `/debug/timeline`: answered with an empty message if the caller has the role root, or there are no users.
    case probeRoot
    /// The v2 API; `V2Answer` says what each holds and how it is answered.
    case v2, v2Watch, v2Statistics
    /// The bytes of a password for the v2 API; answered with the hash under which it is to be stored.
    case v2PasswordHash
}

/// One request of a batch: plain data that points into the batch's block.
package struct Request: Sendable {
    /// The stream that waits for the answer, as the client loop numbers them.
    package var ticket: UInt64
    package var method: RequestMethod
    /// Set by the replica if the request came as a `TrackedCall`. Its prefix lies just before `range`.
    var tracking: TrackedCall.Purpose?
    /// Position in `RequestBatch.callers`, counted from 1. 0 means that nothing is known about the client.
    package var caller: UInt16
    /// The request's protobuf bytes in the batch's block.
    package var range: ByteRange

    /// Set in the tickets under which the Lock and Election services ask on behalf of their callers.
    @inlinable package static var coordinationBit: UInt64 { 1 << 63 }

    package init(ticket: UInt64, method: RequestMethod, caller: UInt16 = 0, range: ByteRange) {
        self.ticket = ticket
        self.method = method
        self.caller = caller
        self.range = range
    }
}

/// The requests that one client loop gathered in one turn.
package struct RequestBatch: Sendable {
    /// Which client loop: index into `Effects.responses`.
    package var loop: UInt8
    package var block: ByteBlock
    package var requests: [Request]
    /// They take effect after the requests.
    package var signals: [FlowSignal]
    /// The clients that `Request.caller` refers to. The client loop adds one entry for each connection and user that sends
    /// something in this turn, not one for each request: it appends the texts to the buffer that becomes `block`, appends a
    /// `Caller` with their ranges here, and gives the new count to all requests of that connection.
    package var callers: [Caller]
    /// Bytes of answers that the loop has received since its start, and how many of them its clients have not read yet.
    package var deliveredBytes: Int
    package var queuedBytes: Int
    /// Of a request that is admitted again.
    var waits: WaitRecord = .init()

    package init(
        loop: UInt8, block: ByteBlock, requests: [Request], signals: [FlowSignal] = [], callers: [Caller] = [], deliveredBytes: Int = 0,
        queuedBytes: Int = 0
    ) {
        self.loop = loop
        self.block = block
        self.requests = requests
        self.signals = signals
        self.callers = callers
        self.deliveredBytes = deliveredBytes
        self.queuedBytes = queuedBytes
    }

    /// About how many short requests this is worth.
    package var weight: Int { requests.count + signals.count + block.count / 4096 }

    /// The texts of the result are in `block`.
    func caller(of request: Request) -> Caller {
        request.caller == 0 ? Caller() : callers[Int(request.caller) - 1]
    }
}

/// A request that outlives the handling of its batch, because it waits for something. It keeps the batch's block alive.
struct WaitingRequest {
    var request: Request
    var caller: Caller
    var loop: UInt8
    var block: ByteBlock
    /// Empty unless the request is to be admitted again.
    private(set) var waits: WaitRecord = .init()

    init(_ request: Request, of batch: RequestBatch) {
        self.request = request
        caller = batch.caller(of: request)
        loop = batch.loop
        block = batch.block
    }

    /// For a request that is admitted again after the wait.
    init(_ request: Request, of batch: RequestBatch, for reason: WaitReason, now: Instant) {
        self.init(request, of: batch)
        waits = batch.waits
        waits.begin(reason, now: now)
    }

    /// It waits behind a read barrier, but is no read.
    var isPostponed: Bool { waits.last == .barrier }
    var call: ClientStream { ClientStream(loop: loop, ticket: request.ticket) }
    /// Who gets the next turn where clients take turns.
    var connection: ClientConnection { ClientConnection(loop: loop, number: caller.connection) }

    /// The same with a block of its own. For a request that may wait for long: the batch's block has those of others too.
    func alone() -> WaitingRequest {
        var copy = self
        var bytes = ByteBuffer()
        _ = move(request.prefixRange, to: &bytes)
        copy.request.range = move(request.range, to: &bytes)
        copy.caller.address = move(caller.address, to: &bytes)
        copy.caller.certificateName = move(caller.certificateName, to: &bytes)
        copy.caller.token = move(caller.token, to: &bytes)
        copy.caller.user = move(caller.user, to: &bytes)
        copy.block = bytes.freeze()
        return copy
    }

    private func move(_ range: ByteRange, to bytes: inout ByteBuffer) -> ByteRange {
        bytes.append(block.span.subscripted(range))
        return ByteRange(offset: bytes.count - range.count, count: range.count)
    }

    /// A batch of this request alone. `responses`: those of its loop.
    func batch(_ responses: ResponseBuilder) -> RequestBatch {
        var alone = request
        alone.caller = 1
        var batch = RequestBatch(
            loop: loop, block: block, requests: [alone], callers: [caller], deliveredBytes: responses.deliveredBytes,
            queuedBytes: responses.queuedBytes)
        batch.waits = waits
        return batch
    }
}
