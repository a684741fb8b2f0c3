import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import Synchronization

/// The loop's side of a `KeyMirror`: applies what a `RangeMirror` reports to a snapshot, and wakes the tasks that wait for it.
///
/// Unchecked, because tasks read only `state`, which has a lock.
final class MirrorFeed: CancellableActivity, TimerHandler, @unchecked Sendable {
    struct State {
        var snapshot = KeySnapshot([], revision: 0)
        /// Counts the first load and the changes.
        var changes = 0
        var confirmedAt = Instant(nanoseconds: 0)
    }

    /// More are applied to a copy, so that reading the snapshot does not wait for them.
    private static let eventsUnderLockMax: Int = 100

    private let engine: ClientEngine
    private let namespace: KeyNamespace
    private let shared = Mutex(State())
    /// Nil after the end, and for a test.
    private var mirror: RangeMirror?
    private var isOver: Bool = false
    private var creation: LoopRequest<MirrorFeed>?
    private var timer = TimerID.none
    private var deadline = Instant.distantFuture
    private var waiters: [ObjectIdentifier: (request: LoopRequest<State?>, isAwaited: (State) -> Bool)] = [:]
    private var isFailing = false
    /// Since when its credentials are refused.
    private var refusedSince: Instant?

    var state: State { shared.withLock { $0 } }

    init(_ engine: ClientEngine, _ namespace: KeyNamespace) {
        self.engine = engine
        self.namespace = namespace
    }

    /// Finishes the request when the keys are loaded. The timeout does not end a load that makes progress.
    func start(_ range: KeyRange, checkEvery: Interval, timeout: Interval, _ request: LoopRequest<MirrorFeed>) {
        creation = request
        request.onAbort { [self] in
            cancel()
            return .notDone
        }
        engine.add(self)
        deadline = Clock.now + timeout
        timer = engine.loop.schedule(deadline, self)
        mirror = RangeMirror(engine.channel, namespace.stored(range), confirmEvery: checkEvery) { self.take($0) }
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard creation != nil, mirror?.hasPartialLoad != true else { return }
        let status = GRPCStatus(code: GRPCCode.deadlineExceeded, message: engine.channel.unavailableText)
        abort(EtcdError(ClientError(status: engine.endpoints.explain(status))))
    }

    /// Finishes the request with nil if the mirror ends first.
    func wait(_ request: LoopRequest<State?>, until isAwaited: @escaping (State) -> Bool) {
        let state = state
        guard !isAwaited(state) else { return request.finish(.success(state)) }
        guard !isOver else { return request.finish(.success(nil)) }
        waiters[ObjectIdentifier(request)] = (request, isAwaited)
        request.onAbort { [self] in
            waiters[ObjectIdentifier(request)] = nil
            return .notDone
        }
    }

    /// In place of `start`, for a test.
    func show(_ snapshot: KeySnapshot) {
        guard !isOver else { return }
        engine.add(self)
        shared.withLock { $0.confirmedAt = Clock.now }
        publish(snapshot.revision.rawValue, isChange: true) { $0 = snapshot }
    }

    func cancel() { end(.success(nil)) }

    func abort(_ error: EtcdError) {
        creation?.finish(.failure(error))
        end(.failure(error))
    }

    private func end(_ result: Result<State?, EtcdError>) {
        isOver = true
        mirror.take()?.cancel()
        creation = nil
        engine.loop.cancel(timer)
        engine.remove(self)
        finishWaiters(result)
    }

    private func finishWaiters(_ result: Result<State?, EtcdError>) { while let waiter = waiters.popFirst()?.value { waiter.request.finish(result) } }

    private func take(_ update: RangeMirror.Update) {
        switch update {
        case .loaded(let keys, let revision):
            let snapshot = KeySnapshot(keys.map { KeyValue($0, in: namespace) }, revision: 0)
            publish(revision, isChange: creation != nil || !snapshot.elementsEqual(state.snapshot)) { $0 = snapshot }
            engine.loop.cancel(timer)
            creation.take()?.finish(.success(self))
        case .changed(let messages, let revision):
            let events = messages.map { WatchEvent($0, in: namespace) }
            guard events.count > Self.eventsUnderLockMax else { return publish(revision, isChange: true) { for event in events { $0.apply(event) } } }
            var snapshot: KeySnapshot = state.snapshot
            for event in events { snapshot.apply(event) }
            publish(revision, isChange: true) { swap(&$0, &snapshot) }
        case .confirmed(let revision): publish(revision, isChange: false) { _ in }
        case .failed(let error): take(EtcdError(error))
        }
    }

    private func take(_ error: EtcdError) {
        guard creation == nil else { return error.isTransient && Clock.now < deadline ? () : abort(error) }
        if !isFailing { engine.log(.warning, "a mirror cannot be updated and stays at revision \(state.snapshot.revision): \(error)") }
        isFailing = true
        if error.isOfCredentials {
            let since: Instant = refusedSince ?? Clock.now
            refusedSince = since
            guard Clock.now >= since + EtcdError.credentialsPatience else { return }
        }
        if error.isDenial { finishWaiters(.failure(error)) }
    }

    private func publish(_ revision: Int64, isChange: Bool, _ change: (inout KeySnapshot) -> Void) {
        let confirmedAt = mirror?.confirmedAt
        let state = shared.withLock { state in
            change(&state.snapshot)
            state.snapshot.revision = Revision(rawValue: revision)
            state.changes += isChange ? 1 : 0
            state.confirmedAt = confirmedAt ?? state.confirmedAt
            return state
        }
        if isFailing { engine.log(.info, "a mirror is following the cluster again, at revision \(revision)") }
        (isFailing, refusedSince) = (false, nil)
        for (key, waiter) in waiters where waiter.isAwaited(state) {
            waiters[key] = nil
            waiter.request.finish(.success(state))
        }
    }
}
