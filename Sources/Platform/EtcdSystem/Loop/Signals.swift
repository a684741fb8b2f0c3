import CEtcdSystem

/// Requests to terminate, and hang-ups, as events of a loop.
package final class Signals: EventHandler {
    private let descriptor: Int32
    private let loop: EventLoop
    private var registration = EventLoop.Registration.none
    private let received: (Int32) -> Void

    /// Blocks SIGTERM, SIGINT and SIGHUP for this thread and all that it will start, and ignores SIGPIPE. Call on the first thread,
    /// before any other is started. `further` signals are blocked too.
    package static func block(and further: [Int32] = []) {
        var set = signalSet(and: further)
        unsafe _ = pthread_sigmask(SIG_BLOCK, &set, nil)
        csystem_ignore_broken_pipes()
    }

    /// Lets these signals end the process again, for a command that has no loop.
    package static func unblock() {
        var set = signalSet()
        unsafe _ = pthread_sigmask(SIG_UNBLOCK, &set, nil)
    }

    private static func signalSet(and further: [Int32] = []) -> sigset_t {
        var set = sigset_t()
        unsafe sigemptyset(&set)
        unsafe sigaddset(&set, SIGTERM)
        unsafe sigaddset(&set, SIGINT)
        unsafe sigaddset(&set, SIGHUP)
        for number in further { unsafe sigaddset(&set, number) }
        return set
    }

    /// Calls `received` with the number of each signal, on the loop's thread. Signals must have been blocked.
    package init(_ loop: EventLoop, and further: [Int32] = [], _ received: @escaping (Int32) -> Void) throws(SystemError) {
        var set = Signals.signalSet(and: further)
        self.loop = loop
        self.received = received
        descriptor = unsafe signalfd(-1, &set, Int32(SFD_CLOEXEC | SFD_NONBLOCK))
        guard descriptor >= 0 else { throw .last("signalfd") }
        registration = try loop.register(descriptor, .readable, self)
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    package func ready(_ readiness: Readiness) {
        var information = signalfd_siginfo()
        while unsafe read(descriptor, &information, MemoryLayout<signalfd_siginfo>.size) == MemoryLayout<signalfd_siginfo>.size {
            received(Int32(bitPattern: information.ssi_signo))
        }
    }

    package func cancel() { loop.unregister(registration, descriptor) }
}
