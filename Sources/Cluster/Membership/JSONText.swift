import EtcdBase

/// Writes JSON with Go's escaping, so that members with equal contents write equal bytes.
struct JSONText: ~Copyable {
    private var out = ByteBuffer()

    var bytes: [UInt8] { out.span.array }
    var text: String { String(decoding: bytes, as: UTF8.self) }

    mutating func raw(_ text: String) { out.append(text) }

    mutating func string(_ text: String) { out.append(jsonString: text, .html) }

    mutating func strings(_ list: [String]) {
        raw("[")
        for (position, text) in list.enumerated() {
            if position > 0 { raw(",") }
            string(text)
        }
        raw("]")
    }
}
