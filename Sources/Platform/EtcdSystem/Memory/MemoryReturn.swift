import CEtcdSystem
import EtcdBase

/// Gives memory back to the system that the C library and `SpareBlocks` keep for reuse after a load has gone.
///
/// Freed blocks that lie between others in use are returned by `malloc_trim` alone. It holds up allocations meanwhile, 0.14 ms for each
/// megabyte on an idle machine, so that it runs only while the process does little. Loop's thread.
package final class MemoryReturn: TimerHandler {
    private let loop: EventLoop
    private var timer = TimerID.none
    private var busySeconds = ProcessMetrics.cpuSeconds()
    /// Private memory after the last return.
    private var settledBytes = 0
    private var isTrimming = false
    /// The limit to which the allocator was last fitted.
    private var limitBytes: Int = MemoryLimit.ofProcess.bytes

    private static let interval = Interval.seconds(5)
    private static let worthwhileBytes = 16 << 20
    /// Of one processor.
    private static let busyShare = 0.1

    package init(on loop: EventLoop) {
        self.loop = loop
        timer = loop.schedule(loop.now + Self.interval, self)
    }

    /// A service calls this before it loads its data. A large block that was taken from the heap is not returned when it is freed.
    static func fitToLimit() {
        // Larger blocks go back when they are freed. By itself the library raises this bound up to 32 MiB, as such blocks are freed.
        // Each thread keeps its own freed blocks, which adds up where memory is scarce.
        _ = mallopt(M_MMAP_THRESHOLD, Int32(MemoryLimit.ofProcess.bound(1 << 20, part: 1024, atLeast: 128 << 10)))
        SpareBlocks.bytesMax = MemoryLimit.ofProcess.bound(64 << 20, part: 128)
    }

    /// For a process that frees and allocates the same buffers again and again. By itself the library returns 128 KiB that are free at the end of its
    /// memory at once, and the system has to clear them again.
    package static func keepForReuse() {
        _ = mallopt(M_TRIM_THRESHOLD, 4 << 20)
        // The library does not raise this bound by itself any more once the other is set.
        _ = mallopt(M_MMAP_THRESHOLD, 1 << 20)
    }

    /// For a process that is short of memory, however busy it is.
    package static func now() {
        SpareBlocks.freeUnused(all: true)
        malloc_trim(0)
    }

    package func stop() { loop.cancel(timer) }

    package func timerFired(_ tag: UInt64, now: Instant) {
        timer = loop.schedule(now + Self.interval, self)
        if limitBytes != MemoryLimit.ofProcess.bytes {
            limitBytes = MemoryLimit.ofProcess.bytes
            Self.fitToLimit()
        }
        let seconds = ProcessMetrics.cpuSeconds()
        let isBusy = seconds - busySeconds > Self.busyShare * Self.interval.seconds
        busySeconds = seconds
        SpareBlocks.freeUnused(all: !isBusy)
        let bytes = PrivateMemory.bytes()
        if isTrimming { settledBytes = bytes }
        isTrimming = false
        // Also when much less is in use than before: what was freed may lie between blocks that stay.
        guard !isBusy, abs(bytes - settledBytes) > Self.worthwhileBytes else { return }
        isTrimming = true
        do throws(SystemError) { try Thread.start(name: "memory-return") { malloc_trim(0) }.detach() } catch { isTrimming = false }
    }
}
