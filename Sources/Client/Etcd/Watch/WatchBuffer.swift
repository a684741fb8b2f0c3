import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The loop's side of a `Watch`: keeps its changes until a task takes them.
///
/// Decides backpressure. The watches of a client share a stream, which must not wait for one reader. So a watch whose reader is slow is
/// cancelled at the server, and created again at its next revision. Unchecked, because tasks only pass it to the loop.
final class WatchBuffer: WatchReceiver, TimerHandler, CancellableActivity, @unchecked Sendable {
    enum Item {
        case changes([Mvccpb.Event], revision: Int64)
        case canceled(WatchCanceled)
        case end
    }

    private static let bufferBytesMax = 1 << 20
    /// What an event takes in memory besides its encoding.
    private static let eventBytes = 200

    private let engine: ClientEngine
    private var stream: WatchCall
    /// Since when its credentials are refused.
    private var refusedSince: Instant?
    private let message: Etcdserverpb.WatchCreateRequest
    /// Where the watch was suspended. Nil before the first time.
    private var position: WatchPosition?
    private let reportsProgress: Bool
    private let onEvent: (() -> Void)?
    /// The revision of the last element. A member that lags may report a lower one.
    private var reached: Int64 = 0
    private var isProgressRequested = false
    /// Nil while the watch is suspended, and after its end.
    private var watcher: WatchCall.Watcher?
    private var timer = TimerID.none
    private var creation: LoopRequest<(WatchBuffer, Int64)>?
    private var readers: [LoopRequest<Item>] = []
    private var events: [Mvccpb.Event] = []
    private var bytes = 0
    /// Of the next element; nil if there is none.
    private var revision: Int64?
    /// Follows the events that are kept.
    private var end: Result<Item, EtcdError>?

    init(_ engine: ClientEngine, _ message: Etcdserverpb.WatchCreateRequest, reportsProgress: Bool, onEvent: (() -> Void)?) {
        self.onEvent = onEvent
        self.engine = engine
        stream = engine.watches
        self.message = message
        self.reportsProgress = reportsProgress
    }

    /// Finishes the request with this feed and its first revision, once a member has created the watch.
    func start(_ request: LoopRequest<(WatchBuffer, Int64)>, deadline: Instant) {
        creation = request
        request.onAbort { [self] in
            creation = nil
            cancel()
            return .notDone
        }
        engine.add(self)
        resume()
        if creation != nil { timer = engine.loop.schedule(deadline, self) }
    }

    func next(_ request: LoopRequest<Item>) {
        readers.append(request)
        request.onAbort { [self] in
            readers.removeAll { $0 === request }
            return .notDone
        }
        deliver()
    }

    func requestProgress() {
        isProgressRequested = true
        if let watcher { stream.requestProgress(of: watcher) }
    }

    func cancel() {
        (events, revision, end) = ([], nil, nil)
        finish(.success(.end))
    }

    func abort(_ error: EtcdError) { finish(.failure(error)) }

    private func finish(_ result: Result<Item, EtcdError>) {
        guard end == nil else { return }
        end = result
        suspend()
        engine.remove(self)
        if case .failure(let error) = result { creation.take()?.finish(.failure(error)) }
        deliver()
    }

    private func suspend() {
        engine.loop.cancel(timer)
        guard let watcher = watcher.take() else { return }
        position = watcher.position
        stream.cancel(watcher)
    }

    private func resume() {
        guard watcher == nil, end == nil else { return }
        engine.loop.cancel(timer)
        watcher = stream.watch(message, self, from: position)
        watcher?.reportsProgress = reportsProgress
    }

    private func deliver() {
        if !readers.isEmpty, let revision = revision.take() {
            readers.removeFirst().finish(.success(.changes(events, revision: revision)))
            (events, bytes) = ([], 0)
            resume()
        }
        guard revision == nil, let end else { return }
        while let reader = readers.popLast() { reader.finish(end) }
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard creation != nil else { return resume() }
        let status = GRPCStatus(code: GRPCCode.deadlineExceeded, message: engine.channel.unavailableText)
        abort(EtcdError(ClientError(status: engine.endpoints.explain(status))))
    }

    // MARK: The stream's side

    func established() {
        refusedSince = nil
        guard let watcher, let creation = creation.take() else { return }
        engine.loop.cancel(timer)
        creation.finish(.success((self, watcher.nextRevision)))
        // A member answers no request for progress on a stream that has such a watch.
        guard watcher.isOfFuture else { return }
        suspend()
        stream = WatchCall(engine.channel)
        resume()
    }

    func received(_ response: Etcdserverpb.WatchResponse) {
        if response.canceled {
            let canceled = WatchCanceled(response)
            let error: EtcdError = EtcdError(refusalOfWatch: canceled.reason)
            guard creation == nil else { return abort(error) }
            return waitsForCredentials(after: error) ? () : finish(.success(.canceled(canceled)))
        }
        if let last = response.events.last {
            onEvent?()
            events += response.events
            bytes += response.encodedSize + response.events.count * Self.eventBytes
            revision = last.kv?.modRevision
        } else if reportsProgress || isProgressRequested {
            isProgressRequested = false
            revision = max(reached, response.header?.revision ?? 0)
        }
        reached = revision ?? reached
        deliver()
        if bytes > Self.bufferBytesMax { suspend() }
    }

    /// A server also ends a stream when it stops, or when it is short of memory.
    func failed(_ error: ClientError) {
        let isPassing = [GRPCCode.cancelled, GRPCCode.deadlineExceeded, GRPCCode.resourceExhausted].contains(error.code)
        guard creation == nil else { return abort(EtcdError(error)) }
        guard isPassing else { return waitsForCredentials(after: EtcdError(error)) ? () : abort(EtcdError(error)) }
        engine.log(.warning, "a watch was interrupted and will continue: \(error)")
        resume(after: .milliseconds(500))
    }

    /// The application may be about to give a new password or token.
    private func waitsForCredentials(after error: EtcdError) -> Bool {
        let since: Instant = refusedSince ?? Clock.now
        guard error.isOfCredentials, Clock.now < since + EtcdError.credentialsPatience else { return false }
        if refusedSince == nil { engine.log(.warning, "a watch is waiting for new credentials: \(error)") }
        refusedSince = since
        resume(after: .seconds(1))
        return true
    }

    private func resume(after pause: Interval) {
        suspend()
        timer = engine.loop.schedule(Clock.now + pause.jittered, self)
    }
}

extension EtcdError {
    /// A server that refuses to create a watch gives only a text, which may have that of a known error at its end.
    fileprivate init(refusalOfWatch reason: String) {
        self = GRPCError.allCases.first { reason.hasSuffix($0.text) }.map { EtcdError(ClientError($0)) } ?? EtcdError(.invalidArgument, reason)
    }
}
