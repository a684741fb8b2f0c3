import EtcdBase
import EtcdHTTP
import TextFormats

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
    func answer(_ make: () throws(MetadFailure) -> ValueTree?) -> EncodedAnswer {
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
    var success: EncodedAnswer { answer { self == .text ? .text("OK") : Self.report(200, ["type": "OK"]) } }

    private static func report(_ code: Int, _ texts: KeyValuePairs<String, String>) -> ValueTree {
        .object([.init("code", .literal(String(code)))] + texts.map { .init($0.key, .text($0.value)) })
    }

    // MARK: Encoding

    func encode(_ value: ValueTree, end: String = "") -> Bytes {
        var out = ByteBuffer()
        switch self {
        case .text: Self.writeText(value, into: &out)
        case .json, .indentedJSON: value.write(json: &out, isLikeGo: true, depth: self == .json ? nil : 0)
        // The items of a list are records, whose fields have an order of their own.
        case .yaml: out.append(YAMLWriter.text(of: value.sorted(insideLists: false), isOnlyForGo: false))
        }
        out.append(end)
        return Bytes(out.freeze())
    }

    /// Lines are in the order of their whole paths, in which `/a-b` comes before `/a/b`.
    private static func writeText(_ value: ValueTree, into out: inout ByteBuffer) {
        guard value.children != nil else { return out.append(value.stored) }
        var lines: [(path: [UInt8], value: [UInt8])] = []
        func collect(_ value: ValueTree, _ path: [UInt8]) {
            guard let members = value.children else { return lines.append((path, value.stored)) }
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
}
