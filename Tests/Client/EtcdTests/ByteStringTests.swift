import Etcd
import Testing

@Suite struct ByteStringTests {
    @Test func `text is stored as UTF-8`() {
        let key: ByteString = "grün"
        #expect(key.bytes == [0x67, 0x72, 0xC3, 0xBC, 0x6E])
        #expect(key.string == "grün")
    }

    @Test func `invalid UTF-8 has a description but no string`() {
        let key = ByteString([0x61, 0xFF])
        #expect(key.string == nil)
        #expect(key.description == "a\u{FFFD}")
    }

    @Test func `keys are ordered by unsigned bytes, with a prefix first`() {
        let keys = [ByteString([0xFF]), "b", "a/1", "a", "B", ""]
        #expect(keys.sorted() == ["", "B", "a", "a/1", "b", ByteString([0xFF])])
    }

    @Test func `every byte survives interpolation into a String`() {
        for byte in UInt8.min...UInt8.max {
            let key = ByteString([byte, 0x80, byte])
            let text: String = "copies/\(key)"
            #expect(ByteString(text).bytes == Array("copies/".utf8) + key.bytes)
        }
    }

    @Test func `bytes that look like an escape survive interpolation`() {
        let escaped: String = "\(ByteString([0xFF]))"
        let key = ByteString(Array(escaped.utf8))
        let text: String = "\(key)"
        #expect(key.count > 1)
        #expect(ByteString(text) == key)
    }
}
