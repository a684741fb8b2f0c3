import EtcdBase
import TestSupport
import Testing

@testable import EtcdSystem

@Suite struct DirectWriterTests {
    private static let block = DirectWriter.blockBytes

    @Test(arguments: [0, 1, 4096, block - 1, block, block + 1, 2 * block, 5 * block + 32], [32_771, 3 * block])
    func `the file has exactly the bytes that came, in pieces of any length`(byteCount: Int, pieceBytes: Int) throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/file"
        try Files.replace(path, with: Bytes("what was there before"))
        var buffer = ByteBuffer()
        while buffer.count < byteCount { buffer.append(littleEndian: UInt64(buffer.count + 1)) }
        let content = Bytes(buffer.freeze()).slice(0, count: byteCount)
        let writer = try DirectWriter(path)
        for start in stride(from: 0, to: byteCount, by: pieceBytes) {
            try writer.append(content.slice(start, count: min(pieceBytes, byteCount - start)).span)
        }
        try writer.finish()
        try writer.sync()
        let isEqual = try Files.read(path) == content
        #expect(isEqual && writer.byteCount == byteCount)
    }

    @Test func `a block that the second thread could not write is an error at the end`() throws {
        let writer = try DirectWriter("/dev/full")
        try writer.append(Bytes([UInt8](repeating: 1, count: Self.block)).span)
        let error = #expect(throws: FileError.self) { try writer.finish() }
        #expect(error?.isDiskFull == true)
    }
}
