import CEtcdSystem
import EtcdBase

/// Compresses data that is in memory as a whole.
package enum GzipCompression {
    package static func compress(_ plain: [UInt8]) -> [UInt8] {
        var stream = unsafe z_stream()
        // Adding 16 to the window's 15 bits selects the gzip header.
        let size: Int32 = unsafe Int32(MemoryLayout<z_stream>.size)
        var result: Int32 = unsafe deflateInit2_(&stream, 6, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
        precondition(result == Z_OK, "out of memory: could not initialize zlib")
        defer { unsafe deflateEnd(&stream) }
        let bytesMax = unsafe Int(deflateBound(&stream, UInt(plain.count)))
        var out = ByteBuffer()
        unsafe plain.withUnsafeBufferPointer { source in
            unsafe stream.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
            unsafe stream.avail_in = UInt32(source.count)
            unsafe out.appendUninitialized(bytesMax) { room in
                unsafe stream.next_out = room.baseAddress?.assumingMemoryBound(to: UInt8.self)
                unsafe stream.avail_out = UInt32(bytesMax)
                unsafe result = deflate(&stream, Z_FINISH)
                return unsafe bytesMax - Int(stream.avail_out)
            }
        }
        precondition(result == Z_STREAM_END, "zlib's output must fit into its own bound")
        return out.span.array
    }
}
