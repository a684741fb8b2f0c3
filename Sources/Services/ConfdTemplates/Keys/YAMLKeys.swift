import EtcdBase
import TextFormats

/// A YAML or JSON text as keys: the names in maps and the positions in lists are the parts of their paths.
///
/// As in confd, a value without quotes is typed and printed again: `yes` becomes `true`, `0x10` becomes `16`, and `1.10` becomes `1.1`.
package enum YAMLKeys {
    private static let specialFloats = [".nan": "NaN", ".inf": "+Inf", "+.inf": "+Inf", "-.inf": "-Inf"]

    /// Returns false if the text has nothing but white space and comments.
    package static func add(_ text: [UInt8], named file: String, to values: inout [[UInt8]: [UInt8]]) throws(ConfdError) -> Bool {
        let root: YAMLNode
        do throws(YAMLError) { root = try YAMLParser.parse(text) } catch {
            // YAML lacks a little of JSON, such as the two escapes for an emoji.
            let json = Bytes((try? TextEncoding.utf8(ofFile: text)) ?? [])
            guard let entries = try? JSONTree.entries(json, at: KeysPath("/"), null: nil) else {
                // The name of an alias may be a password that lacks its quotes.
                let reason = error.reason.contains("*") ? "an alias is unknown or too large; put a text that begins with * in quotes" : error.reason
                throw ConfdError("\(file):\(error.line): \(reason)")
            }
            for entry in entries { values[entry.key] = entry.value }
            return true
        }
        guard !root.isNull else { return false }
        guard case .mapping(let pairs) = root.content else { throw ConfdError("\(file) is not a map of names and values") }
        add(root, at: KeysPath("/"), to: &values)
        // The parser gives an empty map for `{}` and for no document alike.
        return !pairs.isEmpty
            || text.split(separator: UInt8(ascii: "\n")).contains { line in line.first { "#{".utf8.contains($0) } == UInt8(ascii: "{") }
    }

    /// The line of the first `//` or `/*` in a text that is meant as JSON. YAML takes it for the beginning of a name or a part of a value.
    package static func lineOfJSONComment(in text: [UInt8], named file: String) -> Int? {
        var rest = ((try? TextEncoding.utf8(ofFile: text)) ?? [])[...]
        let beginning = Array(rest.lazy.filter { $0 > 0x20 }.prefix(2))
        guard file.hasSuffix(".json") || ["{\"", "{/"].contains(where: { beginning.elementsEqual($0.utf8) }) else { return nil }
        var (line, last, closer) = (1, Unicode.Scalar(UInt8(0)), Unicode.Scalar?.none)
        while let byte = rest.popFirst() {
            let next = Unicode.Scalar(byte)
            if next == "\n" { line += 1 }
            switch (next, closer) {
            case ("\\", "\""): _ = rest.popFirst()
            case (closer, _): closer = nil
            case ("\"", nil), ("'", nil): closer = next
            case ("#", nil): closer = "\n"
            // Behind a colon it belongs to a URL.
            case ("/", nil) where last != ":" && last != "/": if rest.first.map({ "/*".utf8.contains($0) }) == true { return line }
            default: break
            }
            last = next
        }
        return nil
    }

    private static func add(_ node: YAMLNode, at path: KeysPath, to values: inout [[UInt8]: [UInt8]]) {
        switch node.content {
        case .mapping(let pairs): for pair in pairs { add(pair.value, at: path.appending(pair.key), to: &values) }
        case .sequence(let items): for (position, item) in items.enumerated() { add(item, at: path.appending("\(position)"), to: &values) }
        case .scalar(let text, let isPlain):
            guard !node.isNull else { return }
            let typed: String? = isPlain ? node.boolean.map { "\($0)" } ?? number(text) : nil
            values[path.bytes] = Array((typed ?? text).utf8)
        }
    }

    /// Nil for what go-yaml 2.2 takes as a string, such as `1e3` and `1.`, and for an integer of more than 64 bits, which would lose digits.
    private static func number(_ text: String) -> String? {
        if let special = specialFloats[text.lowercased()] { return special }
        guard let first = text.first, "0123456789+-.".contains(first) else { return nil }
        let plain = first == "." ? text : text.filter { $0 != "_" }
        if !plain.lowercased().contains("o"), let integer = GoInteger.signed(plain) { return "\(integer)" }
        let parts = plain.lowercased().split(separator: "e", omittingEmptySubsequences: false)
        let hasForm = parts[0].last != "." && (parts.count == 1 || first == "." || parts[1].first == "+" || parts[1].first == "-")
        guard hasForm, plain.allSatisfy({ "0123456789+-.eE".contains($0) }), let float = Double(plain), float.isFinite else { return nil }
        return parts.count == 1 && !plain.contains(".") && Int64(plain) == nil ? nil : GoFloat.text(float, "f")
    }
}
