import EtcdBase
import EtcdHTTP
import StoreV2

/// The parameters of a request: those of its form, then those of its query (v2.md §1). The first of a name counts.
package struct Parameters {
    private var values: [(name: [UInt8], value: [UInt8])] = []
    /// Many times as many as there are names. Each costs far more memory than its bytes.
    private static let countMax = 1000

    package init(_ request: HTTPRequest) throws(V2Error) {
        if request.method == "PUT" || request.method == "POST", !request.body.isEmpty {
            // etcd ignores other bodies, and stores an empty value.
            let type = (request.header("content-type") ?? "").prefix { $0 != ";" }.filter { $0 != " " }.lowercased()
            guard type == "application/x-www-form-urlencoded" else {
                throw V2Error(.invalidForm, "the body is of the type \"\(type)\", send it as application/x-www-form-urlencoded")
            }
            try read(request.body)
        }
        try read(Bytes(Array(request.query.utf8)))
    }

    private mutating func read(_ text: Bytes) throws(V2Error) {
        var (pairs, rest): ([Bytes], Bytes) = ([], text)
        while !rest.isEmpty {
            guard pairs.count < Self.countMax else { throw V2Error(.invalidForm, "more than \(Self.countMax) parameters") }
            let end: Int = rest.span.position(of: UInt8(ascii: "&")) ?? rest.count
            if end > 0 { pairs.append(rest.slice(0, count: end)) }
            rest = end < rest.count ? rest.slice(end + 1, count: rest.count - end - 1) : Bytes()
        }
        for bytes in pairs {
            guard bytes.span.position(of: UInt8(ascii: ";")) == nil else { throw V2Error(.invalidForm, "invalid semicolon separator in query") }
            let pair: [UInt8] = bytes.array
            let equals = pair.firstIndex(of: UInt8(ascii: "=")) ?? pair.endIndex
            do throws(PercentEncoding.Fault) {
                let name = try PercentEncoding.decoded(strictly: pair[..<equals], plusIsBlank: true)
                values.append((name, try PercentEncoding.decoded(strictly: pair[min(equals + 1, pair.endIndex)...], plusIsBlank: true)))
            } catch {
                throw V2Error(.invalidForm, "invalid URL escape \"\(error.escape)\"")
            }
        }
    }

    /// Nil: the request has no such parameter.
    package func text(_ name: StaticString) -> String? {
        let name = Array(name.description.utf8)
        return values.first { $0.name == name }.map { String(decoding: $0.value, as: UTF8.self) }
    }

    /// 0 without such a parameter.
    func index(_ name: StaticString) throws(V2Error) -> UInt64 {
        guard let text = text(name) else { return 0 }
        guard let number = Self.number(text) else { throw V2Error(.indexNotANumber, "invalid value for \"\(name)\"") }
        return number
    }

    /// Digits alone: Swift would accept a plus sign too.
    static func number(_ text: String) -> UInt64? {
        text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) } ? UInt64(text) : nil
    }

    /// Nil without such a parameter. `shown`: how the error names it.
    func bool(_ name: StaticString, shown: String? = nil) throws(V2Error) -> Bool? {
        switch text(name) {
        case nil: return nil
        case "1", "t", "T", "true", "True", "TRUE": return true
        case "0", "f", "F", "false", "False", "FALSE": return false
        default: throw V2Error(.invalidField, "invalid value for \(shown ?? "\"\(name)\"")")
        }
    }
}
