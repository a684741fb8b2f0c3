import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Safeguards
import StateMachine

/// New requests. Each is checked, and then answered at once, queued for a read barrier, or proposed.
extension Replica {
    mutating func admit(_ batch: RequestBatch, into effects: inout Effects) {
        defer { if meter.isMeasuring { meter.endReads(now: now) } }
        let responses = effects.responses[Int(batch.loop)]
        responses.deliveredBytes = batch.deliveredBytes
        responses.queuedBytes = batch.queuedBytes
        let (demandsLogin, isRestricted) = (state.demandsLogin, status != .serving)
        let isMereLearner = state.isLearner && !configuration.servesAsLearner
        let hasKeys: Bool = !isInstalling
        for var request in batch.requests {
            request.separateTracking(in: batch.block.span)
            if responses.audit != nil, request.tracking != .inquire { audit(request, batch, responses) }
            do throws(CallError) {
                if isRestricted, try !mayServe(request, batch) { continue }
                if request.tracking == .inquire {
                    try inquire(request, batch, responses)
                    continue
                }
                if isMereLearner { try checkLearner(request, batch) }
                if demandsLogin { try state.auth.checkLogin(of: request, batch) }
                if state.auth.isEnabled { try checkCaller(of: request, batch) }
                if !hasKeys, needsKeys(request.method) {
                    try wait(for: .keys, request, batch)
                    continue
                }
                switch request.method {
                case .put: try admitPut(request, batch)
                case .range: try admitRange(request, batch, responses, into: &effects)
                case .rangeStream: try admitRangeStream(request, batch)
                case .txn: try admitTxn(request, batch, responses, into: &effects)
                case .deleteRange: try admitDeleteRange(request, batch)
                case .compact: try admitCompact(request, batch)
                case .leaseGrant: try admitLeaseGrant(request, batch)
                case .leaseRevoke: try admitLeaseRevoke(request, batch)
                case .leaseKeepAlive, .leaseTimeToLive: try admitLeaseCall(request, batch, into: &effects)
                case .leaseLeases: try gather(request, batch)
                case .watch:
                    let isAllowed = try watch(request, batch, responses)
                    responses.audit?.end(request.ticket, code: isAllowed ? 0 : GRPCError.permissionDenied.code)
                case .alarm: try admitAlarm(request, batch)
                case .status where batch.isFromProxy(status: request): try tellProxy(request, responses)
                case .status: statusCall(request, batch, responses)
                case .defragment, .hash, .hashKV, .snapshot, .peerHashKV:
                    guard !isInstalling else {
                        try wait(for: .installation, request, batch)
                        continue
                    }
                    try admitJob(request, batch, into: &effects)
                case .moveLeader: try moveLeader(request, batch, responses)
                case .memberList: try memberList(request, batch, responses)
                case .memberAdd: try memberAdd(request, batch)
                case .memberRemove: try memberRemove(request, batch)
                case .memberUpdate: try memberUpdate(request, batch)
                case .memberPromote: try memberPromote(request, batch)
                case .downgrade: try downgrade(request, batch)
                case .authenticate: try gather(request, batch)
                case .authEnable, .authDisable, .authStatus, .userAdd, .userGet, .userList, .userDelete, .userChangePassword, .userGrantRole,
                    .userRevokeRole, .roleAdd, .roleGet, .roleList, .roleDelete, .roleGrantPermission, .roleRevokePermission:
                    try admitUserCall(request, batch, into: &effects)
                case .peerLeaseKeepAlive, .peerLeaseTimeToLive: admitPeerLeaseCall(request, batch, into: &effects)
                case .peerLeaseDeadlines: leaseLeadership.tellDeadlines(request, batch, &state, now: now, responses)
                case .peerPromote: peerPromote(request, batch, responses)
                case .peerDowngradeEnabled: try gather(request, batch)
                case .peerVersion: preconditionFailure("the peer transport answers this question itself")
                case .probeLinearizable: try gather(request, batch)
                case .children, .search, .top: try admitUsage(request, batch, responses)
                case .siteState, .siteMove, .siteTakeOver, .siteLost, .siteRejoin, .siteKeep: try admitSiteCall(request, batch, into: &effects)
                case .peerState: responses.answer(request.ticket, stateForPeers)
                case .watchClients: tellWatchClients(request, responses)
                case .v2, .v2Watch: try serveV2(request, batch, responses, into: &effects)
                case .v2PasswordHash: hashPasswordV2(request, batch, into: &effects)
                case .v2Statistics: state.tellV2Statistics(request, responses)
                case .probeSerializable, .probeRoot: responses.finishMessage(request.ticket, from: responses.bytes.count)
                }
            } catch {
                if error == .noSpace, waitsForRoom(request, batch) { continue }
                let needsBarrier: Bool = error == .earlyToken && !batch.waits.contains(.barrier)
                if needsBarrier, !isLeaderless {
                    postpone(request, batch)
                } else {
                    responses.fail(request.ticket, request.method, needsBarrier ? refusing(request, .noLeader) : error)
                }
            }
        }
        for signal in batch.signals { take(signal, of: batch, responses) }
    }

    /// A learner serves what etcd's does (isRPCSupportedForLearner), the questions of other members, and what tools need to look after it.
    /// It refuses the work of applications, which then go to a voter.
    private func checkLearner(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        switch request.method {
        case .status, .snapshot, .watchClients, .probeRoot, .probeLinearizable, .probeSerializable, .peerLeaseKeepAlive, .peerLeaseTimeToLive,
            .peerLeaseDeadlines, .peerPromote,
            .peerHashKV, .peerDowngradeEnabled, .peerVersion, .v2, .v2Watch, .v2Statistics, .v2PasswordHash, .defragment, .hash, .hashKV,
            .siteState, .siteMove, .siteTakeOver, .siteLost, .siteRejoin, .siteKeep, .peerState:
            return
        // A script that finds a working member with `member list` sends its change to the same member.
        case .authenticate, .authStatus, .memberList, .memberAdd, .memberRemove, .memberUpdate, .memberPromote: if followsLeader { return }
        case .alarm:
            if followsLeader, try decoded(Etcdserverpb.AlarmRequest.self, batch.block.span.subscripted(request.range)).action == .get { return }
        case .range:
            let message = batch.block.span.subscripted(request.range)
            let range: Etcdserverpb.RangeRequest.View
            do throws(WireError) { range = try .init(decoding: message) } catch { throw .malformed(error) }
            if range.serializable { return }
            // `etcdctl endpoint health` reads this key.
            if range.rangeEnd.isEmpty, message.subscripted(range.key).array.elementsEqual("health".utf8) { return }
        case .children, .search, .top: if try UsageTracking.isSerializable(request, batch) { return }
        case .rangeStream, .put, .deleteRange, .txn, .compact, .leaseGrant, .leaseRevoke, .leaseTimeToLive, .leaseLeases, .leaseKeepAlive, .watch,
            .moveLeader, .downgrade, .authEnable, .authDisable, .userAdd, .userGet, .userList, .userDelete,
            .userChangePassword, .userGrantRole, .userRevokeRole, .roleAdd, .roleGet, .roleList, .roleDelete, .roleGrantPermission,
            .roleRevokePermission:
            break
        }
        throw .grpc(.notSupportedForLearner)
    }

    /// Otherwise a learner refuses what any voter could answer, so that the client asks one of those and does not wait here.
    private var followsLeader: Bool { raft.leader != .zero && !isInstalling && !isStuckBehindSnapshot }

    /// Requests that the background thread carries out.
    private mutating func admitJob(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        if disk.isDatabaseStalled { throw .diskStalled }
        switch request.method {
        case .defragment: startJob(.defragment, for: request, batch.loop, into: &effects)
        case .hash: startJob(.hash, for: request, batch.loop, into: &effects)
        // Each needs a list of all rows that do not count, which may be long.
        case .hashKV where jobs.isHashing, .peerHashKV where jobs.isHashing: try wait(for: .hashing, request, batch)
        case .hashKV: try hashKV(request, batch, into: &effects)
        case .snapshot: startSnapshot(request, batch.loop, into: &effects)
        default: peerHashKV(request, batch, into: &effects)
        }
    }

    private mutating func admitPut(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let put: Etcdserverpb.PutRequest.View
        do throws(WireError) { put = try .init(decoding: message) } catch { throw .malformed(error) }
        do throws(StoreError) { try RequestValidation.check(put) } catch { throw CallError(error) }
        if !state.fits(put) { try refuseForSpace(put, request, batch) }
        if !dataRoom.take(bytes: message.byteCount) { try checkRoomForData() }
        if quotas.concerns(message.subscripted(put.key)) { return try proposeWithinQuotas(put, request, batch) }
        try proposeWrite(message, field: RequestField.put, request, batch)
    }

    private mutating func admitDeleteRange(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let delete: Etcdserverpb.DeleteRangeRequest.View
        do throws(WireError) { delete = try .init(decoding: message) } catch { throw .malformed(error) }
        do throws(StoreError) { try RequestValidation.check(delete) } catch { throw CallError(error) }
        // Counting may look at many keys. A deletion that its user may not make is refused where it would have its effect.
        if !state.auth.isEnabled || (try? state.checkDelete(state.auth.access(user(of: request, batch)), delete, in: message)) != nil {
            let bytes: Int = state.store.deletionBytes(delete, in: message)
            try checkMemory(deletionBytes: bytes)
            try checkRoom(forDeletion: bytes)
        }
        try proposeWrite(message, field: RequestField.deleteRange, request, batch)
    }

    private mutating func admitCompact(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let encoded: Bytes = try decoded(Etcdserverpb.CompactionRequest.self, message).encoded()
        try propose(encoded.span, field: RequestField.compaction, request, batch)
    }

    /// More than one transaction with more keys does not begin in one turn.
    private static var keysOfShortTxn: Int { 1_000 }

    private mutating func admitTxn(
        _ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder, into effects: inout Effects
    ) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        if message.byteCount >= TxnShape.longBytes { try checkShape(ofTxn: message) }
        do throws(WireError) { try state.plan.decode(message) } catch { throw .malformed(error) }
        do throws(StoreError) {
            try RequestValidation.check(state.plan, in: message, operationsMax: configuration.maxTxnOps)
        } catch { throw CallError(error) }
        if request.ticket & Request.coordinationBit != 0 { abandonedLocks.noteRequest(message, retryAt: now + configuration.electionTimeout) }
        let keys = state.store.keysAtOnce(state.plan, in: message)
        if keys > Self.keysOfShortTxn {
            if batch.waits.last != .turn, waitsForTurn(WaitingRequest(request, of: batch, for: .turn, now: now)) { return }
            turn.spend(bytes: keys << 10)
        }
        // The estimate may look at many rows. A transaction that its user may not run is refused where it would have its effect.
        let isPermitted: Bool = try mayRunTxn(request, batch, message)
        if isPermitted, !isAffordable(state.plan.isReadOnly, in: message) { throw .transactionTooCostly }
        if state.plan.isReadOnly {
            guard state.plan.isSerializable else { return try gather(request, batch) }
            try checkOutstanding(responses)
            let user = try user(of: request, batch)
            let client = ClientConnection(loop: batch.loop, number: batch.caller(of: request).connection)
            let produced = responses.producedBytes
            meter.begin()
            var failure: CallError?
            do throws(CallError) { try answerTxn(request, of: client, by: user, in: message, responses) } catch { failure = error }
            noteRead(request, in: batch.block, answer: (responses.producedBytes - produced, responses), failure: failure, into: &effects)
            if let failure { throw failure }
            countRead(WaitingRequest(request, of: batch), answerBytes: responses.producedBytes - produced)
            return
        }
        if let failure = try failureToKeepOutOfLog(request, batch, isPermitted: isPermitted) {
            // Behind a read barrier the failure is a linearizable answer, and needs no entry that upstream etcd would read.
            guard batch.waits.last == .barrier else { return postpone(request, batch) }
            throw failure
        }
        if isPermitted {
            let deletionBytes: Int = state.store.deletionBytes(&state.plan, in: message, exactFromBytes: Self.largeWorkBytes)
            try checkMemory(deletionBytes: deletionBytes, valueBytes: state.store.keptValueBytes(state.plan, in: message))
            if deletionBytes > 0 { try checkRoom(forDeletion: deletionBytes) }
        }
        if try checkQuotaOrProposeClaim(request, batch) { return }
        if !dataRoom.take(bytes: message.byteCount, keys: state.plan.operations.count) { try checkRoom(forTxn: message) }
        if quotas.concerns(state.plan, in: message) { return try proposeWithinQuotas(txn: request, batch) }
        try proposeWrite(message, field: RequestField.txn, request, batch)
    }

    /// Whether the transaction in `state.plan` may read as much as it would. One that only reads is measured before its answer is sent, so that
    /// nothing has to be read for this.
    mutating func isAffordable(_ isReadOnly: Bool, in message: RawSpan) -> Bool {
        var rowsMax = isReadOnly ? 0 : turn.rowsToForesee
        defer { if !isReadOnly { turn.rowsToForesee = rowsMax } }
        return state.store.affords(
            state.plan, in: message, state.store.txnBudget, valueBytesMax: configuration.maxRequestBytes, rowsMax: &rowsMax)
    }

    /// Whether the user has the permissions for the transaction in `state.plan`, as far as this member knows.
    mutating func mayRunTxn(_ request: Request, _ batch: RequestBatch, _ message: RawSpan) throws(CallError) -> Bool {
        guard state.auth.isEnabled else { return true }
        let access = state.auth.access(try user(of: request, batch))
        do throws(CallError) { try state.checkTxn(access, in: message) } catch { return false }
        return true
    }

    private mutating func admitLeaseGrant(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        var grant: Etcdserverpb.LeaseGrantRequest
        do throws(WireError) { grant = try .init(decoding: message) } catch { throw .malformed(error) }
        try space.check(cost: Quota.leaseGrantCost, state, now: now)
        if !dataRoom.take(bytes: 0) { try checkRoomForData() }
        // When the client leaves the choice to the server, etcd uses a request id, made positive (formats.md §9).
        while grant.id == 0 { grant.id = Int64(bitPattern: proposals.nextID & (UInt64(Int64.max))) }
        var encoded = ByteBuffer(capacity: 32)
        grant.encode(into: &encoded)
        try propose(encoded.span, field: RequestField.leaseGrant, request, batch)
    }

    private mutating func admitLeaseRevoke(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let revocation: Etcdserverpb.LeaseRevokeRequest = try decoded(Etcdserverpb.LeaseRevokeRequest.self, message)
        try checkMemory(state.lessor.endingBytes(of: LeaseID(revocation.id)), advice: "delete the lease's keys first, 1,000 at a time")
        let encoded: Bytes = revocation.encoded()
        try propose(encoded.span, field: RequestField.leaseRevoke, request, batch)
    }

    private mutating func admitAlarm(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        // Encoded anew, so that it has no `MemberNote`.
        let encoded = try decoded(Etcdserverpb.AlarmRequest.self, message).encoded()
        try propose(encoded.span, field: RequestField.alarm, request, batch)
    }
}
