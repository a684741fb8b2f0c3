import EtcdBase
import EtcdSystem

extension FileDescriptor {
    /// Reads the file from `offset` on in pieces of a megabyte at most: `count` bytes, or all up to its end.
    func readPieces(from offset: Int = 0, count: Int? = nil, _ take: (RawSpan) throws(FileError) -> Void) throws(FileError) {
        let size = try size()
        let end = count.map { offset + $0 } ?? size
        var position = offset
        var piece = ByteBuffer(capacity: 1 << 20)
        while position < end {
            piece.removeAll()
            let got = try read(min(1 << 20, end - position), at: position, into: &piece)
            guard got > 0 else { throw FileError("read", path, code: 0) }
            position += got
            try take(piece.span)
        }
    }
}
