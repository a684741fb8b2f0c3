/// Decides whether a reader of YAML would take a text without quotes for a value of another type.
enum YAMLScalar {
    /// Some readers ignore their case.
    private static let words: Set<String> = [
        "y", "yes", "n", "no", "true", "false", "on", "off", "~", "null", "<<", ".nan", ".inf", "+.inf", "-.inf", "+inf", "-inf", "+infinity",
        "-infinity",
    ]

    /// Without quotes it would be a number, a date, true, false or null. With `isOnlyForGo`, the answer is that of go-yaml v2, which
    /// kubectl uses. Otherwise it covers the readers of YAML 1.1 and 1.2.
    static func hasAnotherType(_ text: String, isOnlyForGo: Bool) -> Bool {
        hasAnotherTypeInGo(text) || !isOnlyForGo && resemblesAnotherType(Array(text.lowercased().utf8)[...])
    }

    // MARK: Any reader

    /// Readers differ in details, such as the length of numbers, so this tests only the shape. Quotes that are not needed do no harm.
    /// `=` is the type "value" of YAML 1.1, and Ruby takes `:name` for a symbol.
    private static func resemblesAnotherType(_ bytes: ArraySlice<UInt8>) -> Bool {
        if bytes.elementsEqual("=".utf8) || bytes.first == UInt8(ascii: ":") { return true }
        let unsigned = bytes.drop(while: "+-".utf8.contains)
        // Ruby also allows commas between digits.
        return resemblesNumber(unsigned.filter { !"_,".utf8.contains($0) }[...]) || resemblesTimestamp(unsigned)
    }

    /// Takes any base, including 60. Some readers need no digit before an exponent, but none allows a second point, as in `10.0.0.1`.
    private static func resemblesNumber(_ bytes: ArraySlice<UInt8>) -> Bool {
        if [".inf", ".nan"].contains(where: { bytes.elementsEqual($0.utf8) }) { return true }
        if ["0x", "0o", "0b"].contains(where: { bytes.starts(with: $0.utf8) }) { return has(bytes.dropFirst(2), digitsAnd: "abcdef+-") }
        let mantissa = bytes.prefix { $0 != UInt8(ascii: "e") }
        guard has(mantissa, digitsAnd: ".:"), mantissa.count(where: { $0 == UInt8(ascii: ".") }) <= 1 else { return false }
        return mantissa.count == bytes.count || isNumber(bytes.dropFirst(mantissa.count + 1).drop(while: "+-".utf8.contains))
    }

    /// A date, followed by nothing but the characters of a time and a zone.
    private static func resemblesTimestamp(_ bytes: ArraySlice<UInt8>) -> Bool {
        let date = bytes.prefix { isDigit($0) || $0 == UInt8(ascii: "-") }
        return isDate(date) && has(bytes.dropFirst(date.count), digitsAnd: "tz:.,+- \t")
    }

    private static func has(_ bytes: ArraySlice<UInt8>, digitsAnd others: String) -> Bool {
        bytes.allSatisfy { isDigit($0) || others.utf8.contains($0) }
    }

    // MARK: Go

    /// Go takes a number that overflows, such as the commit `123e45678`, for text.
    private static func hasAnotherTypeInGo(_ text: String) -> Bool {
        guard let first = text.utf8.first, text.utf8.count > 9 || !words.contains(text.lowercased()) else { return true }
        guard isDigit(first) || "+-.".utf8.contains(first) else { return false }
        let bytes = text.utf8.filter { $0 != UInt8(ascii: "_") }
        let number = String(decoding: bytes, as: UTF8.self)
        if (try? GoText.int(number)) != nil || (try? GoText.uint(number)) != nil { return true }
        if bytes.allSatisfy({ isDigit($0) || "+-.eE".utf8.contains($0) }), let float = Double(number), float.isFinite { return true }
        return isSexagesimal(bytes[...]) || isDate(bytes[...])
    }

    /// Such as `12:30`.
    private static func isSexagesimal(_ bytes: ArraySlice<UInt8>) -> Bool {
        let unsigned = bytes.dropFirst(bytes.first == UInt8(ascii: "+") || bytes.first == UInt8(ascii: "-") ? 1 : 0)
        let whole = unsigned.prefix { $0 != UInt8(ascii: ".") }
        let parts = whole.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        return parts.count > 1 && parts.allSatisfy(isNumber) && unsigned.dropFirst(whole.count + 1).allSatisfy(isDigit)
            && parts.dropFirst().allSatisfy { $0.count == 1 || ($0.count == 2 && $0[$0.startIndex] < UInt8(ascii: "6")) }
    }

    /// Such as `2026-12-21`, with or without a time.
    private static func isDate(_ bytes: ArraySlice<UInt8>) -> Bool {
        let date = bytes.prefix { !"Tt ".utf8.contains($0) }
        let parts = date.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard parts.count == 3, parts.allSatisfy(isNumber), parts[0].count == 4, parts[1].count <= 2, parts[2].count <= 2 else { return false }
        let time = bytes.dropFirst(date.count + 1)
        return date.count == bytes.count || (time.contains(UInt8(ascii: ":")) && time.allSatisfy { isDigit($0) || ":.+-Z".utf8.contains($0) })
    }

    private static func isNumber(_ bytes: ArraySlice<UInt8>) -> Bool { !bytes.isEmpty && bytes.allSatisfy(isDigit) }

    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
}
