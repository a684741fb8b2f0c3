import CEtcdSystem
import EtcdSystem
import Service

package enum ProcessRestart {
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
