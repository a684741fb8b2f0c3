import EtcdBase

/// A request to the v2 API, for any endpoint.
package struct KeysCall: Sendable {
    package enum Body: Sendable {
        case none
        case form([(name: String, value: String)])
        case json([UInt8])

        package var text: String? {
            switch self {
            case .none: nil
            case .form(let fields): KeysCall.encoded(fields)
            case .json(let bytes): String(decoding: bytes, as: UTF8.self)
            }
        }

        var contentType: String? {
            switch self {
            case .none: nil
            case .form: "application/x-www-form-urlencoded"
            case .json: "application/json"
            }
        }
    }

    package var method: String
    /// After the endpoint's own path.
    package var path: String
    package var query: [(name: String, value: String)]
    package var body: Body
    /// It must not be sent twice: another endpoint is not tried.
    package var isOnce = false
    /// The answer may take any time.
    package var waits = false
    /// An answer of the server's failure is an answer too.
    package var takesAnyStatus = false

    package init(_ method: String, _ path: String, query: [(name: String, value: String)] = [], body: Body = .none) {
        self.method = method
        self.path = path
        self.query = query
        self.body = body
    }

    /// Path and query at an endpoint.
    package func target(at endpoint: WebAddress) -> String {
        let query = [endpoint.query, KeysCall.encoded(self.query)].filter { !$0.isEmpty }.joined(separator: "&")
        let path = endpoint.path + KeysCall.clean(path)
        return (path.isEmpty ? "/" : path) + (query.isEmpty ? "" : "?" + query)
    }

    /// Sorted by name, as Go's client does it.
    static func encoded(_ fields: [(name: String, value: String)]) -> String {
        fields.ordered { $0.name < $1.name }.map { "\(WebAddress.encoded(form: $0.name))=\(WebAddress.encoded(form: $0.value))" }.joined(
            separator: "&")
    }

    /// Without empty parts, `.` and `..`; a slash at the end stays.
    package static func clean(_ path: String) -> String {
        var parts: [Substring] = []
        for part in path.split(separator: "/") {
            switch part {
            case ".": break
            case "..": _ = parts.popLast()
            default: parts.append(part)
            }
        }
        let clean = parts.map { "/" + WebAddress.encoded(path: $0.split(separator: "%", omittingEmptySubsequences: false).joined(separator: "%25")) }
            .joined()
        return path.hasSuffix("/") && !parts.isEmpty ? clean + "/" : clean
    }
}

/// Requests about keys. `path` is that of the key, below the prefix of the API.
extension KeysCall {
    package struct SetOptions: Sendable {
        package var previousValue = ""
        /// 0: any.
        package var previousIndex: UInt64 = 0
        /// Nil: it does not matter whether the key exists.
        package var mustExist: Bool?
        /// Seconds; 0: for ever.
        package var ttl: Int64 = 0
        package var isDirectory = false

        package init() {}
    }

    package static func get(_ path: String, recursive: Bool = false, sorted: Bool = false, quorum: Bool = false) -> KeysCall {
        KeysCall("GET", path, query: [("recursive", "\(recursive)"), ("sorted", "\(sorted)"), ("quorum", "\(quorum)")])
    }

    package static func set(_ path: String, _ value: String, _ options: SetOptions = SetOptions()) -> KeysCall {
        var query: [(name: String, value: String)] = []
        var form: [(name: String, value: String)] = []
        if options.isDirectory {
            query.append(("dir", "true"))
        } else {
            if !options.previousValue.isEmpty { query.append(("prevValue", options.previousValue)) }
            form.append(("value", value))
        }
        if options.previousIndex != 0 { query.append(("prevIndex", "\(options.previousIndex)")) }
        if let mustExist = options.mustExist { query.append(("prevExist", "\(mustExist)")) }
        if options.ttl > 0 { form.append(("ttl", "\(options.ttl)")) }
        var request = KeysCall("PUT", path, query: query, body: .form(form))
        request.isOnce = options.mustExist == false
        return request
    }

    package static func createInOrder(_ path: String, _ value: String, ttl: Int64 = 0) -> KeysCall {
        var request = KeysCall("POST", path, body: .form([("value", value)] + (ttl > 0 ? [("ttl", "\(ttl)")] : [])))
        request.isOnce = true
        return request
    }

    package static func delete(
        _ path: String, previousValue: String = "", previousIndex: UInt64 = 0, directory: Bool = false, recursive: Bool = false
    ) -> KeysCall {
        var query: [(name: String, value: String)] = []
        if !previousValue.isEmpty { query.append(("prevValue", previousValue)) }
        if previousIndex != 0 { query.append(("prevIndex", "\(previousIndex)")) }
        if directory { query.append(("dir", "true")) }
        if recursive { query.append(("recursive", "true")) }
        var request = KeysCall("DELETE", path, query: query)
        request.isOnce = true
        return request
    }

    /// Waits for the first change after `index`, a number that a server may have given; nil: for the next one.
    package static func wait(_ path: String, after index: UInt64?, recursive: Bool) -> KeysCall {
        let first = index.map { $0 == .max ? $0 : $0 + 1 } ?? 0
        var request = KeysCall("GET", path, query: [("wait", "true"), ("waitIndex", "\(first)"), ("recursive", "\(recursive)")])
        request.waits = true
        return request
    }
}
