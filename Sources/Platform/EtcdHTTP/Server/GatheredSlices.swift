import CEtcdSystem
import EtcdBase
import EtcdSystem

/// Long payloads that belong between the bytes of an output buffer. The socket takes them where they lie, with one vectored write.
struct GatheredSlices {
    /// `position`: the bytes of the buffer that come before.
    private var slices: [(position: Int, bytes: Bytes)] = []
    private(set) var byteCount: Int = 0

    /// A shorter one is cheaper to copy.
    static var sliceBytesMin: Int { 4096 }

    mutating func add(_ bytes: Bytes, at position: Int) {
        slices.append((position, bytes))
        byteCount += bytes.count
    }

    func write(between buffer: RawSpan, to descriptor: Int32) -> Socket.Transfer {
        var parts: [iovec] = unsafe []
        unsafe parts.reserveCapacity(2 * slices.count + 1)
        // The addresses stay valid, because a `Bytes` never moves its block.
        defer { withExtendedLifetime(slices) {} }
        forEachPart(buffer) { part in
            unsafe part.withUnsafeBytes { unsafe parts.append(iovec(iov_base: UnsafeMutableRawPointer(mutating: $0.baseAddress), iov_len: $0.count)) }
        }
        return unsafe Socket.write(descriptor, parts: &parts)
    }

    /// A copy of what the socket has not taken.
    func joined(with buffer: RawSpan, from start: Int) -> ByteBuffer {
        var rest = ByteBuffer(capacity: buffer.byteCount + byteCount - start)
        var skipped: Int = start
        forEachPart(buffer) { part in
            rest.append(part.extracting(min(skipped, part.byteCount)..<part.byteCount))
            skipped = max(0, skipped - part.byteCount)
        }
        return rest
    }

    private func forEachPart(_ buffer: RawSpan, _ body: (RawSpan) -> Void) {
        var done: Int = 0
        for (position, bytes) in slices {
            body(buffer.extracting(done..<position))
            body(bytes.span)
            done = position
        }
        body(buffer.extracting(done..<buffer.byteCount))
    }
}
