import EtcdBase

/// The thresholds at which a service slows its clients down, disconnects them, and rejects writes (docs/reference/resources.md).
///
/// They apply to the memory that the whole process really uses, so that it does not matter which kind of load takes it. All of them
/// follow `limit` when it changes.
package struct MemoryBudget: Sendable {
    package let limit: MemoryLimit
    private let messageBytes: Int
    /// Returns nil if the system does not report the use. Tests replace it.
    package var measure: @Sendable () -> MemoryUse? = { MemoryUse.ofProcess() }

    /// `messageBytes` is the size of the largest request. Several of them always fit.
    package init(_ limit: MemoryLimit, messageBytes: Int = 0) {
        self.limit = limit
        self.messageBytes = messageBytes
    }

    /// Clients may always hold this much, even if the keys take the rest of the memory.
    package var guaranteedBytes: Int { max(limit.bytes / 8, 4 * messageBytes) }
    /// Above this, large requests and responses wait, and stalled clients are disconnected.
    package var backpressureBytes: Int { limit.bytes / 2 }
    /// Above this, the clients that hold the most are disconnected, and a new connection needs the place of another one. The rest of the memory
    /// is for code, for the page cache, and for tables that double their size.
    package var disconnectionBytes: Int { limit.bytes / 3 * 2 }
    /// Above this, a member accepts no more data. The code and the writes that are under way need the rest, also in a small limit.
    package var fullBytes: Int { limit.bytes - max(limit.bytes / 8, min(limit.bytes / 4, 16 << 20)) }
    /// This many connections are accepted however much memory is in use.
    package var guaranteedConnections: Int { max(64, guaranteedBytes / (24 << 10)) }

    /// For the operations that a member cannot split.
    package var freeMemory: FreeMemory {
        var free = FreeMemory()
        // The kernel cannot reclaim the code that is running, or the pages that are being written.
        free.fitsWork = { fits($0, below: limit.bytes - max(limit.bytes / 32, 6 << 20)) }
        free.fitsResponse = { $0 <= guaranteedBytes || fits($0, below: disconnectionBytes) }
        free.fitsBacklog = { fits($0, below: backpressureBytes) }
        free.roomBeside = { fits($0, below: fullBytes) ? max(0, fullBytes - $0 - (measure()?.totalBytes ?? 0)) : -1 }
        free.holdsFiles = FilesInMemory.areCounted
        (free.shortageText, free.fullText) = (limit.tooLowText, limit.shortageText)
        return free
    }

    /// Whether the memory in use stays within `bound` with so many more bytes. Freed memory is returned to the system before the answer is no.
    package func fits(_ bytes: Int, below bound: Int) -> Bool {
        guard bytes <= bound else { return false }
        var isFree: Bool { (measure()?.totalBytes ?? 0) + bytes <= bound }
        if isFree { return true }
        MemoryReturn.now()
        return isFree
    }
}
