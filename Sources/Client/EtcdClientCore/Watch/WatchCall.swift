import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire

/// Receives the responses of one watch, on the loop's thread.
package protocol WatchReceiver: AnyObject {
    /// Events, a progress notice, or with `canceled` the last response of the watch.
    func received(_ response: Etcdserverpb.WatchResponse)
    /// The watch is over because no server could continue it.
    func failed(_ error: ClientError)
    /// A member has created the watch. Is called again after each broken stream.
    func established()
}

extension WatchReceiver {
    package func established() {}
}

/// Many watches over one stream of calls, each resumed where it was when the stream breaks.
///
/// Decides the revision from which a watch continues. It is the one after the last revision of which all events were delivered, so
/// that no event is lost or repeated, whichever member answers next. If that revision has been compacted meanwhile, the server refuses
/// the watch and it ends. Loop's thread.
package final class WatchCall: GRPCClientCallHandler, TimerHandler {
    /// A watch from the first request until its end.
    package final class Watcher {
        var request: Etcdserverpb.WatchCreateRequest
        let receiver: any WatchReceiver
        /// The next revision to deliver; 0: the first one after the watch is created.
        package fileprivate(set) var nextRevision: Int64
        /// Of the last event that was delivered; 0 before the first.
        var lastRevision: Int64 = 0
        /// Assigned by the server of the present stream; nil until it has answered.
        var id: Int64?
        /// Events of a response in pieces, kept until the last piece.
        var pieces: [Mvccpb.Event] = []
        var isOver = false

        init(_ request: Etcdserverpb.WatchCreateRequest, _ receiver: any WatchReceiver) {
            self.request = request
            self.receiver = receiver
            nextRevision = request.startRevision
        }
    }

    private let channel: Channel
    private var call: GRPCClientCall?
    private var timer = TimerID.none
    private var isClosed = false
    private var watchers: [Watcher] = []
    /// Watches to be created, in order. When `isCreating`, the server has the request for the first.
    private var pending: [Watcher] = []
    private var isCreating = false
    private var byID: [Int64: Watcher] = [:]
    /// When the first of several refusals for want of a leader came; nil after a member has created a watch.
    private var leaderlessSince: Instant?

    /// The number of the token that the stream was opened with.
    private var tokenNumber = 0
    private var isReplacingToken = false
    /// Since a member has last created a watch.
    private var tokensReplaced = 0

    package init(_ channel: Channel) { self.channel = channel }

    /// Begins a watch; the stream is opened when there is none.
    package func watch(_ request: Etcdserverpb.WatchCreateRequest, _ receiver: any WatchReceiver) -> Watcher {
        let watcher = Watcher(request, receiver)
        watchers.append(watcher)
        pending.append(watcher)
        if call == nil { open() } else { createNext() }
        return watcher
    }

    /// Ends a watch; its receiver is not called any more.
    package func cancel(_ watcher: Watcher) {
        guard !watcher.isOver else { return }
        watcher.isOver = true
        watchers.removeAll { $0 === watcher }
        // A watch that the server is creating stays first until the answer brings its id.
        if !(isCreating && pending.first === watcher) { pending.removeAll { $0 === watcher } }
        if let id = watcher.id {
            byID[id] = nil
            send(.cancelRequest(.with { $0.watchID = id }))
        }
        if watchers.isEmpty { shut() }
    }

    /// Asks the server for its progress: every watch receives a response without events.
    package func requestProgress() { send(.progressRequest(.init())) }

    package func close() {
        isClosed = true
        shut()
        watchers = []
        pending = []
    }

    private func shut() {
        call?.cancel()
        call = nil
        isCreating = false
        byID = [:]
        channel.loop.cancel(timer)
    }

    // MARK: The stream

    private func open() {
        guard call == nil, !isClosed, !isReplacingToken else { return }
        tokenNumber = channel.login.tokenNumber
        // A stream keeps the token that it begins with, and members before 3.5.6 do not say that one is missing: they deny permission.
        if channel.login.lacksToken, tokensReplaced == 0 { return replaceToken() }
        var metadata = channel.ownMetadata
        metadata.append("hasleader", "true")
        let call = GRPCClientCall(GRPCMethod.watch.path, metadata: metadata, self)
        self.call = call
        pending = watchers
        isCreating = false
        createNext()
        channel.start(call)
    }

    /// Opens the next stream when there is another token. The watches go on there.
    private func replaceToken() {
        tokensReplaced += 1
        isReplacingToken = true
        channel.login.replaceToken(tokenNumber, deadline: .distantFuture) { [weak self] failure in
            guard let self else { return }
            isReplacingToken = false
            if let failure {
                guard failure.isPassing else { return fail(failure) }
                tokensReplaced -= 1
                reopenLater()
            } else if tokensReplaced == 1, !watchers.isEmpty {
                open()
            } else {
                reopenLater()
            }
        }
    }

    /// Whether a refusal concerns the token alone, so that another one may help.
    private func canMend(_ refusal: String) -> Bool { channel.login.canMend(refusal, after: tokensReplaced) }

    private func reopenLater() {
        guard !isClosed, !watchers.isEmpty else { return }
        channel.loop.cancel(timer)
        timer = channel.loop.schedule(Clock.now + .milliseconds(50), self)
    }

    package func timerFired(_ tag: UInt64, now: Instant) { open() }

    private func send(_ union: Etcdserverpb.WatchRequest.RequestUnion) {
        call?.send(Etcdserverpb.WatchRequest.with { $0.requestUnion = union }.encoded())
    }

    /// One watch is created at a time, because the server's answers do not name their request.
    private func createNext() {
        guard call != nil, !isCreating, let watcher = pending.first else { return }
        isCreating = true
        watcher.request.startRevision = watcher.nextRevision
        send(.createRequest(watcher.request))
    }

    package func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        guard call === self.call else { return }
        forgetStream()
        if canMend(status.message) { return replaceToken() }
        let isPassing =
            status.code == GRPCCode.unavailable || status.code == GRPCCode.internal || status.isOK
            || channel.isRefusedByLearner(status, call.connection)
        if isPassing, !isLeaderlessTooLong(status) { return reopenLater() }
        fail(status)
    }

    private func forgetStream() {
        call = nil
        isCreating = false
        byID = [:]
        for watcher in watchers {
            watcher.id = nil
            watcher.pieces = []
        }
    }

    private func fail(_ status: GRPCStatus) {
        let ending = watchers
        watchers = []
        pending = []
        for watcher in ending where !watcher.isOver {
            watcher.isOver = true
            watcher.receiver.failed(ClientError(status))
        }
    }

    /// Without a leader every new stream ends soon: after a while the watches fail.
    private func isLeaderlessTooLong(_ status: GRPCStatus) -> Bool {
        guard [GRPCError.noLeader.text, GRPCError.notSupportedForLearner.text].contains(status.message) else { return false }
        let since = leaderlessSince ?? channel.loop.now
        leaderlessSince = since
        return channel.loop.now - since >= Interval(seconds: channel.configuration.leaderPatience)
    }

    // MARK: Responses

    package func received(_ message: Bytes, on call: GRPCClientCall) {
        guard call === self.call else { return }
        guard let response = try? Etcdserverpb.WatchResponse(decoding: message) else {
            return call.end(GRPCStatus(code: GRPCCode.internal, message: "malformed watch response"))
        }
        if response.created { return created(response) }
        if response.watchID == -1, !response.canceled { return announceProgress(response) }
        guard let watcher = byID[response.watchID] else { return }
        if response.canceled {
            // Authentication was enabled, or the login has ended. With another one the watches go on where they were.
            if canMend(response.cancelReason) { return reopenWithNewToken() }
            finish(watcher, response)
        } else {
            deliver(response, to: watcher)
        }
    }

    private func created(_ response: Etcdserverpb.WatchResponse) {
        guard isCreating, !pending.isEmpty else { return }
        if response.canceled, canMend(response.cancelReason) { return reopenWithNewToken() }
        let watcher = pending.removeFirst()
        isCreating = false
        leaderlessSince = nil
        if !response.canceled { tokensReplaced = 0 }
        if watcher.isOver {
            if !response.canceled { send(.cancelRequest(.with { $0.watchID = response.watchID })) }
        } else if response.canceled {
            finish(watcher, response)
        } else {
            watcher.id = response.watchID
            byID[response.watchID] = watcher
            if watcher.nextRevision == 0 { watcher.nextRevision = saturatingSum(response.header?.revision ?? 0, 1) }
            watcher.receiver.established()
        }
        createNext()
    }

    private func reopenWithNewToken() {
        call?.cancel()
        forgetStream()
        replaceToken()
    }

    private func finish(_ watcher: Watcher, _ response: Etcdserverpb.WatchResponse) {
        watcher.isOver = true
        watchers.removeAll { $0 === watcher }
        byID[response.watchID] = nil
        if watchers.isEmpty, pending.isEmpty { shut() }
        watcher.receiver.received(response)
    }

    private func deliver(_ response: Etcdserverpb.WatchResponse, to watcher: Watcher) {
        var response = response
        if response.fragment {
            watcher.pieces += response.events
            return
        }
        if !watcher.pieces.isEmpty {
            response.events = watcher.pieces + response.events
            watcher.pieces = []
        }
        if response.events.isEmpty {
            watcher.nextRevision = max(watcher.nextRevision, saturatingSum(response.header?.revision ?? 0, 1))
        } else {
            // Drops events that were delivered before, should a member send them again. Progress notices do not count here: a Go member
            // may report progress beyond events that it still has to send (etcd #15220).
            let first = max(saturatingSum(watcher.lastRevision, 1), watcher.request.startRevision)
            response.events.removeAll { ($0.kv?.modRevision ?? 0) < first }
            guard let last = response.events.last?.kv?.modRevision else { return }
            watcher.lastRevision = last
            watcher.nextRevision = saturatingSum(last, 1)
        }
        watcher.receiver.received(response)
    }

    private func announceProgress(_ response: Etcdserverpb.WatchResponse) {
        for watcher in watchers where watcher.id != nil { deliver(response, to: watcher) }
    }
}
