import CEtcdSystem
import EtcdBase
import EtcdSystem
import Synchronization

/// Compresses one gRPC message. Its length comes first, so all of it stays in memory until its last part has come.
@safe
final class GzipMessage {
    /// A shorter message would hardly shrink.
    private static let bytesMin: Int = 256
    /// Compressing so much takes up to a millisecond.
    static let sliceBytes: Int = 32 << 10
    /// The lengths of all messages that this process is compressing.
    private static let underWay: Atomic<Int> = Atomic(0)

    /// zlib remembers its address.
    private let stream: UnsafeMutablePointer<z_stream> = .allocate(capacity: 1)
    private let length: Int
    private var out: ByteBuffer = .init()
    /// Slices that have come, and wait for their turn.
    var waiting: Queue<Bytes> = .init()

    /// Nil: the message goes uncompressed, as gRPC allows for each. It is short, or more than `bytesMax` would be under way.
    init?(length: Int, bytesMax: Int) {
        self.length = length
        unsafe stream.initialize(to: z_stream())
        guard Self.underWay.add(length, ordering: .relaxed).newValue <= bytesMax, length >= Self.bytesMin,
            unsafe deflateInit2_(stream, Z_BEST_SPEED, Z_DEFLATED, 15 + 16, 6, Z_DEFAULT_STRATEGY, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
                == Z_OK
        else { return nil }
        out.append([1, 0, 0, 0, 0])
    }

    deinit {
        Self.underWay.subtract(length, ordering: .relaxed)
        unsafe deflateEnd(stream)
        unsafe stream.deallocate()
    }

    func append(_ part: Bytes, mode: Int32 = Z_NO_FLUSH) {
        let (stream, room) = unsafe (stream, min(length, 64 << 10))
        unsafe part.span.withUnsafeBytes { source in
            unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress?.assumingMemoryBound(to: UInt8.self))
            unsafe stream.pointee.avail_in = UInt32(source.count)
            repeat {
                unsafe out.appendUninitialized(room) { target in
                    unsafe stream.pointee.next_out = target.baseAddress?.assumingMemoryBound(to: UInt8.self)
                    unsafe stream.pointee.avail_out = UInt32(room)
                    unsafe deflate(stream, mode)
                    return unsafe room - Int(stream.pointee.avail_out)
                }
            } while unsafe stream.pointee.avail_out == 0
        }
    }

    /// The message with its prefix, once this slice was its last.
    func take(_ slice: Bytes) -> Outgoing? {
        guard unsafe Int(stream.pointee.total_in) + slice.count < length else { return finish(slice) }
        append(slice)
        return nil
    }

    /// The message with its prefix.
    func finish(_ part: Bytes) -> Outgoing {
        append(part, mode: Z_FINISH)
        out.overwrite(bigEndian: UInt32(out.count - FramedMessages.prefixBytes), at: 1)
        return Outgoing(head: Bytes(out.freeze()), shared: nil, prefixed: false)
    }
}

extension ServerStream {
    /// The client sends gzip, and so gets it.
    @inline(__always)
    var usesGzip: Bool { !head.encoding.isEmpty && head.isGRPC && head.text(head.encoding) == "gzip" }
}

extension HTTPServer {
    /// What clients have left unread counts too: a compressed answer is made without backpressure.
    func gzipMessage(length: Int) -> GzipMessage? {
        GzipMessage(length: length, bytesMax: min(limits.connectionAnswerBytesMax / 2, 64 << 20) - queuedBytes)
    }

    /// A long answer is compressed in slices, in turns with other answers, and between the loop's other work.
    func compressLater(_ part: Bytes, by message: GzipMessage, of stream: ServerStream) {
        if message.waiting.isEmpty, !part.isEmpty { due.compressions.append(stream.handle) }
        for start in stride(from: 0, to: part.count, by: GzipMessage.sliceBytes) {
            message.waiting.append(part.slice(start, count: min(GzipMessage.sliceBytes, part.count - start)))
        }
        loop.waker.wake()
    }

    func continueCompressions() {
        let end: Instant = Clock.now + limits.translationTimePerTurn
        while Clock.now < end, let handle = due.compressions.popFirst() {
            guard let stream = stream(handle), !stream.ended, let message = stream.gzip, let slice = message.waiting.popFirst() else { continue }
            if let packed = message.take(slice) {
                (stream.gzip, stream.ended) = (nil, true)
                _ = send(packed, on: stream)
            } else if !message.waiting.isEmpty {
                due.compressions.append(handle)
            }
        }
        if !due.compressions.isEmpty { loop.waker.wake() }
    }

    /// `piece` is one whole message.
    func compressed(_ piece: Outgoing) -> Outgoing {
        guard let message = gzipMessage(length: piece.count) else { return piece }
        message.append(piece.head)
        let packed: Outgoing = message.finish(piece.shared ?? Bytes())
        return packed.count < piece.count ? packed : piece
    }
}
