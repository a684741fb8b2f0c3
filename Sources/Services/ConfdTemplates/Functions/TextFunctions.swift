import CEtcdOpenSSL
import EtcdBase
import GoTemplate
import TextFormats

/// The functions on strings. Those whose result can be far longer than their arguments check the limit before they build it.
enum TextFunctions {
    static var all: [String: GoFunction] {
        var all = conversions.mapValues { convert in GoFunction(.string) { .string(try convert($0[0].bytes)) } }
        all["split"] = GoFunction(.string, .string) { .strings(try split($0[0].bytes, at: $0[1].bytes)) }
        all["join"] = GoFunction(.list(of: GoList.stringElement), .string) { .string(try join($0[0].elements.map(\.bytes), with: $0[1].bytes)) }
        all["contains"] = GoFunction(.string, .string) { .bool(GoRunes.find($0[1].bytes, in: $0[0].bytes) != nil) }
        all["replace"] = GoFunction(.string, .string, .string, .int) {
            .string(try replace($0[0].bytes, $0[1].bytes, $0[2].bytes, times: $0[3].number))
        }
        all["trimPrefix"] = GoFunction(.string, .string) { .string(trim($0[0].bytes, prefix: $0[1].bytes)) }
        all["trimSuffix"] = GoFunction(.string, .string) { .string(trim($0[0].bytes, suffix: $0[1].bytes)) }
        all["repeat"] = GoFunction(.int, .string) { .string(try repeated($0[1].bytes, $0[0].number)) }
        all["indent"] = GoFunction(.int, .string) { .string(try indent($0[1].bytes, by: $0[0].number)) }
        all["nindent"] = GoFunction(.int, .string) { .string(newline + (try indent($0[1].bytes, by: $0[0].number))) }
        all["parseBool"] = GoFunction(.string) { .bool(try parseBool($0[0].bytes)) }
        return all
    }

    /// The functions from one string to another.
    private static var conversions: [String: ([UInt8]) throws -> [UInt8]] {
        var all: [String: ([UInt8]) throws -> [UInt8]] = [:]
        all["base"] = SlashPath.base
        all["dir"] = SlashPath.directory
        all["toUpper"] = { GoRunes.encode(GoRunes.all($0).map(LetterCase.upper)) }
        all["toLower"] = { GoRunes.encode(GoRunes.all($0).map(LetterCase.lower)) }
        all["nospace"] = { GoRunes.encode(GoRunes.all($0).filter { !$0.properties.isWhitespace }) }
        all["snakecase"] = { LetterCase.words($0, joinedBy: "_") }
        all["kebabcase"] = { LetterCase.words($0, joinedBy: "-") }
        all["camelcase"] = LetterCase.camel
        all["quote"] = { Array(GoText.quote($0).utf8) }
        all["squote"] = singleQuoted
        all["base64Encode"] = { Array(Base64.text($0).utf8) }
        all["base64Decode"] = fromBase64
        all["sha256sum"] = sha256
        return all
    }

    private static let newline = [UInt8(ascii: "\n")]

    /// Where `part` occurs, without overlaps. An empty one occurs before each character, and at the end.
    private static func forEachPlace(of part: [UInt8], in text: [UInt8], _ body: (Int) throws -> Bool) rethrows {
        var start = 0
        while let place = GoRunes.find(part, in: text, from: start), try body(place), place < text.count {
            start = place + (part.isEmpty ? GoRunes.decode(text, at: place).length : part.count)
        }
    }

    private static func split(_ text: [UInt8], at separator: [UInt8]) throws -> [[UInt8]] {
        var (parts, start) = ([[UInt8]](), 0)
        try forEachPlace(of: separator, in: text) { place in
            try TemplateLimits.checkElements(parts.count)
            if place > 0 || !separator.isEmpty { parts.append(Array(text[start..<place])) }
            start = place + separator.count
            return true
        }
        return separator.isEmpty ? parts : parts + [Array(text[start...])]
    }

    private static func join(_ parts: [[UInt8]], with separator: [UInt8]) throws(GoFailure) -> [UInt8] {
        try TemplateLimits.checkText(count: max(0, parts.count - 1), bytes: separator.count, extra: parts.reduce(0) { $0 + $1.count })
        return Array(parts.joined(separator: separator))
    }

    /// Negative `times` means all.
    private static func replace(_ text: [UInt8], _ old: [UInt8], _ new: [UInt8], times: Int = -1) throws -> [UInt8] {
        var (result, start, count) = ([UInt8](), 0, 0)
        try forEachPlace(of: old, in: text) { place in
            guard count != times else { return false }
            result += text[start..<place]
            result += new
            try TemplateLimits.checkText(bytes: result.count)
            (start, count) = (place + old.count, count + 1)
            return true
        }
        return result + text[start...]
    }

    private static func trim(_ text: [UInt8], prefix: [UInt8]) -> [UInt8] { text.starts(with: prefix) ? Array(text[prefix.count...]) : text }

    private static func trim(_ text: [UInt8], suffix: [UInt8]) -> [UInt8] {
        text.suffix(suffix.count) == suffix[...] ? Array(text.dropLast(suffix.count)) : text
    }

    private static func repeated(_ text: [UInt8], _ count: Int) throws(GoFailure) -> [UInt8] {
        guard count > 0, !text.isEmpty else { return [] }
        try TemplateLimits.checkText(count: count, bytes: text.count)
        var result = text
        while result.count < count * text.count { result += result.prefix(count * text.count - result.count) }
        return result
    }

    static func indent(_ text: [UInt8], by count: Int) throws -> [UInt8] {
        guard !text.isEmpty else { return [] }
        let padding = try repeated([UInt8(ascii: " ")], count)
        return padding + (try replace(text, newline, newline + padding))
    }

    static func singleQuoted(_ text: [UInt8]) throws -> [UInt8] {
        let quote = [UInt8(ascii: "'")]
        return quote + (try replace(text, quote, quote + quote)) + quote
    }

    private static func parseBool(_ text: [UInt8]) throws(GoFailure) -> Bool {
        if let value = try? GoText.bool(String(decoding: text, as: UTF8.self)) { return value }
        throw GoFailure("invalid syntax: the string is none of 1, t, T, true, TRUE, True, 0, f, F, false, FALSE, False")
    }

    /// Go takes only the standard alphabet, with padding.
    private static func fromBase64(_ text: [UInt8]) throws(GoFailure) -> [UInt8] {
        let digits = text.filter { !"\r\n".utf8.contains($0) }
        let padding = digits.drop { $0 != UInt8(ascii: "=") }
        let isStandard = digits.count % 4 == 0 && "==".utf8.starts(with: padding) && !digits.contains { "-_".utf8.contains($0) }
        guard isStandard, let bytes = Base64.decode(digits) else {
            throw GoFailure("illegal base64 data; it needs the standard alphabet, and padding")
        }
        return bytes
    }

    private static func sha256(_ bytes: [UInt8]) throws(GoFailure) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        guard unsafe EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha256(), nil) == 1 else { throw GoFailure("OpenSSL cannot compute SHA-256") }
        return Array(Hex.text(digest).utf8)
    }
}
