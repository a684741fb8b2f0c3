/// Base64 (RFC 4648 §4, and also §5 when reading), which protobuf JSON uses for bytes.
package enum Base64 {
    private static let alphabet: StaticString = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

    /// The value of each digit of either alphabet, by its byte.
    private static let values: [UInt8] = {
        var values = [UInt8](repeating: noDigit, count: 256)
        for value in 0..<64 { unsafe values[Int(alphabet.utf8Start[value])] = UInt8(value) }
        values[Int(UInt8(ascii: "-"))] = 62
        values[Int(UInt8(ascii: "_"))] = 63
        return values
    }()

    private static let noDigit: UInt8 = 255

    package static func text(_ bytes: [UInt8]) -> String {
        var out = ByteBuffer()
        encode(bytes, into: &out)
        return String(decoding: out.span.array, as: UTF8.self)
    }

    package static func encode(_ bytes: [UInt8], into out: inout ByteBuffer) { encode(bytes.rawSpan, into: &out) }

    package static func encode(_ bytes: RawSpan, into out: inout ByteBuffer) {
        let digits = unsafe alphabet.utf8Start
        unsafe out.appendUninitialized((bytes.byteCount + 2) / 3 * 4) { room in
            unsafe bytes.withUnsafeBytes { bytes in
                var written = 0
                var index = 0
                while index &+ 2 < bytes.count {
                    let group = unsafe UInt32(bytes[index]) << 16 | UInt32(bytes[index &+ 1]) << 8 | UInt32(bytes[index &+ 2])
                    unsafe room[written] = digits[Int(group >> 18)]
                    unsafe room[written &+ 1] = digits[Int(group >> 12 & 63)]
                    unsafe room[written &+ 2] = digits[Int(group >> 6 & 63)]
                    unsafe room[written &+ 3] = digits[Int(group & 63)]
                    written &+= 4
                    index &+= 3
                }
                guard index < bytes.count else { return written }
                let hasTwo = index + 2 == bytes.count
                let group = unsafe UInt32(bytes[index]) << 16 | (hasTwo ? UInt32(bytes[index + 1]) << 8 : 0)
                unsafe room[written] = digits[Int(group >> 18)]
                unsafe room[written + 1] = digits[Int(group >> 12 & 63)]
                unsafe room[written + 2] = hasTwo ? digits[Int(group >> 6 & 63)] : UInt8(ascii: "=")
                unsafe room[written + 3] = UInt8(ascii: "=")
                return written + 4
            }
        }
    }

    /// Accepts both alphabets, with or without padding, and ignores line ends. Nil for anything else.
    package static func decode(_ text: [UInt8]) -> [UInt8]? { decode(text.rawSpan, ignoresLineEnds: true) }

    package static func decode(_ text: RawSpan, ignoresLineEnds: Bool) -> [UInt8]? {
        var isBase64 = true
        let decoded = unsafe [UInt8](unsafeUninitializedCapacity: text.byteCount / 4 * 3 + 3) { out, count in
            let start = unsafe decodeGroups(text, into: out)
            count = start / 4 * 3
            isBase64 = unsafe decodeRest(text, from: start, ignoresLineEnds, into: out, &count)
        }
        return isBase64 ? decoded : nil
    }

    /// Decodes groups of four digits as long as nothing else comes, and returns where that is.
    private static func decodeGroups(_ text: RawSpan, into out: UnsafeMutableBufferPointer<UInt8>) -> Int {
        unsafe values.withUnsafeBufferPointer { values in
            unsafe text.withUnsafeBytes { text in
                var index = 0
                var written = 0
                while index &+ 4 <= text.count {
                    let first = unsafe values[Int(text[index])]
                    let second = unsafe values[Int(text[index &+ 1])]
                    let third = unsafe values[Int(text[index &+ 2])]
                    let fourth = unsafe values[Int(text[index &+ 3])]
                    guard first | second | third | fourth < 64 else { break }
                    let group = UInt32(first) << 18 | UInt32(second) << 12 | UInt32(third) << 6 | UInt32(fourth)
                    unsafe out[written] = UInt8(truncatingIfNeeded: group >> 16)
                    unsafe out[written &+ 1] = UInt8(truncatingIfNeeded: group >> 8)
                    unsafe out[written &+ 2] = UInt8(truncatingIfNeeded: group)
                    index &+= 4
                    written &+= 3
                }
                return index
            }
        }
    }

    /// The same for the end of a text and for one with line ends. False when it is not base64.
    private static func decodeRest(
        _ text: RawSpan, from start: Int, _ ignoresLineEnds: Bool, into out: UnsafeMutableBufferPointer<UInt8>, _ count: inout Int
    ) -> Bool {
        func add(_ byte: UInt32) {
            unsafe out[count] = UInt8(truncatingIfNeeded: byte)
            count += 1
        }
        var group: UInt32 = 0
        var digits = 0
        var padding = 0
        for index in start..<text.byteCount {
            let byte = text.byte(at: index)
            if ignoresLineEnds, byte == 0x0A || byte == 0x0D { continue }
            if byte == UInt8(ascii: "=") {
                padding += 1
                continue
            }
            guard padding == 0, values[Int(byte)] != noDigit else { return false }
            group = group << 6 | UInt32(values[Int(byte)])
            digits += 1
            guard digits == 4 else { continue }
            for shift: UInt32 in [16, 8, 0] { add(group >> shift) }
            digits = 0
        }
        guard digits != 1, padding == 0 || (digits > 1 && padding == 4 - digits) else { return false }
        if digits > 1 { add(group >> (digits == 2 ? 4 : 10)) }
        if digits > 2 { add(group >> 2) }
        return true
    }
}
