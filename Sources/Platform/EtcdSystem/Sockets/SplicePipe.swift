import CEtcdSystem
import EtcdBase
import Glibc

/// Moves bytes from one socket to another inside the kernel, with splice(2). SIGPIPE must be ignored. One thread at a time.
///
/// The pipe is empty after each call, so all connections of a loop can share it.
package struct SplicePipe: ~Copyable {
    private let readEnd: Int32
    private let writeEnd: Int32

    package init() throws(SystemError) {
        var ends: [Int32] = [-1, -1]
        guard unsafe csystem_splice_pipe(&ends) == 0 else { throw .last("pipe") }
        (readEnd, writeEnd) = (ends[0], ends[1])
    }

    deinit {
        close(readEnd)
        close(writeEnd)
    }

    /// Reads at most `rest.count` bytes. The last `unsent` bytes, which `target` has not accepted, are then at the start of `rest`.
    ///
    /// Nil if nothing was read. The caller must then use `Socket.read`, which reports the reason, and skips TCP's urgent data where splice stops.
    package func move(from source: Int32, to target: Int32, rest: UnsafeMutableRawBufferPointer) -> (read: Int, unsent: Int)? {
        let count: Int = csystem_splice(source, writeEnd, rest.count)
        guard count > 0 else { return nil }
        let unsent: Int = count - max(0, csystem_splice(readEnd, target, count))
        let copied: Int = unsent == 0 ? 0 : unsafe Glibc.read(readEnd, rest.baseAddress, unsent)
        precondition(copied == unsent, "bytes of one connection must not stay in the pipe for the next")
        return (count, unsent)
    }
}
