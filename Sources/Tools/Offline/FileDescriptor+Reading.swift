import EtcdBase
import EtcdSystem
import Storage

extension FileDescriptor {
    /// Fewer than `count` bytes at the end of the file.
    package func bytes(_ count: Int, at offset: Int) throws(FileError) -> [UInt8] {
        var buffer: ByteBuffer = ByteBuffer()
        try read(count, at: offset, into: &buffer)
        return buffer.span.array
    }

    /// Calls `body` with each MiB of the file and its offset.
    package func forEachPiece(_ body: (RawSpan, _ offset: Int) throws -> Void) throws {
        var buffer: ByteBuffer = ByteBuffer()
        var offset: Int = 0
        while try read(1 << 20, at: offset, into: &buffer) > 0 {
            try body(buffer.span, offset)
            offset += buffer.count
            buffer.removeAll()
        }
    }
}

extension BoltOrigin {
    package static func number(inFile path: String) throws(FileError) -> UInt64? {
        let bytes: [UInt8] = try FileDescriptor(path).bytes(byteCount, at: offset)
        return number(in: bytes.rawSpan)
    }
}
