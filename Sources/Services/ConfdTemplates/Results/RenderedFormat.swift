import EtcdBase
import EtcdWire
import TOML
import TextFormats

/// An output_format: the syntax that a rendered file must have.
package enum RenderedFormat: String, Sendable {
    case json, yaml, toml, xml

    /// The error names only a line, because a parser's own message may quote a value.
    package func check(_ text: [UInt8]) throws(ConfdError) {
        guard let line = faultyLine(text) else { return }
        throw ConfdError("the result is not valid \(rawValue.uppercased()) at line \(line); --keep-stage-file keeps it for inspection")
    }

    private func faultyLine(_ text: [UInt8]) -> Int? {
        func line(at offset: Int) -> Int { 1 + text.prefix(offset).count { $0 == UInt8(ascii: "\n") } }
        switch self {
        case .json: return Self.jsonFault(text).map(line)
        case .xml: return XMLSyntax.fault(in: text).map(line)
        case .yaml: return YAMLParser.faultyLine(in: text)
        case .toml:
            do throws(TOMLError) { _ = try TOMLParser.parse(text) } catch { return error.line }
            return nil
        }
    }

    private static func jsonFault(_ text: [UInt8]) -> Int? {
        do throws(JSONError) {
            var reader = try JSONReader(text.rawSpan, bytesMax: .max, depthMax: 1000)
            try reader.skip()
            return reader.upcoming() == nil ? nil : text.count - 1
        } catch {
            switch error {
            case .syntax(_, _, let offset), .badString(let offset), .tooDeep(let offset): return offset
            default: return max(text.count - 1, 0)
            }
        }
    }
}

/// Whether an XML text is well formed, as far as a template can spoil that: tags, attributes and references.
private struct XMLSyntax {
    private var rest: ArraySlice<UInt8>
    private var open: [ArraySlice<UInt8>] = []
    /// A document type may declare further entities.
    private var hasDeclarations = false

    /// The offset of the first fault.
    static func fault(in text: [UInt8]) -> Int? {
        var syntax = XMLSyntax(rest: text[...])
        while !syntax.rest.isEmpty { guard syntax.readPart() else { return syntax.rest.startIndex } }
        return syntax.open.last?.startIndex
    }

    private mutating func readPart() -> Bool {
        if take("<!--") { return skip(past: "-->") }
        if take("<![CDATA[") { return skip(past: "]]>") }
        if take("<?") { return skip(past: "?>") }
        if take("<!") {
            hasDeclarations = true
            rest = rest.drop { !"[>".utf8.contains($0) }
            return take("[") || take(">")
        }
        if take("</") { return name() == open.popLast() && takeAfterBlanks(">") }
        return take("<") ? readTag() : readCharacter()
    }

    private mutating func readTag() -> Bool {
        let tag = name()
        guard !tag.isEmpty else { return false }
        while !takeAfterBlanks("/>") {
            if take(">") {
                open.append(tag)
                break
            }
            guard !name().isEmpty, takeAfterBlanks("="), let quote = ["\"", "'"].first(where: { takeAfterBlanks($0) }) else { return false }
            while !take(quote) { guard readCharacter() else { return false } }
        }
        return true
    }

    private mutating func readCharacter() -> Bool {
        guard let byte = rest.popFirst(), byte != UInt8(ascii: "<"), byte >= 0x20 || "\t\n\r".utf8.contains(byte) else { return false }
        guard byte == UInt8(ascii: "&") else { return true }
        let radix = take("#x") ? 16 : take("#") ? 10 : nil
        let word = String(decoding: name(), as: UTF8.self)
        let isKnown = radix.map { UInt32(word, radix: $0) != nil } ?? (hasDeclarations || ["lt", "gt", "amp", "apos", "quot"].contains(word))
        return isKnown && take(";")
    }

    private mutating func name() -> ArraySlice<UInt8> {
        let name = rest.prefix { $0 >= 0x80 || (0x30...0x3A).contains($0) || (0x61...0x7A).contains($0 | 0x20) || "_-.".utf8.contains($0) }
        rest = rest.dropFirst(name.count)
        return name
    }

    private mutating func take(_ text: String) -> Bool {
        guard rest.starts(with: text.utf8) else { return false }
        rest = rest.dropFirst(text.utf8.count)
        return true
    }

    private mutating func takeAfterBlanks(_ text: String) -> Bool {
        rest = rest.drop { $0 <= 0x20 }
        return take(text)
    }

    private mutating func skip(past end: String) -> Bool {
        while !take(end) { guard rest.popFirst() != nil else { return false } }
        return true
    }
}
