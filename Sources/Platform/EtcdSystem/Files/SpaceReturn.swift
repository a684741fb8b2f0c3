import CEtcdSystem
import Glibc
import Synchronization

/// Closes large files that have no name any more, and returns their space to the file system a little at a time.
///
/// A plain `close` returns it in one step, and every sync of the log waits for that: 100 to 200 ms for 150 MB on ext4. A file that somebody else
/// has open, such as a job that copies it, is only closed.
package enum SpaceReturn {
    private struct State {
        var waiting: [Int32] = []
        var isRunning = false
    }

    private static let state = Mutex(State())
    /// A smaller file is closed at once.
    private static let fileBytesMin: off_t = 4 << 20
    private static let stepBytes: off_t = 1 << 20
    /// Between two steps the disk is left to others for so many times as long as a step has taken, and for a millisecond at least.
    private static let pause: UInt32 = 2

    /// Whether space is still being returned.
    package static var isRunning: Bool { state.withLock(\.isRunning) }

    /// Closes the file. Its space is returned by a short-lived thread if that pays off.
    package static func close(_ descriptor: Int32) {
        guard removedBytes(descriptor) > fileBytesMin else { return closeAtOnce(descriptor) }
        let isFirst = state.withLock { state in
            state.waiting.append(descriptor)
            defer { state.isRunning = true }
            return !state.isRunning
        }
        guard isFirst else { return }
        do throws(SystemError) { try Thread.start(name: "space-return") { run() }.detach() } catch { run(pause: 0) }
    }

    /// 0 for a file that has a name, and must stay as it is, and for one that is nearly all holes.
    private static func removedBytes(_ descriptor: Int32) -> off_t {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0, status.st_nlink == 0, status.st_blocks * 512 > fileBytesMin else { return 0 }
        return status.st_size
    }

    private static func run(pause: UInt32 = pause) {
        while let descriptor = next() {
            var bytes = csystem_is_sole_user(descriptor) != 0 ? removedBytes(descriptor) : 0
            while bytes > stepBytes {
                bytes -= stepBytes
                let start: Int64 = csystem_nanoseconds()
                guard ftruncate(descriptor, bytes) == 0 else { break }
                usleep(pause * UInt32(min(max((csystem_nanoseconds() - start) / 1000, 500), 2500)))
            }
            closeAtOnce(descriptor)
        }
    }

    private static func next() -> Int32? {
        state.withLock { state in
            guard !state.waiting.isEmpty else {
                state.isRunning = false
                return nil
            }
            return state.waiting.removeFirst()
        }
    }

    private static func closeAtOnce(_ descriptor: Int32) { _ = Glibc.close(descriptor) }
}
