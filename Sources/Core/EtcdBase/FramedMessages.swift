/// Messages one after the other, each behind the prefix with which gRPC sends it: a flag for compression, and the length
/// (PROTOCOL-HTTP2, "Length-Prefixed-Message"). The bytes of the last one may go on in another block, which other runs share.
package struct FramedMessages: Sequence, IteratorProtocol {
    package static var prefixBytes: Int { 5 }

    private let bytes: Bytes
    private let continuation: Bytes?
    private var position = 0

    package init(_ bytes: Bytes, continuation: Bytes?) {
        self.bytes = bytes
        self.continuation = continuation
    }

    /// The next message without its prefix.
    package mutating func next() -> (head: Bytes, rest: Bytes?)? {
        guard position < bytes.count else { return nil }
        let start = position + Self.prefixBytes
        position = Self.end(ofMessageAt: position, in: bytes.span)
        let isComplete = position <= bytes.count
        return (bytes.slice(start, count: (isComplete ? position : bytes.count) - start), isComplete ? nil : continuation)
    }

    package static func count(in bytes: RawSpan) -> Int {
        var (count, position) = (0, 0)
        while position < bytes.byteCount {
            position = end(ofMessageAt: position, in: bytes)
            count += 1
        }
        return count
    }

    private static func end(ofMessageAt position: Int, in bytes: RawSpan) -> Int {
        position + prefixBytes + Int(bytes.loadBigEndian32(at: position + 1))
    }
}

extension ByteBuffer {
    /// The prefix of an uncompressed message.
    @inlinable
    package mutating func beginMessage(count: Int) {
        append(0)
        append(bigEndian: UInt32(count))
    }
}
