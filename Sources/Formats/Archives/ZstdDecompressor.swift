import CZstd
import EtcdBase

/// Reads frames of Zstandard (RFC 8878), one after the other, and checks their checksums. Anything else between or after them is damage.
@safe final class ZstdDecompressor {
    /// 128 MiB, which bounds the memory. The program `zstd` has the same limit, and needs no more at any level.
    private static let windowBitsMax: Int32 = 27
    /// libzstd gets each header in one piece. Otherwise it would look for a frame's magic number in the second piece too.
    private static let headerBytesMax = 18

    private let context = unsafe ZSTD_createDCtx()
    private let input: ArchiveStream
    private var piece: [UInt8] = []
    private var position = 0
    private var isInFrame = false

    /// An ordinary frame, or a skippable one (§3.1.2), with which `pzstd` begins.
    static func isFrame(_ head: [UInt8]) -> Bool {
        head.starts(with: [0x28, 0xB5, 0x2F, 0xFD]) || (head.dropFirst().starts(with: [0x2A, 0x4D, 0x18]) && head[0] & 0xF0 == 0x50)
    }

    static func stream(_ input: ArchiveStream) -> ArchiveStream { ArchiveStream(name: input.name, ZstdDecompressor(input).next) }

    private init(_ input: ArchiveStream) {
        self.input = input
        precondition(unsafe context != nil, "no memory for zstd")
        unsafe ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, Self.windowBitsMax)
    }

    deinit { unsafe ZSTD_freeDCtx(context) }

    private func next() throws(ArchiveError) -> [UInt8]? {
        if piece.count - position < Self.headerBytesMax {
            (piece, position) = (Array(piece[position...]) + (try input.take(ArchiveStream.pieceBytes)), 0)
        }
        let isAtEnd = position == piece.count
        if !isInFrame {
            if isAtEnd { return nil }
            // libzstd would also take the obsolete formats from before its version 0.8.
            guard Self.isFrame(Array(piece[position...].prefix(4))) else { throw input.damaged("other bytes follow its compressed data") }
        }
        let step = unsafe ZstdStep(piece, from: &position) { unsafe ZSTD_decompressStream(context, $0, $1) }
        if let failure = step.failure { throw error(ZSTD_getErrorCode(step.result), failure) }
        isInFrame = step.result != 0
        if isInFrame, isAtEnd, step.output.isEmpty { throw input.truncated() }
        return step.output
    }

    private func error(_ code: ZSTD_ErrorCode, _ failure: String) -> ArchiveError {
        switch code {
        case ZSTD_error_frameParameter_windowTooLarge:
            ArchiveError("\(input.name) is compressed with a window above 128 MiB; decompress it first with zstd -d --long=31")
        case ZSTD_error_dictionary_wrong: ArchiveError("\(input.name) is compressed with a dictionary; decompress it first with zstd -d -D")
        case ZSTD_error_memory_allocation: ArchiveError("there is not enough memory to decompress \(input.name)")
        default: input.damaged("it cannot be decompressed (\(failure))")
        }
    }
}
