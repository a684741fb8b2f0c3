import TextFormats

/// How messages and previews name keys.
package enum KeyText {
    package static func count(_ count: Int) -> String { count == 1 ? "1 key" : "\(count) keys" }

    /// A key as one word that cannot disturb a terminal.
    package static func word(_ key: [UInt8]) -> String {
        !key.isEmpty && key.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "\"") }
            ? String(decoding: key, as: UTF8.self) : GoText.quote(key)
    }
}
