import CEtcdSystem

/// A thread of the operating system that runs one function.
@safe
@usableFromInline
package final class Thread: @unchecked Sendable {
    private let handle: pthread_t

    private final class Start {
        let name: String
        let body: () -> Void
        init(name: String, body: @escaping () -> Void) {
            self.name = name
            self.body = body
        }
    }

    private init(handle: pthread_t) { self.handle = handle }

    /// Runs `body` on a new thread. `name` shows in the system's tools (15 bytes at most are kept). Whatever the body
    /// captures moves to the thread.
    package static func start(name: String, stackBytes: Int = 8 << 20, _ body: sending @escaping () -> Void) throws(SystemError) -> Thread {
        let start = unsafe Unmanaged.passRetained(Start(name: String(name.prefix(15)), body: body))
        var attributes = pthread_attr_t()
        unsafe pthread_attr_init(&attributes)
        unsafe pthread_attr_setstacksize(&attributes, stackBytes)
        var handle = pthread_t()
        let code = unsafe pthread_create(
            &handle, &attributes,
            { argument in
                let start = unsafe Unmanaged<Start>.fromOpaque(argument!).takeRetainedValue()
                unsafe csystem_name_thread(start.name)
                start.body()
                return nil
            }, start.toOpaque())
        unsafe pthread_attr_destroy(&attributes)
        guard code == 0 else {
            unsafe start.release()
            throw SystemError("pthread_create", name, code: code)
        }
        return Thread(handle: handle)
    }

    /// Tells the calling thread from all others that run. Never 0 or 1.
    @inlinable package static var currentID: UInt { csystem_thread_id() }

    /// Waits for the thread to end. Call at most once.
    package func join() { pthread_join(handle, nil) }

    /// Nobody will wait for the thread: the system cleans up when it ends. Instead of `join`.
    package func detach() { pthread_detach(handle) }

    /// Gives the calling thread what processor time the others leave over.
    package static func yieldToOthers() { csystem_yield_to_others() }

    /// Says whether the calling thread computes for long, so that a thread which wakes for a request should get its processor at once. Linux lets
    /// a thread with a shorter time slice go first. Unlike a lower priority this can be undone, and the work cannot starve.
    package static func setComputesLong(_ isLong: Bool) { csystem_set_time_slice(isLong ? 5_000_000 : 0) }
}
