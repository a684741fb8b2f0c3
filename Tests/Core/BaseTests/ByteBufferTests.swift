import EtcdBase
import Testing

@Suite struct ByteBufferTests {
    @Test func `a varint takes as many bytes as its size says, and the buffer freezes without loss`() {
        for value: UInt64 in [0, 1, 127, 128, 300, 16383, 16384, 1 << 32, .max] {
            var buffer = ByteBuffer()
            buffer.append(varint: value)
            let size = buffer.count
            #expect(size == varintSize(value))
            let block = buffer.freeze()
            let isEmpty = buffer.isEmpty
            #expect(isEmpty)
            var decoded: UInt64 = 0
            for (position, byte) in Bytes(block).array.enumerated() { decoded |= UInt64(byte & 0x7F) << (7 * UInt64(position)) }
            #expect(decoded == value)
        }
    }

    @Test func `the processor's CRC equals the table's at every length, also when continued`() {
        var random = RandomSource(seed: 1)
        let bytes = (0..<2500).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        // Longer data is summed in three parts of up to 256 bytes.
        for count in Array(0...800) + [1500, 1535, 1536, 1537, 1600, 2499, 2500] {
            let part = Bytes(Array(bytes[..<count]))
            #expect(CRC32C.checksum(part.span) == CRC32C.checksumByTable(part.span))
            let head = CRC32C.checksum(part.slice(0, count: count / 3).span)
            #expect(CRC32C.checksum(continuing: head, part.slice(count / 3, count: count - count / 3).span) == CRC32C.checksum(part.span))
        }
        #expect(CRC32C.checksum(Bytes("123456789").span) == 0xE306_9283)
        #expect(CRC32C.checksum(Bytes("key").span) == 1_084_519_789)
    }

    @Test(arguments: [0, 1, 767, 768, 769, 4095, 4096, 4608, 10_001])
    func `a long value has the same CRC, also while it is copied`(count: Int) {
        var random = RandomSource(seed: 1)
        let bytes = Bytes((0..<count).map { _ in UInt8.random(in: .min ... .max, using: &random) })
        var out = ByteBuffer()
        out.append(9)
        let sum = CRC32C.checksum(continuing: 5, bytes.span, copyingTo: &out)
        let copy = out.span.array
        #expect(sum == CRC32C.checksumByTable(continuing: 5, bytes.span))
        #expect(sum == CRC32C.checksum(continuing: 5, bytes.span))
        #expect(copy == [9] + bytes.array)
    }

    @Test func `bytes compare as memory does; a prefix sorts first`() {
        #expect(Bytes("a") < Bytes("ab"))
        #expect(Bytes([0x80]) > Bytes([0x7F, 0xFF]))
        #expect(Bytes("abc").slice(1, count: 1) == Bytes("b"))
        #expect(Bytes() == Bytes(""))
    }

    @Test func `numbers are appended as their digits`() {
        for value in [0, 9, 10, 1_234_567_890, UInt64.max] {
            var buffer = ByteBuffer()
            buffer.append("#")
            buffer.append(decimal: value)
            #expect(String(decoding: buffer.span.array, as: UTF8.self) == "#\(value)")
        }
    }
}
