import Auth
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// Field numbers of etcdserverpb.InternalRaftRequest that this release proposes.
enum RequestField {
    static let put = 4
    static let deleteRange = 5
    static let txn = 6
    static let compaction = 7
    static let leaseGrant = 8
    static let leaseRevoke = 9
    static let alarm = 10
    static let leaseCheckpoint = 11
    static let header = 100
    static let authenticate = 1012
    static let clusterVersionSet = 1300
    static let clusterMemberAttrSet = 1301
    static let downgradeInfoSet = 1302
}

/// Proposals are encoded as they come, and go to Raft once in a turn, as one batch.
extension Replica {
    /// Entries that may be committed and not applied while proposals are accepted (limits.tsv, "commit minus apply gap").
    private static var applyLagMax: UInt64 { 5000 }

    /// Too much is committed and not applied. What the member has found at its start does not count: clients wait until it has caught up with that, as they
    /// wait for a leader.
    var isApplyingLate: Bool {
        raft.committed.rawValue - state.applied.rawValue > Self.applyLagMax && state.applied >= committedAtStart
    }

    /// Proposes a client's put, deletion or transaction in its canonical encoding. Only a request with another encoding is copied for that.
    mutating func proposeWrite(_ message: RawSpan, field: Int, _ request: Request, _ batch: RequestBatch) throws(CallError) {
        let kind: RequestEncoding.Message = field == RequestField.put ? .put : field == RequestField.txn ? .txn : .deleteRange
        if RequestEncoding.isCanonical(message, as: kind) { return try propose(message, field: field, request, batch) }
        let canonical: Bytes
        do throws(WireError) { canonical = try RequestEncoding.canonical(message, as: kind) } catch { throw .malformed(error) }
        try propose(canonical.span, field: field, request, batch)
    }

    /// Proposes a client's request. The client waits for the answer.
    /// `message` must have its canonical encoding, because upstream etcd reads some other encodings differently (`RequestEncoding`).
    mutating func propose(_ message: RawSpan, field: Int, _ request: Request, _ batch: RequestBatch) throws(CallError) {
        try propose(message, field: field, request, from: batch.caller(of: request), in: batch.block, loop: batch.loop)
        countProposed(WaitingRequest(request, of: batch), bytes: message.byteCount)
    }

    mutating func propose(_ message: RawSpan, field: Int, _ waiting: WaitingRequest) throws(CallError) {
        try propose(message, field: field, waiting.request, from: waiting.caller, in: waiting.block, loop: waiting.loop)
        countProposed(waiting, bytes: message.byteCount)
    }

    private mutating func propose(
        _ message: RawSpan, field: Int, _ request: Request, from caller: Caller, in block: ByteBlock, loop: UInt8
    ) throws(CallError) {
        guard !isApplyingLate else {
            counted.failedProposals += 1
            throw .grpc(.requestTooManyRequests)
        }
        try checkMayPropose()
        var client = client(of: request, loop)
        client.connection = caller.connection
        let call = request.tracking == nil ? nil : try callWindow.admit(TrackedCall(prefix: block.span.subscripted(request.prefixRange)))
        guard let user = try user(caller, in: block) ?? certificateUser(caller, in: block) else {
            return try proposals.add(message, field: field, by: RawSpan(), authRevision: 0, call: call, for: client)
        }
        try proposals.add(message, field: field, by: user.name.span, authRevision: user.authRevision, call: call, for: client)
    }

    /// A proposal of the replica itself.
    /// `asLeader`: it is dropped if this member stops leading before it is proposed.
    /// `asRoot`: the members apply it only for a user who may do it, which `root` always is.
    mutating func proposeInternally(
        _ request: some WireMessage, field: Int, _ method: RequestMethod, asLeader: Bool = false, asRoot: Bool = false
    ) {
        guard !isApplyingLate else { return }
        let message = request.encoded()
        let user = asRoot && state.auth.isEnabled ? AuthenticatedUser(name: Bytes("root"), authRevision: state.auth.revision) : nil
        let name = user?.name ?? Bytes()
        // A refused proposal is made again later.
        try? proposals.add(
            message.span, field: field, by: name.span, authRevision: user?.authRevision ?? 0, isLeadersOnly: asLeader,
            for: noClient(method))
    }

    /// The client of a request, with the time that etcd gives it.
    func client(of request: Request, _ loop: UInt8) -> WaitingClient {
        WaitingClient(ticket: request.ticket, loop: loop, method: request.method, deadline: now + configuration.requestTimeout)
    }

    /// For what the replica proposes by itself.
    func noClient(_ method: RequestMethod) -> WaitingClient {
        WaitingClient(ticket: 0, loop: 0, method: method, deadline: now + configuration.requestTimeout)
    }

    /// Answers the clients whose proposals were not applied in time.
    mutating func expireProposals(into effects: inout Effects) {
        while let (id, client) = proposals.takeExpired(now: now) {
            counted.failedProposals += 1
            guard client.ticket != 0 else { continue }
            if client.method == .txn, client.ticket & Request.coordinationBit != 0 { abandonedLocks.noteTimeout(of: id) }
            effects.responses[Int(client.loop)].fail(
                client.ticket, client.method, timeout(since: client.deadline - configuration.requestTimeout))
            if client.method == .authenticate { passwords.forgetLogins(before: now) }
        }
    }
}
