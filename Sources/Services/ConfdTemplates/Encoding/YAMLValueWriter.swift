import EtcdBase
import GoTemplate
import TextFormats

/// Writes a template's value as YAML in the layout of Go's yaml.v2: block style, and a list in a map is not indented.
/// Unlike that package it folds no long lines, and sorts keys by their bytes.
struct YAMLValueWriter {
    /// What comes before a value on its line.
    private enum Place { case start, afterKey, afterDash }

    /// YAML 1.1 reads these as something other than a string.
    private static let reservedWords: Set = [
        "", "~", "null", "y", "n", "yes", "no", "on", "off", "true", "false", ".inf", "+.inf", "-.inf", ".nan", "<<",
    ]

    private var output: [UInt8] = []

    static func text(_ value: GoValue) throws -> [UInt8] {
        var writer = YAMLValueWriter()
        try writer.write(value, .start, indent: 0)
        return writer.output
    }

    /// `indent` is that of the key or the dash before the value.
    private mutating func write(_ value: GoValue, _ place: Place, indent: Int) throws {
        try TemplateLimits.checkText(bytes: output.count)
        let inner = place == .start ? 0 : indent + 2
        switch value {
        case .list(let list) where !list.elements.isEmpty:
            let indent = place == .afterKey ? indent : inner
            for (index, element) in list.elements.enumerated() {
                beginItem(isFirst: index == 0, place, indent: indent)
                output += "-".utf8
                try write(element, .afterDash, indent: indent)
            }
        case .map(let map) where !map.entries.isEmpty: try write(map.sorted, place, indent: inner)
        case .object(let object) where object.text == nil: try write(object.fields.map { (Array($0.lowercased().utf8), $1) }, place, indent: inner)
        default:
            if place != .start { output += " ".utf8 }
            output += try Self.scalar(value, blockIndent: indent + 2)
            output += "\n".utf8
        }
    }

    private mutating func write(_ entries: [(key: [UInt8], value: GoValue)], _ place: Place, indent: Int) throws {
        for (index, entry) in entries.enumerated() {
            beginItem(isFirst: index == 0, place, indent: indent)
            output += try Self.string(entry.key, blockIndent: nil)
            output += ":".utf8
            try write(entry.value, .afterKey, indent: indent)
        }
    }

    private mutating func beginItem(isFirst: Bool, _ place: Place, indent: Int) {
        if isFirst, place == .afterDash { return output += " ".utf8 }
        if isFirst, place == .afterKey { output += "\n".utf8 }
        output += repeatElement(UInt8(ascii: " "), count: indent)
    }

    private static func scalar(_ value: GoValue, blockIndent: Int) throws -> [UInt8] {
        switch value {
        case .string(let text): try string(text, blockIndent: blockIndent)
        case .missing, .null: Array("null".utf8)
        case .list: Array("[]".utf8)
        case .map: Array("{}".utf8)
        case .complex: throw GoFailure("YAML has no complex numbers")
        case .object(let time as TemplateTime): time.rfc3339
        default: GoFormatter.print([value])
        }
    }

    /// Without `blockIndent` the string has to stay on one line.
    private static func string(_ bytes: [UInt8], blockIndent: Int?) throws -> [UInt8] {
        guard let text = String(validating: bytes, as: UTF8.self) else { return Array("!!binary ".utf8) + TextFunctions.base64(bytes) }
        let runes = text.unicodeScalars
        guard runes.allSatisfy({ GoText.isPrintable($0) || $0 == "\n" }), !looksLikeAnotherType(text) else { return Array(GoText.quote(bytes).utf8) }
        if runes.contains("\n") { return try blockIndent.flatMap { try block(bytes, indent: $0) } ?? Array(GoText.quote(bytes).utf8) }
        let spaced = bytes + " ".utf8
        let hasIndicator =
            "#,[]{}&*!|>'\"%@` ".utf8.contains(bytes[0]) || ["- ", "? ", "---", "..."].contains { spaced.starts(with: $0.utf8) }
            || [": ", " #"].contains { GoRunes.find(Array($0.utf8), in: spaced) != nil }
        return hasIndicator || runes.last == " " ? try TextFunctions.singleQuoted(bytes) : bytes
    }

    /// A literal block; nil if white space at an edge would need more care.
    private static func block(_ bytes: [UInt8], indent: Int) throws(GoFailure) -> [UInt8]? {
        let space = UInt8(ascii: " ")
        var lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let endsWithNewline = lines[lines.count - 1].isEmpty
        if endsWithNewline { lines.removeLast() }
        guard lines[0].first ?? space != space, lines.last?.isEmpty == false, !lines.contains(where: { $0.last == space }) else { return nil }
        try TemplateLimits.checkText(count: lines.count, bytes: indent, extra: bytes.count)
        var block = Array((endsWithNewline ? "|" : "|-").utf8)
        for line in lines {
            block += "\n".utf8
            if !line.isEmpty { block += repeatElement(space, count: indent) + line }
        }
        return block
    }

    /// Also numbers in base 60, such as 10:30, and dates.
    private static func looksLikeAnotherType(_ text: String) -> Bool {
        if reservedWords.contains(text.lowercased()) { return true }
        guard let first = text.first, first.isNumber || "+-.".contains(first) else { return false }
        let plain = text.filter { $0 != "_" }
        let isDate = plain.prefix(4).allSatisfy(\.isNumber) && plain.dropFirst(4).hasPrefix("-") && plain.count { $0 == "-" } >= 2
        let groups = plain.split(separator: ":")
        let isBase60 = groups.count > 1 && Int(groups[0]) != nil && groups.dropFirst().allSatisfy { Double($0) ?? 60 < 60 }
        return Double(plain) != nil || GoInteger.signed(plain) != nil || isDate || isBase60
    }
}
