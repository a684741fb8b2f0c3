import EtcdBase
import EtcdHTTP
import EtcdSystem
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
/// A stream keeps the token that it begins with. When that has ended, new watches get a new stream. The others stay where they are, because a
/// watch that is created again can fail.
///
/// Decides the revision from which a watch continues. It is the one after the last revision of which all events were delivered, so
/// that no event is lost or repeated, whichever member answers next (`WatchPosition`). If events that it needs have been compacted meanwhile,
/// the server refuses the watch and it ends. Loop's thread.
package final class WatchCall: GRPCClientCallHandler, TimerHandler {
    /// A watch from the first request until its end.
    package final class Watcher {
        var request: Etcdserverpb.WatchCreateRequest
        let receiver: any WatchReceiver
        package fileprivate(set) var position: WatchPosition
        /// The next revision to deliver; 0: the first one after the watch is created.
        package var nextRevision: Int64 { position.next }
        /// False if the receiver hides progress notifications from the application.
        package var reportsProgress: Bool = true
        /// The read that shows whether the cluster's revision has gone back.
        var rewindCheck: UnaryCall?
        /// Of the last event that was delivered; 0 before the first.
        var lastRevision: Int64 = 0
        /// The stream that has been asked to create it.
        fileprivate weak var stream: Stream?
        /// Assigned by the server of that stream; nil until it has answered.
        var id: Int64?
        /// The member's revision then, and how often the stream had asked for progress before.
        fileprivate var creation: (revision: Int64, progressRequests: Int) = (0, 0)
        /// The number of its last request for progress on the stream; 0 if it has made none.
        fileprivate var lastProgressRequest: Int = 0
        /// Its own requests that have no answer yet. While the stream is polled, further answers are not for its receiver.
        fileprivate var awaitedProgress: Int = 0
        /// The last polled progress, unless an event has come since.
        fileprivate var polledRevision: Int64?
        /// How many tokens were refused for it; nil once a member has created it, after which it never gives up.
        fileprivate var refusals: Int? = 0
        /// Events of a response in pieces, kept until the last piece.
        var pieces: [Mvccpb.Event] = []
        var isOver = false

        /// When it was created, the member had not reached the revision before its first one.
        package var isOfFuture: Bool { request.startRevision - 1 > creation.revision }

        /// Nil while no member has the watch.
        var connection: GRPCClientConnection? { id == nil ? nil : stream?.call.connection }
        /// The call that has the watch or is creating it.
        var call: GRPCClientCall? { stream?.call }

        init(_ request: Etcdserverpb.WatchCreateRequest, _ receiver: any WatchReceiver, from position: WatchPosition) {
            self.request = request
            self.receiver = receiver
            self.position = position
        }
    }

    fileprivate final class Stream {
        let call: GRPCClientCall
        let token: String?
        let tokenNumber: Int
        var byID: [Int64: Watcher] = [:]
        /// One watch is created at a time, because the server's answers do not name their request.
        var creating: Watcher?
        var progress: (requests: Int, answers: Int) = (0, 0)
        var polling: ProgressPolling?

        init(_ call: GRPCClientCall, _ login: Login) {
            self.call = call
            (token, tokenNumber) = (login.token, login.tokenNumber)
        }

        func send(_ union: Etcdserverpb.WatchRequest.RequestUnion) { call.send(Etcdserverpb.WatchRequest.with { $0.requestUnion = union }.encoded()) }

        func requestProgress() {
            progress.requests += 1
            send(.progressRequest(.init()))
        }
    }

    let channel: Channel
    private var streams: [Stream] = []
    /// The one on which watches are created.
    private var current: Stream?
    private var timer = TimerID.none
    private var isClosed = false
    private var watchers: [Watcher] = []
    /// Watches that no stream has, in order.
    private var pending: [Watcher] = []
    /// When the first of several refusals for want of a leader came; nil after a member has created a watch.
    private var leaderlessSince: Instant?
    /// The number of streams that members without a leader have closed since a watch was last created.
    private var leaderlessRefusals: Int = 0

    private var pollsProgress: Bool = false
    private var backoff = Backoff(first: .milliseconds(50), limit: .seconds(1))
    private var isReplacingToken = false
    /// Since a watch was last created or given up.
    private var tokensReplaced = 0

    package init(_ channel: Channel) { self.channel = channel }

    /// Begins a watch; the stream is opened when there is none. With a `position`, it continues an earlier watch and ignores the request's start revision.
    package func watch(_ request: Etcdserverpb.WatchCreateRequest, _ receiver: any WatchReceiver, from position: WatchPosition? = nil) -> Watcher {
        let watcher = Watcher(request, receiver, from: position ?? WatchPosition(next: request.startRevision))
        watchers.append(watcher)
        pending.append(watcher)
        createNext()
        return watcher
    }

    /// Ends a watch; its receiver is not called any more.
    package func cancel(_ watcher: Watcher) {
        guard !watcher.isOver else { return }
        // One that the server is creating is cancelled when the answer brings its id.
        if let id = watcher.id { watcher.stream?.send(.cancelRequest(.with { $0.watchID = id })) }
        remove(watcher)
    }

    /// Asks the servers for their progress: every watch receives a response without events.
    package func requestProgress() {
        for stream in streams { stream.requestProgress() }
        for watcher in watchers {
            watcher.lastProgressRequest = (watcher.stream ?? current)?.progress.requests ?? 0
            watcher.awaitedProgress += 1
        }
    }

    /// Turns on `ProgressPolling` for the watches that follow. For a program that never calls `requestProgress(of:)`.
    package func pollProgress() { pollsProgress = true }

    private func startPolling(_ stream: Stream) {
        guard pollsProgress, stream.polling == nil, let connection = stream.call.connection else { return }
        stream.polling = ProgressPolling(on: connection, of: channel) { [weak stream] in
            if let stream, !stream.byID.isEmpty { stream.requestProgress() }
        }
    }

    /// `requestProgress` for one watch.
    package func requestProgress(of watcher: Watcher) {
        watcher.stream?.requestProgress()
        watcher.lastProgressRequest = watcher.stream?.progress.requests ?? 0
    }

    package func close() {
        isClosed = true
        for watcher in watchers { watcher.rewindCheck.take()?.cancel() }
        watchers = []
        pending = []
        closeUnusedStreams()
    }

    private func remove(_ watcher: Watcher) {
        watcher.isOver = true
        watcher.rewindCheck.take()?.cancel()
        watchers.removeAll { $0 === watcher }
        pending.removeAll { $0 === watcher }
        detach(watcher)
        closeUnusedStreams()
    }

    private func detach(_ watcher: Watcher) {
        if let id = watcher.id { watcher.stream?.byID[id] = nil }
        (watcher.stream, watcher.id, watcher.pieces, watcher.lastProgressRequest) = (nil, nil, [], 0)
        watcher.polledRevision = nil
        watcher.awaitedProgress = 0
    }

    private func closeUnusedStreams() {
        let unused: [Stream] = streams.filter { watchers.isEmpty || $0 !== current && $0.byID.isEmpty }
        streams.removeAll { stream in unused.contains { $0 === stream } }
        for stream in unused {
            stream.polling?.stop()
            stream.call.cancel()
        }
        guard watchers.isEmpty else { return }
        (current, tokensReplaced) = (nil, 0)
        channel.loop.cancel(timer)
    }

    // MARK: The streams

    private func createNext() {
        guard !pending.isEmpty, current?.creating == nil, !isClosed, !isReplacingToken else { return }
        if let current, current.token != channel.login.token { retire(current) }
        if let current { return create(on: current) }
        // Members before 3.5.6 do not say that a token is missing: they deny permission.
        if channel.login.lacksToken, tokensReplaced == 0 { return replaceToken(channel.login.tokenNumber) }
        var metadata = channel.ownMetadata
        metadata.append("hasleader", "true")
        let stream: Stream = Stream(GRPCClientCall(GRPCMethod.watch.path, metadata: metadata, self), channel.login)
        streams.append(stream)
        current = stream
        create(on: stream)
        channel.start(stream.call)
    }

    private func create(on stream: Stream) {
        let watcher: Watcher = pending.removeFirst()
        (stream.creating, watcher.stream) = (watcher, stream)
        watcher.creation.progressRequests = stream.progress.requests
        watcher.request.startRevision = watcher.nextRevision
        stream.send(.createRequest(watcher.request))
    }

    /// No more watches are created on it, and those that `leave` it wait for another.
    private func retire(_ stream: Stream, leave: [Watcher] = []) {
        if stream === current { current = nil }
        for watcher in leave { detach(watcher) }
        if let watcher = stream.creating.take() { detach(watcher) }
        pending = watchers.filter { $0.stream == nil }
        closeUnusedStreams()
    }

    /// The watches that wait go on when there is another token.
    private func replaceToken(_ number: Int) {
        guard !isReplacingToken else { return }
        tokensReplaced += 1
        isReplacingToken = true
        channel.login.replaceToken(number, deadline: .distantFuture) { [weak self] failure in
            guard let self else { return }
            isReplacingToken = false
            if let failure {
                guard failure.isPassing else { return fail(pending, failure) }
                tokensReplaced = max(tokensReplaced - 1, 0)
                createLater()
            } else if tokensReplaced == 1 {
                createNext()
            } else {
                createLater()
            }
        }
    }

    /// Whether a refusal concerns the token alone, so that another one may help this watch. Counts the refusal.
    private func canMend(_ refusal: String, for watcher: Watcher) -> Bool {
        guard channel.login.canMend(refusal, after: watcher.refusals ?? 0) else { return false }
        watcher.refusals? += 1
        return true
    }

    private func createLater() {
        guard !isClosed, !pending.isEmpty else { return }
        channel.loop.cancel(timer)
        timer = channel.loop.schedule(Clock.now + backoff.next(), self)
    }

    package func timerFired(_ tag: UInt64, now: Instant) { createNext() }

    package func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        guard let stream = streams.first(where: { $0.call === call }) else { return }
        let affected: [Watcher] = watchers.filter { $0.stream === stream || $0.stream == nil && stream === current }
        retire(stream, leave: affected)
        if channel.login.canMend(status.message) {
            fail(affected.filter { !canMend(status.message, for: $0) }, status)
            return pending.isEmpty ? () : replaceToken(stream.tokenNumber)
        }
        let isPassing: Bool = RetryRule.resumesWatches(after: status) || channel.isRefusedByLearner(status, call.connection)
        if status.message == GRPCError.noLeader.text { backOffWithChannel() }
        if isPassing, !isLeaderlessTooLong(status) { return createLater() }
        fail(affected, status)
    }

    /// Skips the rapid first retries if other calls have already found the cluster without a leader. Each endpoint is still tried quickly once,
    /// because only one member may be cut off.
    private func backOffWithChannel() {
        leaderlessRefusals += 1
        let outage: Interval = channel.leaderOutage.noteRefusal(now: Clock.now)
        let hasTriedAllEndpoints: Bool = leaderlessRefusals >= channel.links.count
        if hasTriedAllEndpoints { backoff.catchUp(withOutageOf: outage) }
    }

    private func fail(_ ending: [Watcher], _ status: GRPCStatus) {
        if !ending.isEmpty { tokensReplaced = 0 }
        for watcher in ending where !watcher.isOver {
            remove(watcher)
            watcher.receiver.failed(ClientError(status))
        }
    }

    /// Without a leader every new stream ends soon: after a while the watches fail.
    private func isLeaderlessTooLong(_ status: GRPCStatus) -> Bool {
        let refusals: [String] = [
            GRPCError.noLeader.text, GRPCError.notSupportedForLearner.text, Etcdserverpb.StatusResponse.shutOut, Etcdserverpb.StatusResponse.fenced,
        ]
        guard refusals.contains(status.message) else { return false }
        let since = leaderlessSince ?? channel.loop.now
        leaderlessSince = since
        return channel.loop.now - since >= Interval(seconds: channel.configuration.leaderPatience)
    }

    // MARK: Responses

    package func received(_ message: Bytes, on call: GRPCClientCall) {
        guard let stream = streams.first(where: { $0.call === call }) else { return }
        guard let response = try? Etcdserverpb.WatchResponse(decoding: message) else {
            return call.end(GRPCStatus(code: GRPCCode.internal, message: "malformed watch response"))
        }
        if response.created { return created(response, on: stream) }
        if response.watchID == -1, !response.canceled { return announceProgress(response, on: stream) }
        guard let watcher = stream.byID[response.watchID] else { return }
        guard !response.canceled else { return canceled(watcher, response, on: stream) }
        // A member sends such a notification before it ends the stream for a change of users. It is hidden like polled progress.
        let isUnrequestedProgress: Bool = pollsProgress && response.events.isEmpty && watcher.pieces.isEmpty && !watcher.request.progressNotify
        guard isUnrequestedProgress else { return deliver(response, to: watcher) }
        watcher.position.noteProgress(through: response.header?.revision ?? 0, isReported: false)
    }

    private func created(_ response: Etcdserverpb.WatchResponse, on stream: Stream) {
        leaderlessSince = nil
        leaderlessRefusals = 0
        guard let watcher = stream.creating.take(), !watcher.isOver else {
            if !response.canceled { stream.send(.cancelRequest(.with { $0.watchID = response.watchID })) }
            return createNext()
        }
        guard !response.canceled else { return canceled(watcher, response, on: stream) }
        (tokensReplaced, watcher.refusals) = (0, nil)
        watcher.id = response.watchID
        watcher.creation.revision = response.header?.revision ?? 0
        stream.byID[response.watchID] = watcher
        backoff.reset()
        checkForRewind(watcher, memberRevision: watcher.creation.revision)
        watcher.position.noteCreation(atRevision: watcher.creation.revision)
        startPolling(stream)
        watcher.receiver.established()
        createNext()
    }

    private func canceled(_ watcher: Watcher, _ response: Etcdserverpb.WatchResponse, on stream: Stream) {
        // A member keeps a compacted watch until the client cancels it.
        if response.compactRevision > 0, let id = watcher.id { stream.send(.cancelRequest(.with { $0.watchID = id })) }
        // Authentication was enabled, or the login has ended. With another one the watch goes on where it was.
        guard !canMend(response.cancelReason, for: watcher) else {
            retire(stream, leave: [watcher])
            return replaceToken(stream.tokenNumber)
        }
        if response.isCompaction, watcher.position.skipCompacted(before: response.compactRevision) {
            detach(watcher)
            pending.append(watcher)
            return createNext()
        }
        remove(watcher)
        var response: Etcdserverpb.WatchResponse = response
        // The receiver must not mistake a lost permission for a compaction.
        if !response.isCompaction { response.compactRevision = 0 }
        watcher.receiver.received(response)
        createNext()
    }

    private func deliver(_ response: Etcdserverpb.WatchResponse, to watcher: Watcher) {
        var response = response
        if !response.events.isEmpty { watcher.polledRevision = nil }
        if response.fragment {
            watcher.pieces += response.events
            return
        }
        if !watcher.pieces.isEmpty {
            response.events = watcher.pieces + response.events
            watcher.pieces = []
        }
        if response.events.isEmpty {
            watcher.position.noteProgress(through: response.header?.revision ?? 0, isReported: watcher.reportsProgress)
        } else {
            // Drops events that were delivered before, should a member send them again. Progress notices do not count here: a Go member
            // may report progress beyond events that it still has to send (etcd #15220).
            let first = max(saturatingSum(watcher.lastRevision, 1), watcher.request.startRevision)
            response.events.removeAll { ($0.kv?.modRevision ?? 0) < first }
            guard let last = response.events.last?.kv?.modRevision else { return }
            watcher.lastRevision = last
            watcher.position.noteEvents(through: last)
        }
        watcher.receiver.received(response)
    }

    /// An answer names neither its request nor a watch, and some requests get none. A Go member may send it after it has created a later watch,
    /// about which the answer says nothing. So a watch takes it only if it has asked, and if the answer is newer than the watch or skips nothing.
    private func announceProgress(_ response: Etcdserverpb.WatchResponse, on stream: Stream) {
        stream.progress.answers += 1
        let revision: Int64 = response.header?.revision ?? 0
        // An answer counts only when the next one has come without an event in between (etcd #15220).
        for watcher in stream.byID.values where pollsProgress && watcher.pieces.isEmpty {
            if let quiet = watcher.polledRevision { watcher.position.noteProgress(through: quiet, isReported: false) }
            watcher.polledRevision = revision
        }
        for watcher in watchers where watcher.lastProgressRequest >= stream.progress.answers && watcher.stream === stream && watcher.id != nil {
            let isNewer: Bool = stream.progress.answers > watcher.creation.progressRequests || revision > watcher.creation.revision
            let isAwaited: Bool = !pollsProgress || watcher.awaitedProgress > 0
            guard isAwaited, isNewer || revision < watcher.nextRevision else { continue }
            watcher.awaitedProgress = max(0, watcher.awaitedProgress - 1)
            deliver(response, to: watcher)
        }
    }
}
