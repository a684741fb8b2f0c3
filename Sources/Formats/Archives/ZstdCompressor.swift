import CZstd
import EtcdBase

/// Makes one frame of Zstandard (RFC 8878) with a checksum of its content.
@safe final class ZstdCompressor {
    /// zstd's default.
    private static let level: Int32 = 3

    private let context = unsafe ZSTD_createCCtx()
    private let input: ArchiveStream
    private var isDone = false

    static func stream(_ input: ArchiveStream) -> ArchiveStream { ArchiveStream(name: input.name, ZstdCompressor(input).next) }

    private init(_ input: ArchiveStream) {
        self.input = input
        precondition(unsafe context != nil, "no memory for zstd")
        unsafe ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, Self.level)
        unsafe ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1)
    }

    deinit { unsafe ZSTD_freeCCtx(context) }

    private func next() throws(ArchiveError) -> [UInt8]? {
        guard !isDone else { return nil }
        let piece = try input.take(ArchiveStream.pieceBytes)
        isDone = try input.isAtEnd()
        var (compressed, position) = ([UInt8](), 0)
        while true {
            let step = unsafe ZstdStep(piece, from: &position) { unsafe ZSTD_compressStream2(context, $0, $1, isDone ? ZSTD_e_end : ZSTD_e_continue) }
            if let failure = step.failure { throw ArchiveError("\(input.name) cannot be compressed: \(failure)") }
            compressed += step.output
            if isDone ? step.result == 0 : position == piece.count { return compressed }
        }
    }
}
