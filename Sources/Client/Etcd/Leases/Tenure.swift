import EtcdBase
import EtcdClientCore
import EtcdSystem
import Synchronization

/// The time for which a task can count on a lease. It cancels that task at its end, and never begins again.
///
/// The loop's timer does the cancelling, so that tasks which keep all threads of the application busy cannot delay it. Unchecked, because all that
/// is not under the lock is used only on the loop.
final class Tenure: LoopActivity, TimerHandler, @unchecked Sendable {
    private struct State {
        var safeUntil: Instant
        var loss: EtcdError?
        var cancel: (@Sendable () -> Void)?
    }

    let lease: LeaseID
    private let state: Mutex<State>
    /// The loop's clock stands still while the machine is suspended, and the second one does not.
    private let began = (running: Clock.now, continuous: ContinuousClock.now)
    private let suspensionMax: Interval
    private var engine: ClientEngine?
    private var renewal: LeaseRenewal?
    private var timer = TimerID.none

    init(_ lease: TimedLease) {
        self.lease = lease.id
        suspensionMax = lease.timeToLive.divided(by: 20)
        state = Mutex(State(safeUntil: lease.safeUntil))
    }

    // MARK: Any thread

    /// Nil while the lease is safe. It reads the clock, and so is right at once after the process was paused.
    var loss: EtcdError? { state.withLock { loss(&$0) } }

    private func loss(_ state: inout State) -> EtcdError? {
        guard state.loss == nil else { return state.loss }
        // In this order, a delay between the two readings cannot look like a suspension.
        let (elapsed, now) = (Interval(began.continuous.duration(to: .now)), Clock.now)
        if elapsed - (now - began.running) > suspensionMax {
            state.loss = .lost("the machine was suspended, and the lease \(lease) may have expired")
        }
        if now >= state.safeUntil { state.loss = .lost("the lease \(lease) could not be renewed in time") }
        return state.loss
    }

    func lose(_ error: EtcdError) {
        let cancel = state.withLock { state in
            state.loss = state.loss ?? error
            return state.cancel.take()
        }
        cancel?()
    }

    func run<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async -> Result<Value, any Error> {
        if let loss { return .failure(loss) }
        guard !Task.isCancelled else { return .failure(EtcdError.cancelled) }
        let task = Task(operation: body)
        state.withLock { $0.cancel = { task.cancel() } }
        if let loss { lose(loss) }
        return await withTaskCancellationHandler {
            await task.result
        } onCancel: {
            task.cancel()
        }
    }

    /// The body has returned. Returns why it could not count on the lease until then, if so.
    func end() -> EtcdError? {
        defer { lose(.lost("the lease \(lease) has been released")) }
        return loss
    }

    // MARK: Loop's thread

    func begin(on engine: ClientEngine, _ granted: TimedLease) {
        guard !engine.isClosing else { return abort(.closed) }
        self.engine = engine
        engine.add(self)
        renewal = engine.keepRenewing(granted) { [self] renewed in
            if let loss { fail(loss) } else { state.withLock { $0.safeUntil = renewed.safeUntil } }
        } onRefusal: { [self] error in
            fail(.lost("the lease \(lease) has ended: \(error.message)"))
        }
        timer = engine.loop.schedule(granted.safeUntil, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        if let loss { return fail(loss) }
        timer = engine?.loop.schedule(state.withLock { $0.safeUntil }, self) ?? .none
    }

    private func fail(_ error: EtcdError) {
        lose(error)
        engine?.log(.warning, error.message)
        stopRenewing()
    }

    func abort(_ error: EtcdError) {
        var error = error
        error.outcome = .unknown
        lose(error)
        stopRenewing()
    }

    func stopRenewing() {
        renewal.take()?.stop()
        engine?.loop.cancel(timer)
        engine.take()?.remove(self)
    }
}
