import EtcdBase
import TextFormats

/// Decides whether a line of printable text needs quotes in YAML 1.1, which is what Kubernetes reads.
enum YAMLScalar {
    private static let words = Set(
        ("y Y yes Yes YES n N no No NO true True TRUE false False FALSE on On ON off Off OFF ~ null Null NULL << "
            + ".nan .NaN .NAN .inf .Inf .INF +.inf +.Inf +.INF -.inf -.Inf -.INF").split(separator: " ").map(String.init))

    /// No part of it is syntax.
    static func isPlain(_ text: String) -> Bool {
        let bytes = Array(text.utf8) + [0x20]
        guard bytes[0] != 0x20, text.utf8.last != 0x20, !"#,[]{}&*!|>'\"%@`".utf8.contains(bytes[0]) else { return false }
        return !["---", "...", "- ", "? "].contains { bytes.starts(with: $0.utf8) } && !bytes.has([0x3A, 0x20]) && !bytes.has([0x20, 0x23])
    }

    /// Without quotes it would be a number, a date, true, false or null.
    static func hasAnotherType(_ text: String) -> Bool {
        guard let first = text.utf8.first, !words.contains(text) else { return true }
        guard isDigit(first) || "+-.".utf8.contains(first) else { return false }
        let bytes = text.utf8.filter { $0 != UInt8(ascii: "_") }
        let number = String(decoding: bytes, as: UTF8.self)
        if (try? GoText.int(number)) != nil || (try? GoText.uint(number)) != nil { return true }
        if bytes.allSatisfy({ isDigit($0) || "+-.eE".utf8.contains($0) }), Double(number)?.isFinite == true { return true }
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
