import CEtcdSystem

/// Compresses and expands data that is in memory as a whole. The raw value is zlib's `windowBits` for the container.
package enum Deflate: Int32 {
    case raw = -15
    case zlib = 15
    case gzip = 31

    package enum Failure: Error, Equatable {
        case malformed
        /// The output is longer than the bound.
        case tooLong
    }

    private static let streamBytes: Int32 = unsafe Int32(MemoryLayout<z_stream>.size)

    package func compress(_ plain: [UInt8]) -> [UInt8] {
        var stream = unsafe z_stream()
        var out = ByteBuffer()
        var result: Int32 = unsafe deflateInit2_(&stream, 6, Z_DEFLATED, rawValue, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, Self.streamBytes)
        precondition(result == Z_OK, "out of memory: could not initialize zlib")
        defer { unsafe deflateEnd(&stream) }
        let room: Int = unsafe Int(deflateBound(&stream, UInt(plain.count)))
        result = unsafe Self.step(&stream, plain.rawSpan, room: room, into: &out) { unsafe deflate($0, Z_FINISH) }
        precondition(result == Z_STREAM_END, "zlib's output must fit into its own bound")
        return out.span.array
    }

    /// Appends at most `limit` bytes to `out`. Like Go's reader, it joins gzip streams that follow each other.
    package func expand(_ input: RawSpan, limit: Int, into out: inout ByteBuffer) throws(Failure) {
        var stream = unsafe z_stream()
        guard unsafe inflateInit2_(&stream, rawValue, ZLIB_VERSION, Self.streamBytes) == Z_OK else { throw .malformed }
        defer { unsafe inflateEnd(&stream) }
        var position: Int = 0
        let end: Int = out.count + min(limit, .max / 2)
        while true {
            let rest: RawSpan = input._extracting(unchecked: position, count: input.byteCount - position)
            let result: Int32 = unsafe Self.step(&stream, rest, room: min(64 << 10, end - out.count + 1), into: &out) {
                unsafe inflate($0, Z_NO_FLUSH)
            }
            position = unsafe input.byteCount - Int(stream.avail_in)
            guard out.count <= end else { throw .tooLong }
            guard result != Z_OK else { continue }
            guard result == Z_STREAM_END else { throw .malformed }
            guard self == .gzip, position < input.byteCount else { return }
            unsafe inflateReset(&stream)
        }
    }

    private static func step(_ stream: inout z_stream, _ input: RawSpan, room: Int, into out: inout ByteBuffer, _ call: (z_streamp) -> Int32) -> Int32
    {
        var result: Int32 = Z_OK
        unsafe input.withUnsafeBytes { source in
            unsafe stream.next_in = UnsafeMutablePointer(mutating: source.baseAddress?.assumingMemoryBound(to: UInt8.self))
            unsafe stream.avail_in = UInt32(source.count)
            unsafe out.appendUninitialized(room) { target in
                unsafe (stream.next_out, stream.avail_out) = (target.baseAddress?.assumingMemoryBound(to: UInt8.self), UInt32(room))
                result = unsafe call(&stream)
                return unsafe room - Int(stream.avail_out)
            }
        }
        return result
    }
}
