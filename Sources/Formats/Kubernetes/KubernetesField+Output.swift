import CommandLine
import EtcdBase

extension KubernetesField {
    func write(json out: inout ByteBuffer) {
        switch self {
        case .text(let text): out.append(jsonString: text)
        case .literal(let text): out.append(text)
        case .bytes(let bytes): out.append(#"{"base64":"\#(Self.base64(bytes))"}"#)
        case .list(let elements):
            out.append("[")
            for (index, element) in elements.enumerated() {
                if index > 0 { out.append(",") }
                element.write(json: &out)
            }
            out.append("]")
        case .object(let members):
            out.append("{")
            for (index, member) in members.enumerated() {
                if index > 0 { out.append(",") }
                out.append(jsonString: member.name)
                out.append(":")
                member.field.write(json: &out)
            }
            out.append("}")
        }
    }

    /// Goes on in the line that `out` ends with; further lines begin with `indent`.
    func write(text out: inout String, indent: String = "", bytesMax: Int) {
        switch self {
        case .literal(let text): out += text + "\n"
        case .bytes(let bytes): out += "!!binary \(Self.base64(bytes))\n"
        case .text(let text): out += Self.block(text, indent: indent, bytesMax: bytesMax) ?? Self.scalar(text) + "\n"
        case .list(let elements):
            if elements.isEmpty { out += "[]\n" }
            for (index, element) in elements.enumerated() where index == 0 || out.utf8.count < bytesMax {
                out += (index > 0 ? indent : "") + "- "
                element.write(text: &out, indent: indent + "  ", bytesMax: bytesMax)
            }
        case .object(let members):
            if members.isEmpty { out += "{}\n" }
            for (index, member) in members.enumerated() where index == 0 || out.utf8.count < bytesMax {
                out += (index > 0 ? indent : "") + (Self.isPlain(member.name) ? member.name : GoText.quote(member.name))
                out += member.field.hasParts ? ":\n\(indent)  " : ": "
                member.field.write(text: &out, indent: indent + "  ", bytesMax: bytesMax)
            }
        }
    }

    private var hasParts: Bool {
        switch self {
        case .list(let elements): !elements.isEmpty
        case .object(let members): !members.isEmpty
        case .text, .bytes, .literal: false
        }
    }

    /// Several printable lines, as a file in a ConfigMap has them; nil for other text.
    private static func block(_ text: String, indent: String, bytesMax: Int) -> String? {
        let lineEnds = text.utf8.count { $0 == 0x0A }
        guard lineEnds > 0, lineEnds * (indent.utf8.count + MemoryLayout<String>.size) < bytesMax else { return nil }
        let lines = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
        guard lines.allSatisfy(isPrintable) else { return nil }
        let endsLine = text.utf8.last == 0x0A
        return (endsLine ? "|\n" : "|-\n") + lines.dropLast(endsLine ? 1 : 0).map { $0.isEmpty ? "\n" : indent + $0 + "\n" }.joined()
    }

    /// In quotes if it could be taken for something else.
    private static func scalar(_ text: String) -> String {
        isPlain(text) && Double(text) == nil && !["true", "false", "null"].contains(text) ? text : GoText.quote(text)
    }

    private static func isPlain(_ text: String) -> Bool {
        guard let first = text.utf8.first, let last = text.utf8.last else { return false }
        return !#" "'[{|!#"#.utf8.contains(first) && !" :".utf8.contains(last) && !text.hasPrefix("- ") && isPrintable(text)
    }

    static func base64(_ bytes: [UInt8]) -> String {
        var text = ByteBuffer()
        Base64.encode(bytes, into: &text)
        return String(decoding: text.span.array, as: UTF8.self)
    }
}
