/// An activity that belongs to a value of the application, and ends without an error when that has no more use for it.
protocol CancellableActivity: LoopActivity, Sendable {
    func cancel()
}

/// The application's reference to something on the loop, which ends when the reference is released. Any thread.
final class LoopHandle<Object: CancellableActivity>: Sendable {
    let object: Object
    let thread: ClientThread

    init(_ object: Object, _ thread: ClientThread) {
        self.object = object
        self.thread = thread
    }

    deinit { cancel() }

    func cancel() { post { $0.cancel() } }

    func post(_ job: @escaping @Sendable (Object) -> Void) { thread.queue.post { [object] _ in job(object) } }
}
