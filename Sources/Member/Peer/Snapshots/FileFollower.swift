import EtcdBase
import EtcdSystem
import Storage
import Synchronization

/// Writes a file to the disk while it grows, on a thread of its own. The kernel would wait until there are gigabytes, and then hold up the log's syncs.
///
/// Of a file from one of our members, the rows go into the new store instead (`BoltRowStream`).
final class FileFollower: Sendable {
    private final class State: Sendable {
        /// How long the file has become; zero ends the thread.
        let lengths = Inbox<Int>()
        let failure = Mutex<(any Error)?>(nil)
        let writtenBytes = Atomic(0)

        func run(_ file: borrowing FileDescriptor, _ rows: BoltRowStream?, _ hasWritten: () -> Void) {
            var (begin, ends) = (0, [Int]())
            var writer = PoliteWriter()
            Thread.setComputesLong(true)
            while ends.last != 0 {
                ends.removeAll(keepingCapacity: true)
                lengths.wait()
                lengths.drain(into: &ends)
                for end in ends where end > begin {
                    do {
                        if let rows {
                            if failure.withLock({ $0 == nil }) { try rows.advance(to: end) }
                        } else {
                            try file.writeOut(from: begin, to: end, with: &writer)
                            // Otherwise a single sync at the end would have the disk store all of it, and others wait for that.
                            try file.syncData()
                        }
                    } catch { failure.withLock { $0 = $0 ?? error } }
                    begin = end
                    writtenBytes.store(end, ordering: .relaxed)
                    hasWritten()
                }
            }
        }
    }

    private let state = State()
    private let thread: Thread
    private let hasEnded = Atomic(false)

    /// Nil: the system has no thread or no descriptor left. `hasWritten` is called on the thread, again and again.
    init?(_ path: String, rows: BoltRowStream? = nil, _ hasWritten: @escaping @Sendable () -> Void) {
        let state = state
        guard let file = try? FileDescriptor(path, .write),
            let thread = try? Thread.start(name: "peer-writer", { state.run(file, rows, hasWritten) })
        else { return nil }
        self.thread = thread
    }

    deinit {
        guard !hasEnded.load(ordering: .relaxed) else { return }
        state.lengths.post(0)
        thread.detach()
    }

    /// How much of the file is on the disk.
    var writtenBytes: Int { state.writtenBytes.load(ordering: .relaxed) }

    var failure: (any Error)? { state.failure.withLock { $0 } }

    func reached(_ length: Int) { if length > 0 { state.lengths.post(length) } }

    /// Waits until what it knows of is written. Once. A later sync may not report what could not be written.
    func end() throws {
        hasEnded.store(true, ordering: .relaxed)
        state.lengths.post(0)
        thread.join()
        if let failure { throw failure }
    }
}
