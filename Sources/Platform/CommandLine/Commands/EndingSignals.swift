import Glibc

/// The signals by which a user ends a program: Ctrl-C, `docker stop`, and a terminal that closes.
///
/// Exit status 128 + N (`etcdctl`): Signal N interrupted the command.
package enum EndingSignals {
    /// Without those that the caller has this process ignore, as `nohup` does.
    package static var heeded: [Int32] {
        [SIGINT, SIGTERM, SIGHUP].filter { number in
            var action: sigaction = sigaction()
            guard unsafe sigaction(number, nil, &action) == 0 else { return false }
            return unsafe unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self) != unsafeBitCast(SIG_IGN, to: Int.self)
        }
    }

    /// Process 1 of a container gets only the signals for which it has a handler (pid_namespaces(7)). This one does what the kernel does for any
    /// other process. A program that blocks the signals still takes them in its own way.
    static func handleInFirstProcess() {
        guard getpid() == 1 else { return }
        for number in heeded { signal(number) { _exit(128 + $0) } }
    }
}
