import EtcdClientCore

/// Something on a client's loop that has to be told when the client is closed.
protocol LoopActivity: AnyObject {
    /// Ends it. It leaves the engine's list.
    func abort(_ error: EtcdError)
    /// The request that it waits for, if any member can be asked for that.
    var read: UnaryCall? { get }
}

extension LoopActivity {
    var read: UnaryCall? { nil }
}

/// A task that waits for the loop. It is resumed exactly once.
///
/// Unchecked, because tasks only pass it to the loop: all its state is used there.
final class LoopRequest<Value: Sendable>: LoopActivity, @unchecked Sendable {
    private var continuation: CheckedContinuation<Result<Value, EtcdError>, Never>?
    private var engine: ClientEngine?
    private var stop: (() -> EtcdError.Outcome)?
    /// The cancellation of a task may overtake its request.
    private var isAborted = false
    var read: UnaryCall?

    var isWaiting: Bool { continuation != nil }

    func begin(
        on engine: ClientEngine, _ continuation: CheckedContinuation<Result<Value, EtcdError>, Never>,
        _ start: (ClientEngine, LoopRequest) throws(EtcdError) -> Void
    ) {
        self.continuation = continuation
        guard !isAborted, !engine.isClosing else { return finish(.failure(isAborted ? .cancelled : .closed)) }
        self.engine = engine
        engine.began(self)
        do { try start(engine, self) } catch { finish(.failure(error)) }
    }

    /// `stop` ends the work if the task is cancelled or the client is closed, and says what effect it may have had.
    func onAbort(_ stop: @escaping () -> EtcdError.Outcome) { if isWaiting { self.stop = stop } }

    /// Does nothing the second time.
    func finish(_ result: Result<Value, EtcdError>) {
        stop = nil
        read = nil
        engine.take()?.remove(self)
        continuation.take()?.resume(returning: result)
    }

    func abort(_ error: EtcdError) {
        isAborted = true
        var error = error
        if let stop = stop.take() { error.outcome = stop() }
        finish(.failure(error))
    }
}
