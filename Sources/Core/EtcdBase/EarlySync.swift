import CEtcdSystem
import Glibc
import Synchronization

/// Makes what a growing file has so far durable, on a thread beside the one that writes it. A sync at the end alone would begin when everything else is
/// done, and take as long as the disk needs for the whole file.
///
/// Belongs to the thread that writes the file.
package final class EarlySync {
    private final class State: Sendable {
        let isRunning = Atomic(false)
        /// The error number of a sync that has failed.
        let failure = Atomic<Int32>(0)
    }

    private let state = State()
    private let descriptor: Int32
    private var thread: HelperThread?
    private var begunAt = 0
    /// A sync of another file waits for what is on its way to the disk.
    private static let stepBytes = 8 << 20

    /// The file must exist. If it cannot be opened once more, the sync at the end does everything.
    package init(_ path: String) { descriptor = unsafe csystem_open_for_reading(path) }

    deinit {
        thread.take()?.wait()
        if descriptor >= 0 { close(descriptor) }
    }

    /// The file has become so long. Does not wait for the disk.
    package func reached(_ byteCount: Int) {
        guard descriptor >= 0, byteCount - begunAt >= Self.stepBytes, !state.isRunning.load(ordering: .acquiring) else { return }
        begunAt = byteCount
        state.isRunning.store(true, ordering: .relaxed)
        thread = HelperThread { [state, descriptor] in
            if fdatasync(descriptor) != 0 { state.failure.store(csystem_errno(), ordering: .relaxed) }
            state.isRunning.store(false, ordering: .releasing)
        }
    }

    /// To be called before the last sync, which may not report what an earlier one could not write. Returns the error number, or 0.
    package func end() -> Int32 {
        thread.take()?.wait()
        return state.failure.load(ordering: .relaxed)
    }
}
