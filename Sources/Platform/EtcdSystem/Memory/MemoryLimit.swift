import CEtcdSystem
import Glibc

/// How much memory the process may use. Each layer fits its bounds to it (docs/reference/resources.md).
package struct MemoryLimit: Sendable {
    /// Nil: the limit is the current one of this process.
    private let fixedBytes: Int?
    private let fixedSource: String?

    package var bytes: Int { fixedBytes ?? CurrentLimit.bytes }
    /// For the log: the file or the setting that has this number.
    package var source: String { fixedSource ?? CurrentLimit.source }

    package init(bytes: Int, source: String = "") { (fixedBytes, fixedSource) = (bytes, source) }

    private init() { (fixedBytes, fixedSource) = (nil, nil) }

    /// The lowest of all limits. This value and its copies follow the limit when it changes (`CurrentLimit`).
    package static let ofProcess: MemoryLimit = {
        CurrentLimit.refresh()
        return MemoryLimit()
    }()

    /// All bounds fit together as they are written down.
    package var isAmple: Bool { bytes >= 6 << 30 }

    /// The bound `ample`, or one `part`-th of the memory if that is less. `least`: what one request needs.
    package func bound(_ ample: Int, part: Int, atLeast least: Int = 0) -> Int { isAmple ? ample : min(ample, max(least, bytes / part)) }

    /// For a refusal: names the limit, and the setting that raises it.
    package var shortageText: String { "most of \(nameText) is in use: \(remedyText)" }

    /// The same for one large operation, which may not fit even if most of the memory is free.
    package var tooLowText: String { "\(nameText) is too low for that: \(remedyText)" }

    var isOfShell: Bool { source.contains("ulimit") }

    private var nameText: String { "the memory limit of \(bytes >> 20) MiB (\(source))" }

    private var remedyText: String {
        let isOfControlGroup: Bool = source.hasPrefix("/")
        if isOfControlGroup { return "raise it (docker run --memory, a pod's limits.memory, or MemoryMax= of systemd)" }
        return isOfShell ? "raise it and restart" : "use a machine with more memory"
    }

    // MARK: Sockets

    /// The kernel's buffers count for a control group, and grow to megabytes for each socket whose other end does not read.
    package func fit(socket descriptor: Int32) {
        guard !isAmple else { return }
        // What is on its way is not bounded by this, so that a long link stays as fast.
        Socket.setOption(descriptor, Int32(IPPROTO_TCP), TCP_NOTSENT_LOWAT, Int32(unsentBytesMax))
        // A buffer of a fixed size does slow a long link down.
        if bytes <= 1 << 30 { Socket.setOption(descriptor, SOL_SOCKET, SO_RCVBUF, Int32(max(64 << 10, bytes / 4096))) }
    }

    private var unsentBytesMax: Int { max(32 << 10, bytes / 8192) }

    // MARK: The process

    /// `ulimit -v`, or `LimitAS=` of systemd; nil without a limit.
    package static var addressSpace: Int? { resourceLimit(RLIMIT_AS.rawValue) }

    static func resourceLimit(_ resource: UInt32) -> Int? {
        var limit = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(resource), &limit) == 0 else { return nil }
        return Int(exactly: limit.rlim_cur)
    }

    /// The C library reserves 64 MiB of address space for each thread that allocates. To be called before the second thread starts.
    package static func fitAllocator() {
        if let bytes = addressSpace { _ = mallopt(M_ARENA_MAX, Int32(clamping: max(1, bytes >> 30))) }
    }

    /// The first thing that a service does: fits the allocator, and says in the log what the process has.
    package static func adopt(_ logger: Logger) {
        fitAllocator()
        MemoryReturn.fitToLimit()
        logger.info(
            "found the limits of this process",
            [
                "memory-bytes": .int(ofProcess.bytes), "memory-limit-from": .string(ofProcess.source),
                "bounds-lowered": .bool(!ofProcess.isAmple), "processors": .int(Processors.count),
            ])
    }
}
