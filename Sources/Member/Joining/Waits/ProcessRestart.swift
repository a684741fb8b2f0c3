import CEtcdSystem
import EtcdSystem
import Service

package enum ProcessRestart {
    /// Runs the program anew in this process, so that no supervisor is needed.
    package static func startAgainOrExit(_ logger: Logger) -> Never {
        logger.flush()
        let path: String = (try? Files.kind(ownPath)) == .file ? ownPath : "/proc/self/exe"
        CPUSampler.stop()
        _ = unsafe execv(path, Swift.CommandLine.unsafeArgv)
        logger.error("the member cannot restart automatically; start it manually, and it will rejoin", ["error": .error(SystemError.last("exec"))])
        exit(1)
    }

    /// With it the process keeps its name in the process list.
    private static var ownPath: String {
        var bytes: [CChar] = [CChar](repeating: 0, count: 4096)
        let count: Int = unsafe readlink("/proc/self/exe", &bytes, bytes.count)
        return String(decoding: bytes.prefix(max(0, count)).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
