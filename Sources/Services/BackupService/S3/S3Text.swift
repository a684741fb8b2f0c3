import EtcdBase

/// What is needed of the XML in S3's answers. They have no attributes that matter, and no element inside another of the same name.
enum S3Text {
    /// The contents of each element of that name, as it stands there.
    static func elements(_ name: String, in text: Substring) -> [Substring] {
        var found: [Substring] = []
        var rest = text
        while let start = rest.firstRange(of: "<\(name)>"), let end = rest[start.upperBound...].firstRange(of: "</\(name)>") {
            found.append(rest[start.upperBound..<end.lowerBound])
            rest = rest[end.upperBound...]
        }
        return found
    }

    /// The text of the first element of that name.
    static func value(_ name: String, in text: Substring) -> String? { elements(name, in: text).first.map(decoded) }

    /// The root element is `Error`, or is not closed, or only the white space has come that keeps a connection alive. Other texts are not judged.
    static func isErrorOrCutOff(_ text: String) -> Bool {
        var rest = text.drop(while: \.isWhitespace)
        while rest.hasPrefix("<?") || rest.hasPrefix("<!") { rest = rest.drop { $0 != ">" }.dropFirst().drop(while: \.isWhitespace) }
        guard rest.hasPrefix("<") else { return rest.isEmpty && !text.isEmpty }
        let name = rest.dropFirst().prefix { !$0.isWhitespace && $0 != ">" && $0 != "/" }
        return name == "Error" || !(rest.prefix { $0 != ">" }.hasSuffix("/") || rest.contains("</\(name)>"))
    }

    static func decoded(_ text: Substring) -> String {
        var result = ""
        var rest = text
        while let mark = rest.firstIndex(of: "&"), let end = rest[mark...].firstIndex(of: ";") {
            result += rest[..<mark]
            let name = rest[rest.index(after: mark)..<end]
            result += character(name).map(String.init) ?? String(rest[mark...end])
            rest = rest[rest.index(after: end)...]
        }
        return result + rest
    }

    private static func character(_ name: Substring) -> Character? {
        switch name {
        case "amp": return "&"
        case "lt": return "<"
        case "gt": return ">"
        case "quot": return "\""
        case "apos": return "'"
        default:
            guard name.hasPrefix("#") else { return nil }
            let number = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
            return number.flatMap(UnicodeScalar.init).map(Character.init)
        }
    }
}
