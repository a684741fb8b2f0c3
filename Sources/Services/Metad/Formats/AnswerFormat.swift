import EtcdBase
import EtcdHTTP

/// An answer without the headers that differ from one request to the next.
struct EncodedAnswer {
    var status: Int
    var type: String
    var body: Bytes
}

/// Decides in which format a request is answered, and writes text and JSON as the original does.
enum AnswerFormat: Hashable {
    case text, json, indentedJSON, yaml

    private static let offers: [(type: String, format: AnswerFormat)] = [
        ("text/plain", .text), ("application/json", .json), ("application/yaml", .yaml), ("application/x-yaml", .yaml), ("text/yaml", .yaml),
        ("text/x-yaml", .yaml),
    ]

    /// The highest weight wins, then the most specific range, then the first offer (RFC 9110 §12.5.1).
    init(_ request: HTTPRequest) {
        var best = (rank: (weight: 0.0, exactness: 2), format: AnswerFormat.text)
        let ranges = Self.accept(of: request).split(separator: ",").map(Self.range)
        for offer in Self.offers {
            for (type, weight) in ranges {
                let exactness = type == "*/*" ? 0 : type.hasSuffix("/*") ? 1 : 2
                let matches = exactness == 0 || (exactness == 1 ? offer.type.hasPrefix(type.dropLast()) : offer.type == type)
                if matches, (weight, exactness) > best.rank { best = ((weight, exactness), offer.format) }
            }
        }
        let isIndented = best.format == .json && !["", "false"].contains(request.queryValues("pretty").first ?? "")
        self = isIndented ? .indentedJSON : best.format
    }

    /// All Accept fields as one.
    static func accept(of request: HTTPRequest) -> String {
        var text = ""
        for (name, value) in request.headers where name == "accept" { text = text.isEmpty ? value : text + "," + value }
        return text
    }

    private static func range(_ text: Substring) -> (type: String, weight: Double) {
        let parts = text.lowercased().filter { !$0.isWhitespace }.split(separator: ";")
        return (String(parts.first ?? ""), parts.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1)
    }

    private var type: String {
        switch self {
        case .text: "text/plain"
        case .json, .indentedJSON: "application/json"
        case .yaml: "application/yaml"
        }
    }

    // MARK: Answers

    /// Nil is "not found".
    func answer(_ make: () throws(MetadFailure) -> MetadataValue?) -> EncodedAnswer {
        do throws(MetadFailure) {
            guard let value = try make() else { throw .notFound }
            return EncodedAnswer(status: 200, type: type, body: encode(value))
        } catch { return answer(error) }
    }

    func answer(_ failure: MetadFailure) -> EncodedAnswer {
        guard self != .text else {
            return EncodedAnswer(status: failure.status, type: "text/plain; charset=utf-8", body: Bytes(failure.message + "\n"))
        }
        let value = Self.report(failure.status, ["message": failure.message, "type": "ERROR"])
        return EncodedAnswer(status: failure.status, type: type, body: (self == .yaml ? self : .json).encode(value, end: "\n"))
    }

    /// For a write.
    var success: EncodedAnswer { answer { self == .text ? .text(Array("OK".utf8)) : Self.report(200, ["type": "OK"]) } }

    private static func report(_ code: Int, _ texts: KeyValuePairs<String, String>) -> MetadataValue {
        .object([(Array("code".utf8), .literal(String(code)))] + texts.map { (Array($0.key.utf8), .text(Array($0.value.utf8))) })
    }

    // MARK: Encoding

    func encode(_ value: MetadataValue, end: String = "") -> Bytes {
        var out = ByteBuffer()
        switch self {
        case .text: Self.writeText(value, into: &out)
        case .json: Self.writeJSON(value, depth: nil, into: &out)
        case .indentedJSON: Self.writeJSON(value, depth: 0, into: &out)
        case .yaml: out.append(YAMLEmitter.text(of: value))
        }
        out.append(end)
        return Bytes(out.freeze())
    }

    /// Lines are in the order of their whole paths, in which `/a-b` comes before `/a/b`.
    private static func writeText(_ value: MetadataValue, into out: inout ByteBuffer) {
        guard value.members != nil else { return out.append(value.bytes) }
        var lines: [(path: [UInt8], value: [UInt8])] = []
        func collect(_ value: MetadataValue, _ path: [UInt8]) {
            guard let members = value.members else { return lines.append((path, value.bytes)) }
            for (name, inner) in members { collect(inner, path + [MetadataPath.slash] + name) }
        }
        collect(value, [])
        for (path, value) in lines.sorted(by: { $0.path.lexicographicallyPrecedes($1.path) }) {
            out.append(path)
            out.append("\t")
            out.append(value)
            out.append("\n")
        }
    }

    /// `depth` is nil for JSON without white space.
    private static func writeJSON(_ value: MetadataValue, depth: Int?, into out: inout ByteBuffer) {
        switch value {
        case .text(let bytes): out.append(jsonString: String(decoding: bytes, as: UTF8.self), .html)
        case .literal(let text): out.append(text)
        case .null: out.append("null")
        case .list(let items): writeJSON(items.map { ([], $0) }, isObject: false, depth: depth, into: &out)
        case .object(let members): writeJSON(members, isObject: true, depth: depth, into: &out)
        }
    }

    private static func writeJSON(_ members: [MetadataValue.Member], isObject: Bool, depth: Int?, into out: inout ByteBuffer) {
        out.append(isObject ? "{" : "[")
        for (position, member) in members.enumerated() {
            if position > 0 { out.append(",") }
            if let depth { out.append("\n" + String(repeating: "  ", count: depth + 1)) }
            if isObject {
                writeJSON(.text(member.name), depth: nil, into: &out)
                out.append(depth == nil ? ":" : ": ")
            }
            writeJSON(member.value, depth: depth.map { $0 + 1 }, into: &out)
        }
        if let depth, !members.isEmpty { out.append("\n" + String(repeating: "  ", count: depth)) }
        out.append(isObject ? "}" : "]")
    }
}
