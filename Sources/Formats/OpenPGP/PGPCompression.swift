import CEtcdSystem

/// The three containers of DEFLATE, by zlib's `windowBits` for them.
enum PGPCompression: Int32 {
    case raw = -15
    case zlib = 15
    case gzip = 31

    private static let outputBytesMax = 16 << 20

    /// Like Go's reader, it joins gzip streams that follow each other.
    func expand(_ input: ArraySlice<UInt8>) throws(OpenPGPError) -> [UInt8] {
        var stream = unsafe z_stream()
        guard unsafe inflateInit2_(&stream, rawValue, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK else { throw .damagedValue }
        defer { unsafe inflateEnd(&stream) }
        var (rest, output) = (input, [UInt8]())
        while output.count <= Self.outputBytesMax {
            let status = unsafe Self.step(&stream, &rest, &output)
            guard status != Z_OK else { continue }
            guard status == Z_STREAM_END else { throw .damagedValue }
            if self == .gzip, !rest.isEmpty { unsafe inflateReset(&stream) } else if output.count <= Self.outputBytesMax { return output }
        }
        throw OpenPGPError("the decrypted value is larger than \(Self.outputBytesMax >> 20) MiB; store a smaller one")
    }

    private static func step(_ stream: inout z_stream, _ input: inout ArraySlice<UInt8>, _ output: inout [UInt8]) -> Int32 {
        unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 32 << 10) { room in
            let (status, used) = unsafe input.withUnsafeBufferPointer { bytes in
                unsafe stream.next_in = UnsafeMutablePointer(mutating: bytes.baseAddress)
                unsafe stream.avail_in = UInt32(clamping: bytes.count)
                unsafe (stream.next_out, stream.avail_out) = (room.baseAddress, UInt32(room.count))
                return unsafe (inflate(&stream, Z_NO_FLUSH), Int(UInt32(clamping: bytes.count) - stream.avail_in))
            }
            input = input.dropFirst(used)
            unsafe output += room.dropLast(Int(stream.avail_out))
            return status
        }
    }
}
