import Glibc

/// Names the seed when a failed assertion or another crash ends the simulator. The simulator's only thread owns this state.
enum CrashNotice {
    private nonisolated(unsafe) static var line: [UInt8] = []
    private nonisolated(unsafe) static var previousActions: [Int32: sigaction] = [:]

    /// Prepares the text in advance, because a signal handler must not allocate memory.
    static func set(_ text: String) {
        unsafe line = Array("etcd-sim: \(text)\n".utf8)
    }

    static func install() {
        var action = sigaction()
        action.sa_flags = SA_ONSTACK
        unsafe action.__sigaction_handler.sa_handler = { CrashNotice.handle($0) }
        for number in [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGSEGV] {
            var previous = sigaction()
            unsafe sigaction(number, &action, &previous)
            unsafe previousActions[number] = previous
        }
    }

    /// Passes the signal on, so that Swift's runtime can still print a backtrace.
    private static func handle(_ number: Int32) {
        _ = unsafe write(2, line, line.count)
        var previous = unsafe previousActions[number] ?? sigaction()
        unsafe sigaction(number, &previous, nil)
        raise(number)
    }
}
