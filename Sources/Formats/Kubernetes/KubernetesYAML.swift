import EtcdBase
import TextFormats

/// Writes YAML with the indentation, the quotes and the line breaks that kubectl has, so that the two can be compared with diff(1).
struct KubernetesYAML {
    private let bytesMax: Int
    private let folds: Bool
    private var out = ""
    private var column = 0

    /// A line of text is broken at the first space behind this column.
    private static let width = 80
    private static let keyBytesMax = 128
    private static let escapes: [Unicode.Scalar: String] = [
        "\0": "0", "\u{7}": "a", "\u{8}": "b", "\t": "t", "\n": "n", "\u{B}": "v", "\u{C}": "f", "\r": "r", "\u{1B}": "e", "\"": "\"", "\\": "\\",
        "\u{85}": "N", "\u{A0}": "_", "\u{2028}": "L", "\u{2029}": "P",
    ]

    /// Each line has its end. No further field begins after `bytesMax`.
    static func text(of field: KubernetesField, bytesMax: Int, folds: Bool = true) -> String {
        var writer = KubernetesYAML(bytesMax: bytesMax, folds: folds)
        writer.write(field, indent: 0)
        return writer.out + "\n"
    }

    private var hasRoom: Bool { out.utf8.count < bytesMax }

    /// Goes on in the present line, and does not end the last one.
    private mutating func write(_ field: KubernetesField, indent: Int) {
        switch field {
        case .literal(let text): put(text)
        case .masked(let field): put(field.mask)
        case .bytes(let bytes): put("!!binary " + KubernetesField.base64(bytes))
        case .data(let bytes): write(KubernetesField.base64(bytes), indent: indent)
        case .text(let text): write(text, indent: indent)
        case .list(let elements):
            if elements.isEmpty { put("[]") }
            for (index, element) in elements.enumerated() where index == 0 || hasRoom {
                if index > 0 { beginLine(indent) }
                put("- ")
                write(element, indent: indent + 2)
            }
        case .object(let members):
            if members.isEmpty { put("{}") }
            for (index, member) in members.enumerated() where index == 0 || hasRoom {
                if index > 0 { beginLine(indent) }
                write(member, indent: indent)
            }
        }
    }

    private mutating func write(_ member: KubernetesField.Member, indent: Int) {
        guard member.name.utf8.count <= Self.keyBytesMax, !member.name.utf8.contains(0x0A) else {
            put("? ")
            write(member.name, indent: indent + 2)
            beginLine(indent)
            put(": ")
            return write(member.field, indent: indent + 2)
        }
        if member.isUnknown { put(member.name) } else { write(member.name, indent: nil) }
        put(":")
        var inner = indent + 2
        switch member.field {
        case .object(let members) where !members.isEmpty: beginLine(inner)
        case .list(let elements) where !elements.isEmpty:
            inner = indent
            beginLine(inner)
        default: put(" ")
        }
        write(member.field, indent: inner)
    }

    /// Without `indent` it stays in one line.
    private mutating func write(_ text: String, indent: Int?) {
        let scalars = Array(text.unicodeScalars)
        let isPrintable = scalars.allSatisfy { $0 == "\n" || Self.isPrintable($0) }
        if scalars.contains("\n") {
            let endsLineInSpace = scalars.last == " " || zip(scalars, scalars.dropFirst()).contains { $0 == " " && $1 == "\n" }
            if let indent, isPrintable, !endsLineInSpace, scalars.count(where: { $0 == "\n" }) * indent < bytesMax {
                return writeBlock(scalars, indent: indent)
            }
        } else if isPrintable, !YAMLScalar.hasAnotherType(text) {
            return writeLine(scalars, quote: YAMLScalar.isPlain(text) ? "" : "'", indent: indent)
        }
        writeLine(scalars, quote: "\"", indent: indent)
    }

    private mutating func writeBlock(_ text: [Unicode.Scalar], indent: Int) {
        let endsLine = text.last == "\n"
        let lines = text.dropLast(endsLine ? 1 : 0).split(separator: "\n", omittingEmptySubsequences: false)
        put(text[0] == " " || text[0] == "\n" ? "|2" : "|")
        put(!endsLine ? "-" : lines.last?.isEmpty == true ? "+" : "")
        for line in lines {
            beginLine(line.isEmpty ? 0 : indent)
            out.unicodeScalars.append(contentsOf: line)
        }
    }

    private mutating func writeLine(_ text: [Unicode.Scalar], quote: String, indent: Int?) {
        let hasEscapes = quote == "\""
        put(quote)
        for (index, scalar) in text.enumerated() {
            if scalar == " ", column > Self.width, folds, let indent, hasRoom, index > 0, index + 1 < text.count, text[index - 1] != " ",
                hasEscapes || text[index + 1] != " "
            {
                beginLine(indent)
                if text[index + 1] == " " { put("\\") }
            } else if hasEscapes, scalar == "\"" || scalar == "\\" || !Self.isPrintable(scalar) {
                put("\\" + (Self.escapes[scalar] ?? Self.numeric(scalar)))
            } else {
                if scalar == "'", quote == "'" { put(quote) }
                out.unicodeScalars.append(scalar)
                column += 1
            }
        }
        put(quote)
    }

    /// `text` is ASCII.
    private mutating func put(_ text: String) {
        out += text
        column += text.utf8.count
    }

    private mutating func beginLine(_ indent: Int) {
        out += "\n" + String(repeating: " ", count: indent)
        column = indent
    }

    private static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        (0x20..<0x7F).contains(scalar.value) || (scalar.value < 0x10000 && GoText.isPrintable(scalar))
    }

    private static func numeric(_ scalar: Unicode.Scalar) -> String {
        let (letter, digits) = scalar.value < 0x100 ? ("x", 2) : scalar.value < 0x10000 ? ("u", 4) : ("U", 8)
        return letter + GoText.hex(UInt64(scalar.value), width: digits).uppercased()
    }
}
