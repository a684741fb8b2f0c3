import CEtcdSystem
import Glibc
import Synchronization

/// The line that a process writes when it has to end at once, from a signal handler too: it is complete but for the time.
@safe
package final class LastLine: Sendable {
    private nonisolated(unsafe) let text: UnsafeMutableBufferPointer<UInt8>
    /// Where in the text the time belongs.
    private let timeStart: Int?
    private let descriptors: [Int32]
    private nonisolated(unsafe) let files: [UnsafeMutablePointer<CChar>]
    private static let isEnding = Atomic(false)

    /// How this program writes a message of this kind. Tools write it as any other error.
    package static let format = Mutex<@Sendable (String) -> LastLine> { message in
        LastLine(Array("Error: \(message)\n".utf8), descriptors: [2])
    }

    /// `timeStart`: where the time belongs, as `WallTime.write` writes it. `files` are appended to.
    package init(_ text: [UInt8], timeStart: Int? = nil, descriptors: [Int32], files: [String] = []) {
        unsafe self.text = .allocate(capacity: text.count)
        unsafe _ = self.text.initialize(from: text)
        self.timeStart = timeStart
        self.descriptors = descriptors
        unsafe self.files = files.map { unsafe strdup($0) }
        // Its first use may take a lock, which a signal handler must not.
        _ = Self.isEnding.load(ordering: .relaxed)
    }

    deinit {
        unsafe text.deallocate()
        for index in unsafe files.indices { unsafe free(files[index]) }
    }

    /// Writes the line and ends the process with status 1. Only the first thread does it.
    package func end() -> Never {
        while Self.isEnding.exchange(true, ordering: .relaxed) { pause() }
        if let timeStart {
            var time = timespec()
            unsafe _ = clock_gettime(CLOCK_REALTIME, &time)
            var place = unsafe UnsafeMutableBufferPointer(rebasing: text[timeStart..<timeStart + WallTime.microsecondsTextBytes]).mutableSpan
            WallTime.write(microseconds: Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1000, to: &place)
        }
        for descriptor in descriptors {
            // A full pipe must not keep the process from ending.
            var room = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            if unsafe poll(&room, 1, 1000) != 0 { unsafe _ = write(descriptor, text.baseAddress, text.count) }
        }
        for index in unsafe files.indices {
            let descriptor = unsafe open(files[index], O_WRONLY | O_APPEND | O_CLOEXEC | O_NONBLOCK)
            unsafe _ = write(descriptor, text.baseAddress, text.count)
        }
        _exit(1)
    }
}
