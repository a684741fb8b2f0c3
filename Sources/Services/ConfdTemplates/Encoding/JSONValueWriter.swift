import EtcdBase
import GoTemplate
import TextFormats

/// Writes a template's value as Go's `json.Marshal` does.
struct JSONValueWriter {
    private static let escapes: [Unicode.Scalar: String] = [
        "\"": "\\\"", "\\": "\\\\", "\u{8}": "\\b", "\u{C}": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t",
    ]

    private let isIndented: Bool
    private var output: [UInt8] = []

    private init(isIndented: Bool) { self.isIndented = isIndented }

    static func text(_ value: GoValue, isIndented: Bool) throws(GoFailure) -> [UInt8] {
        var writer = JSONValueWriter(isIndented: isIndented)
        try writer.write(value, depth: 0)
        return writer.output
    }

    private mutating func write(_ value: GoValue, depth: Int) throws(GoFailure) {
        try TemplateLimits.checkText(bytes: output.count)
        switch value {
        case .missing, .null: output += "null".utf8
        case .bool(let truth): output += String(truth).utf8
        case .int(let number), .integer(let number, _): output += String(number).utf8
        case .float(let number): output += Self.text(number).utf8
        case .complex: throw GoFailure("JSON has no complex numbers")
        case .string(let text): write(text)
        case .list(let list):
            if list.isNil { output += "null".utf8 } else { try write(list.elements.map { (nil, $0) }, in: ("[", "]"), depth: depth) }
        case .map(let map): if map.isNil { output += "null".utf8 } else { try write(map.sorted.map { ($0, $1) }, in: ("{", "}"), depth: depth) }
        case .object(let time as TemplateTime): write(time.rfc3339)
        case .object(let object): try write(object.fields.map { (Array($0.utf8), $1) }, in: ("{", "}"), depth: depth)
        }
    }

    private mutating func write(_ members: [(name: [UInt8]?, value: GoValue)], in brackets: (String, String), depth: Int) throws(GoFailure) {
        output += brackets.0.utf8
        for (index, member) in members.enumerated() {
            if index > 0 { output += ",".utf8 }
            breakLine(depth + 1)
            if let name = member.name {
                write(name)
                output += (isIndented ? ": " : ":").utf8
            }
            try write(member.value, depth: depth + 1)
        }
        if !members.isEmpty { breakLine(depth) }
        output += brackets.1.utf8
    }

    private mutating func breakLine(_ depth: Int) { if isIndented { output += ("\n" + String(repeating: "  ", count: depth)).utf8 } }

    /// Go also escapes what would be special in HTML or JavaScript.
    private mutating func write(_ text: [UInt8]) {
        output += "\"".utf8
        output += GoEscapes.replacing(in: text) { rune, isValid in
            let needsCode = !isValid || rune < " " || "<>&\u{2028}\u{2029}".unicodeScalars.contains(rune)
            return Self.escapes[rune] ?? (needsCode ? "\\u" + GoText.hex(UInt64(rune.value), width: 4) : nil)
        }
        output += "\"".utf8
    }

    /// As JavaScript prints numbers.
    private static func text(_ number: Double) -> String {
        guard number != 0, number.magnitude < 1e-6 || number.magnitude >= 1e21 else { return GoFloat.text(number, "f") }
        let text = GoFloat.text(number, "e")
        return text.dropLast().hasSuffix("e-0") ? String(text.dropLast(2) + text.suffix(1)) : text
    }
}
