import CEtcdSystem

/// A piece of work on a thread of its own, for as long as the caller has something else to do that does not touch the same data.
///
/// The core starts no other threads. These cannot be noticed from outside: whoever needs the result waits for it, and so it is the same as if one
/// thread had done everything in turn.
package struct HelperThread: ~Copyable {
    /// Nil: the work was done at once, because the system gave no thread.
    private let thread: pthread_t?

    private final class Work {
        let body: () -> Void
        init(_ body: @escaping () -> Void) { self.body = body }
    }

    package init(_ body: @escaping () -> Void) {
        let work = unsafe Unmanaged.passRetained(Work(body))
        var thread = pthread_t()
        let code = unsafe pthread_create(
            &thread, nil,
            { argument in
                let work = unsafe Unmanaged<Work>.fromOpaque(argument.unsafelyUnwrapped).takeRetainedValue()
                work.body()
                return nil
            }, work.toOpaque())
        self.thread = code == 0 ? thread : nil
        if code != 0 { unsafe work.takeRetainedValue().body() }
    }

    deinit {
        if let thread { pthread_join(thread, nil) }
    }

    /// Returns when the work is done. So does every other end of this value.
    package consuming func wait() {}

    /// Does both, and returns when both are done. `isLong`: it is worth a thread, which costs some 50 µs.
    package static func run(_ first: () -> Void, beside second: () -> Void, isLong: Bool) {
        guard isLong else {
            first()
            return second()
        }
        // The compiler would store the length of this file's path, and builds in two places would differ.
        #sourceLocation(file:"HelperThread",line:1)
        withoutActuallyEscaping(second) { second in
            let helper = HelperThread(second)
            first()
            helper.wait()
        }
        #sourceLocation()
    }
}
