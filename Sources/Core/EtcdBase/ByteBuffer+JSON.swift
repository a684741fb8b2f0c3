import CEtcdSystem

/// Which characters of a JSON string are escaped besides quotes, backslashes and control characters, and how.
package enum JSONEscaping: Sendable {
    /// Nothing else.
    case minimal
    /// As in etcd's gateway: backspace and form feed have their short forms.
    case shortForms
    /// As Go's encoding/json does by default: `<`, `>`, `&` and the Unicode line separators are escaped too.
    case html
}

extension ByteBuffer {
    /// Appends `text` as a JSON string with its quotes.
    package mutating func append(jsonString text: String, _ escaping: JSONEscaping = .minimal) {
        var text = text
        append(UInt8(ascii: "\""))
        text.withUTF8 { bytes in
            var index = 0
            while index < bytes.count {
                let plain = index
                index += unsafe csystem_plain_json_prefix(bytes.baseAddress?.advanced(by: index), bytes.count - index)
                while index < bytes.count, unsafe isPlainInJSON(bytes[index]) { index += 1 }
                if index > plain { unsafe append(RawSpan(_unsafeBytes: UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[plain..<index])))) }
                guard index < bytes.count else { break }
                // U+2028 and U+2029 are E2 80 A8 and E2 80 A9.
                if escaping == .html, unsafe bytes[index] == 0xE2, index + 2 < bytes.count, unsafe bytes[index + 1] == 0x80,
                    unsafe bytes[index + 2] & 0xFE == 0xA8
                {
                    append(unsafe bytes[index + 2] == 0xA8 ? #"\u2028"# : #"\u2029"#)
                    index += 3
                } else {
                    append(jsonCharacter: unsafe bytes[index], escaping)
                    index += 1
                }
            }
        }
        append(UInt8(ascii: "\""))
    }

    /// The same for bytes. Those that are not UTF-8 become U+FFFD.
    package mutating func append(jsonString bytes: RawSpan, _ escaping: JSONEscaping) {
        unsafe bytes.withUnsafeBytes { raw in
            var plain: Int = unsafe csystem_plain_json_prefix(raw.baseAddress?.assumingMemoryBound(to: UInt8.self), raw.count)
            while plain < raw.count, unsafe isPlainInJSON(raw[plain]) { plain += 1 }
            guard plain == raw.count else { return append(jsonString: unsafe String(decoding: raw, as: UTF8.self), escaping) }
            append(UInt8(ascii: "\""))
            append(bytes)
            append(UInt8(ascii: "\""))
        }
    }

    /// True for printable ASCII that no rule escapes: most of every text, appended as a whole.
    private func isPlainInJSON(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"): false
        default: (0x20..<0x80).contains(byte)
        }
    }

    private mutating func append(jsonCharacter byte: UInt8, _ escaping: JSONEscaping) {
        switch (byte, escaping) {
        case (UInt8(ascii: "\""), _), (UInt8(ascii: "\\"), _):
            append(UInt8(ascii: "\\"))
            append(byte)
        case (0x0A, _): append(#"\n"#)
        case (0x0D, _): append(#"\r"#)
        case (0x09, _): append(#"\t"#)
        case (0x08, .shortForms): append(#"\b"#)
        case (0x0C, .shortForms): append(#"\f"#)
        case (0..<0x20, _), (UInt8(ascii: "<"), .html), (UInt8(ascii: ">"), .html), (UInt8(ascii: "&"), .html):
            append(byte < 0x10 ? #"\u000"# : #"\u00"#)
            append(String(byte, radix: 16))
        default: append(byte)
        }
    }

    /// Appends the digits of a number.
    package mutating func append(decimal value: UInt64) {
        let digitsMax = 20
        unsafe appendUninitialized(digitsMax) { room in
            var start = digitsMax
            var rest = value
            repeat {
                start -= 1
                unsafe room[start] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10)
                rest /= 10
            } while rest > 0
            for index in start..<digitsMax { unsafe room[index - start] = room[index] }
            return digitsMax - start
        }
    }
}
