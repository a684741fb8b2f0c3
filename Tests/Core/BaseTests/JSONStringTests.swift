import EtcdBase
import Testing

@Suite struct JSONStringTests {
    private func written(_ text: String) -> String {
        var out = ByteBuffer()
        out.append(jsonString: text, .html)
        return String(decoding: out.span.array.dropFirst().dropLast(), as: UTF8.self)
    }

    @Test func `a character is written the same at every place of a long text`() {
        for character in (0..<128).map({ String(UnicodeScalar(UInt8($0))) }) + ["é", "\u{2028}"] {
            for count in 0..<9 {
                let before = String(repeating: "a", count: count)
                #expect(written(before + character + "12345678") == before + written(character) + "12345678")
            }
        }
    }
}
