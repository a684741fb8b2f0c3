import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import StateMachine
import Storage

/// Watchers and what is on its way to them. The hub decides who gets which event.
struct WatchDelivery: ~Copyable {
    var hub: WatchHub
    var logins = WatchLogins()
    fileprivate var outputs = WatchOutputs()
    /// Streams that end after their `outputs`, each with the reason for which a watch was refused.
    fileprivate var refusedStreams: [(stream: WatchStreamID, reason: String)] = []
    /// The last compaction that the hub knows of.
    fileprivate var compactRevision: Int64 = -1

    init(_ configuration: ReplicaConfiguration, revision: Int64, stamp: ResponseStamp, seed: UInt64) {
        var limits = WatchLimits(maxRequestBytes: configuration.maxRequestBytes, progressInterval: configuration.progressInterval)
        limits.streamBytesMax = configuration.watchStreamBytes
        limits.sliceWatchers = configuration.watchersPerSlice
        limits.revisionsAtOnce = configuration.watchRevisionsAtOnce
        limits.eventBytesPerCall = configuration.eventBytesPerTurn
        limits.freeMemory = configuration.freeMemory
        hub = WatchHub(revision: revision, stamp: stamp, limits: limits, seed: seed)
    }

    /// A watcher lags and may get more now.
    var hasWork: Bool { hub.hasWork }
    var nextDeadline: Instant? { hub.nextDeadline }
}

extension Replica {
    /// False if the client may not have the watch that it asked for.
    mutating func watch(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) -> Bool {
        let message = try decoded(Etcdserverpb.WatchRequest.self, batch.block.span.subscripted(request.range))
        let stream = WatchStreamID(loop: batch.loop, rawValue: request.ticket)
        watches.hub.stamp = stamp
        let keptBefore = watches.hub.keptBytes(stream)
        switch message.requestUnion {
        case .createRequest(let create):
            watches.logins.note(stream, batch.caller(of: request), in: batch.block, &state, now: now)
            if !watches.hub.isOpen(stream) {
                let client = watchClient(request, batch)
                watches.hub.open(stream, for: client)
            }
            if let reason = try watchRefusal(create, request, batch) {
                watches.hub.refuse(stream, reason, store: state.store, into: &watches.outputs)
                // python-etcd3 ignores a refusal. If it tries again after a cancellation, it would wait silently on a stream without watches.
                let hasWatches: Bool = keptBefore > 0
                if watches.logins.hasRevocation(on: stream), !hasWatches { watches.refusedStreams.append((stream, reason)) }
                return false
            }
            watches.hub.create(
                stream, create, store: state.store, now: now, into: &watches.outputs)
            guard isFromLostHistory(create.startRevision) else { break }
            if create.startRevision == WatchStart.restoreProbe {
                // No member has that revision.
                watches.hub.cancelFuture(stream, from: .max, store: state.store, into: &watches.outputs)
            } else {
                // This member may only lag behind the one that its client has asked before.
                reads.add(WaitingRequest(request, of: batch))
            }
        case .cancelRequest(let cancel):
            watches.hub.cancel(stream, watchID: cancel.watchID, store: state.store, into: &watches.outputs)
        case .progressRequest:
            watches.hub.progress(stream, into: &watches.outputs)
        case nil:
            break
        }
        let difference = watches.hub.keptBytes(stream) - keptBefore
        if difference != 0 { responses.note(KeptBytes(ticket: request.ticket, difference: difference)) }
        return true
    }

    private func isFromLostHistory(_ start: Int64) -> Bool {
        let present = state.store.currentRevision
        return WatchStart.isAhead(start, of: present) && (WatchStart.isFarAhead(start, of: present) || wasRewoundLately)
    }

    /// Behind a read barrier, so that no member has the revision from which the watch starts. Its client has seen a history that a restore has
    /// replaced, and would wait in silence.
    mutating func endWatchFromLostHistory(_ read: WaitingRequest) throws(CallError) {
        let message = try decoded(Etcdserverpb.WatchRequest.self, read.block.span.subscripted(read.request.range))
        guard case .createRequest(let create) = message.requestUnion, isFromLostHistory(create.startRevision) else { return }
        let stream = WatchStreamID(loop: read.loop, rawValue: read.request.ticket)
        watches.hub.cancelFuture(stream, from: create.startRevision, store: state.store, into: &watches.outputs)
    }

    private mutating func watchClient(_ request: Request, _ batch: RequestBatch) -> WatchClient {
        let caller = batch.caller(of: request)
        let address = Bytes(batch.block, caller.address).string
        let user = (try? watchUser(of: request, batch))?.name ?? Bytes(batch.block, caller.certificateName)
        return WatchClient(host: address.lastIndex(of: ":").map { String(address[..<$0]) } ?? address, user: user.string)
    }

    /// Who has watches open, for `/debug/watches`. The number of clients is bounded, so that the answer is too.
    func tellWatchClients(_ request: Request, _ responses: ResponseBuilder) {
        let clients = watches.hub.clients
        var json = JSONWriter(.go)
        json.open()
        json.field("watches", always: Int64(watches.hub.watcherCount))
        json.field("clients", always: Int64(clients.count))
        json.list("busiest", Array(clients.prefix(Self.listedClientsMax))) { row, json in
            let (client, use) = row
            json.field("client", always: client.host)
            json.field("user", always: client.user)
            json.field("streams", always: Int64(use.streams))
            json.field("watches", always: Int64(use.watches))
            json.field("slow_watches", always: Int64(use.slowWatches))
            json.field("pending_events", always: Int64(use.pendingEvents))
        }
        json.close()
        responses.answer(request.ticket, text: json.take().string + "\n")
    }

    private static var listedClientsMax: Int { 1000 }

    /// The user of a request on a Watch stream. Nil if it has proved none, or while authentication is disabled.
    mutating func watchUser(of request: Request, _ batch: RequestBatch) throws(CallError) -> AuthenticatedUser? {
        guard state.auth.isEnabled else { return nil }
        if let user = try watches.logins.user(of: WatchStreamID(loop: batch.loop, rawValue: request.ticket), state.auth) { return user }
        return try user(of: request, batch)
    }

    /// Why the client may not have this watch.
    private mutating func watchRefusal(
        _ create: Etcdserverpb.WatchCreateRequest, _ request: Request, _ batch: RequestBatch
    ) throws(CallError) -> String? {
        watches.logins.uncheck(WatchStreamID(loop: batch.loop, rawValue: request.ticket))
        guard create.startRevision >= 0 else { return nil }
        guard state.auth.isEnabled else {
            // This member may lag behind the one that has answered the login. It would cancel the watch as nobody's a moment later.
            let token = batch.caller(of: request).token
            if !token.isEmpty, !batch.waits.contains(.barrier), state.isEarly(token: batch.block.span.subscripted(token)) { throw .earlyToken }
            return nil
        }
        let key = create.key.isEmpty ? [0] : create.key
        #if PLANTED_BUGS
            let end = PlantedBug.isActive(.watchRangeUnchecked) ? [] : create.rangeEnd
        #else
            let end = create.rangeEnd
        #endif
        do throws(CallError) {
            let user = try watchUser(of: request, batch)
            try state.checkRead(state.auth.access(user), Bytes(key).span, Bytes(end).span)
            return nil
        } catch {
            if error == .earlyToken, !batch.waits.contains(.barrier) { throw error }
            return error.cancelReason
        }
    }

    /// Cancels the watches that could not be created any more. etcd checks permissions only when it creates a watch.
    ///
    /// If a stream ends as unavailable, etcd's Go client logs in again, resumes its watches, and reports the exact reason for each that is refused. So the
    /// stream of such a client is ended if none of its watches is left, or if the client could not log in before. Otherwise the stream stays open: the
    /// client may be unable to resume the permitted watches, for example because its token has expired.
    @inline(never)
    private mutating func revokeWatches(into effects: inout Effects) {
        let auth = state.auth
        let isNewlyEnabled: Bool = !watches.logins.wasAuthEnabled
        for stream in watches.logins.takeStreamsToCheck(auth) {
            let access: AuthStore.KeyAccess
            do throws(CallError) { access = state.auth.access(try watches.logins.user(of: stream, auth)) } catch { access = .none(.invalidAuthToken) }
            if case .unlimited = access { continue }
            guard watches.logins.takeCheck(of: stream, access, auth) else { continue }
            let keptBefore = watches.hub.keptBytes(stream)
            let revoked: RevokedWatchers? = watches.hub.findRevoked(stream) { key, rangeEnd in
                do throws(AuthError) { try auth.checkRead(access, key, rangeEnd) } catch { return CallError(error).cancelReason }
                return nil
            }
            guard let revoked, let reason = revoked.reason else { continue }
            watches.logins.noteRevocation(on: stream)
            if watches.logins.resumes(stream), isNewlyEnabled || !revoked.hasSurvivor {
                watches.hub.dismissWatchers(of: stream, store: state.store, into: &watches.outputs)
                watches.refusedStreams.append((stream, reason))
            } else {
                watches.hub.cancel(revoked, store: state.store, into: &watches.outputs)
            }
            let difference = watches.hub.keptBytes(stream) - keptBefore
            if difference != 0 { effects.responses[Int(stream.loop)].note(KeptBytes(ticket: stream.rawValue, difference: difference)) }
        }
    }

    /// Publishes what this turn applied, sends lagging watchers one more slice of history, and hands all events to the loops.
    mutating func deliverWatches(into effects: inout Effects) {
        deliverV2News(into: &effects)
        watches.hub.stamp = stamp
        // Before any event: the turn may have applied a write after the change of users.
        if watches.logins.isBehind(isEnabled: state.auth.isEnabled, revision: state.auth.revision) { revokeWatches(into: &effects) }
        dropEventsOfEndedHistory()
        if !state.changes.isEmpty {
            watches.hub.publish(state.changes, store: state.store, into: &watches.outputs)
            state.forgetChanges()
        }
        if state.store.compactRevision != watches.compactRevision {
            watches.compactRevision = state.store.compactRevision
            watches.hub.historyCompacted(now)
        }
        if watches.hub.hasWork, !isBacklogged, !isInstalling, let slice = watches.hub.catchUp(store: state.store, into: &watches.outputs) {
            effects.reads.append(ReadWork(task: .history(slice)))
        }
        if let revision = watches.hub.oversizedRevision.take() {
            let shortage: String = configuration.freeMemory.shortageText
            effects.warnings.append("cancelled watches, because their events of revision \(revision) do not fit into the memory; \(shortage)")
        }
        watches.hub.tick(now, into: &watches.outputs)
        if !watches.outputs.isEmpty { sendWatchResponses(into: &effects) }
        while let (stream, reason) = watches.refusedStreams.popLast() {
            effects.responses[Int(stream.loop)].fail(stream.rawValue, .watchesRevoked(reason))
        }
    }

    /// To share an event costs more than to copy one of so many bytes.
    private static var copiedEventBytesMax: Int { 512 }
    /// So many watchers may get the same short event that the copies of one turn would fill the memory. The rest share it.
    private var copiedBytesMax: Int { configuration.eventBytesPerTurn }

    /// Everything for one stream leaves together, so that the client loop has the work of one message with it.
    private mutating func sendWatchResponses(into effects: inout Effects) {
        let (recipients, items, heads, events) = watches.outputs.takeBlocks()
        var copiedBytes = 0
        for recipient in recipients {
            let responses = effects.responses[Int(recipient.stream.loop)]
            var start = responses.bytes.count
            var place = recipient.first
            for _ in 0..<recipient.count {
                let item = items[Int(place)]
                place = item.next
                responses.bytes.beginMessage(count: item.messageBytes)
                responses.bytes.append(heads.span.subscripted(item.head))
                if item.shared.count <= Self.copiedEventBytesMax, copiedBytes < copiedBytesMax {
                    responses.bytes.append(events.span.subscripted(item.shared))
                    copiedBytes += item.shared.count
                } else {
                    responses.finishStreamMessages(recipient.stream.rawValue, from: start, shared: Bytes(events, item.shared))
                    start = responses.bytes.count
                }
            }
            if start < responses.bytes.count { responses.finishStreamMessages(recipient.stream.rawValue, from: start, shared: nil) }
        }
    }
}

extension CallError {
    /// errors.tsv, "watch-cancel-reason".
    fileprivate var cancelReason: String {
        let (code, reason): (String, GRPCError) =
            switch self {
            case .earlyToken, .grpc(.invalidAuthToken): ("Unauthenticated", .invalidAuthToken)
            case .grpc(.userEmpty): ("InvalidArgument", .userEmpty)
            case .grpc(.authOldRevision): ("InvalidArgument", .authOldRevision)
            default: ("PermissionDenied", .permissionDenied)
            }
        return "rpc error: code = \(code) desc = \(reason.text)"
    }
}
