import CEtcdSystem
import CommandLine
import EtcdSystem
import Service

package enum ProcessRestart {
    /// Whether the program has already run in this process. To be read first before a second thread starts, because it sets a variable.
    package static let hasHappened: Bool = {
        let (name, own) = ("MEMBER_PROCESS", String(getpid()))
        defer { unsafe setenv(name, own, 1) }
        return ProcessEnvironment.all.contains { $0.name == name && $0.value == own }
    }()

    /// Runs the program anew in this process, so that no supervisor is needed.
    package static func startAgainOrExit(_ logger: Logger) -> Never {
        logger.flush()
        // With its own path, the process keeps its name in the process list.
        let ownPath: String = Files.target(ofLink: "/proc/self/exe") ?? ""
        let path: String = (try? Files.kind(ownPath)) == .file ? ownPath : "/proc/self/exe"
        CPUSampler.stop()
        _ = unsafe execv(path, Swift.CommandLine.unsafeArgv)
        logger.error("the member cannot restart automatically; start it manually, and it will rejoin", ["error": .error(SystemError.last("exec"))])
        exit(1)
    }
}
