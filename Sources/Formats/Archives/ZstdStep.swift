import CZstd

/// One call of a streaming function of libzstd, with room for one piece of output.
struct ZstdStep {
    let output: [UInt8]
    /// An error code, or 0 if a frame is complete and all of its output is given.
    let result: Int

    /// Moves `position` behind what the call has taken of `input`.
    init(_ input: [UInt8], from position: inout Int, _ call: (UnsafeMutablePointer<ZSTD_outBuffer>, UnsafeMutablePointer<ZSTD_inBuffer>) -> Int) {
        var result = 0
        output = unsafe [UInt8](unsafeUninitializedCapacity: ArchiveStream.pieceBytes) { room, count in
            unsafe input.withUnsafeBytes { bytes in
                var source = unsafe ZSTD_inBuffer(src: bytes.baseAddress, size: bytes.count, pos: position)
                var target = unsafe ZSTD_outBuffer(dst: room.baseAddress, size: ArchiveStream.pieceBytes, pos: 0)
                result = unsafe call(&target, &source)
                (position, count) = unsafe (source.pos, target.pos)
            }
        }
        self.result = result
    }

    var failure: String? { ZSTD_isError(result) == 0 ? nil : unsafe String(cString: ZSTD_getErrorName(result)).lowercased() }
}
