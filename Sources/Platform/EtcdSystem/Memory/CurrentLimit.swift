import CEtcdSystem
import EtcdBase
import Glibc
import Synchronization

/// Finds the lowest memory limit of this process, and follows it when it changes, as in the resize of a pod. Any thread may use it.
///
/// The kernel does not announce such a change, so each measurement of the memory use calls `refresh`.
enum CurrentLimit {
    private struct State {
        var source: String = ""
        var socketAccount: SocketAccount?
        var nextRefresh: Instant = .init(nanoseconds: .min)
    }

    private static let interval: Interval = .seconds(1)
    private static let directories: [String] = ControlGroup.ofProcess.memoryDirectories
    private static let state: Mutex<State> = .init(State())
    private static let lowestBytes: Atomic<Int> = .init(.max)

    static var bytes: Int { lowestBytes.load(ordering: .relaxed) }
    /// The file or the setting that has the limit.
    static var source: String { state.withLock { $0.source } }
    /// Nil unless socket buffers count against the limit.
    static var socketAccount: SocketAccount? { state.withLock { $0.socketAccount } }

    /// Reads the limits again, at most once a second.
    static func refresh() {
        let now: Instant = Clock.now
        let lastSource: String? = state.withLock { state in
            guard state.nextRefresh <= now else { return nil }
            state.nextRefresh = now + interval
            return state.source
        }
        guard let lastSource else { return }
        var isUnreadable: Bool = false
        let group: ControlGroup = .init { path in
            let text: String? = Files.systemText(path)
            if text == nil, path == lastSource { isUnreadable = true }
            return text
        }
        let ofGroup: (bytes: Int, file: String)? = group.memory(in: directories)
        // A process that has run out of file descriptors still has its limit.
        guard !isUnreadable else { return }
        let limit: MemoryLimit = lowest(ofGroup: ofGroup)
        let account: SocketAccount? = ofGroup.flatMap { group.socketAccount(limitFile: $0.file) }
        state.withLock { state in
            (state.source, state.socketAccount) = (limit.source, account)
            lowestBytes.store(limit.bytes, ordering: .relaxed)
        }
    }

    private static func lowest(ofGroup: (bytes: Int, file: String)?) -> MemoryLimit {
        let pages: Int = sysconf(Int32(_SC_PHYS_PAGES))
        var limits: [MemoryLimit] = [MemoryLimit(bytes: pages > 0 ? pages * Int(getpagesize()) : .max, source: "the machine's memory")]
        if let ofGroup { limits.append(MemoryLimit(bytes: ofGroup.bytes, source: ofGroup.file)) }
        if let bytes = MemoryLimit.resourceLimit(RLIMIT_DATA.rawValue) { limits.append(MemoryLimit(bytes: bytes, source: "ulimit -d")) }
        // The other half is for the database's map, stacks and code.
        if let bytes = MemoryLimit.addressSpace { limits.append(MemoryLimit(bytes: bytes / 2, source: "half of ulimit -v")) }
        return limits.min { $0.bytes < $1.bytes } ?? limits[0]
    }
}
