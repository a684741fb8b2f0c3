import EtcdBase
import EtcdWire

/// Why a request to the v2 API failed. The texts are those of etcd's client.
package enum KeysError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The server's own error (v2.md §10).
    case refused(code: Int64, message: String, cause: String, index: UInt64)
    /// No endpoint has given an answer. `areConnections`: none could be reached.
    case unavailable([String], areConnections: Bool)
    case deadlineExceeded
    /// What came is not an answer of the v2 API.
    case unreadable
    case other(String)

    package var description: String {
        switch self {
        case .refused(let code, let message, let cause, let index): "\(code): \(message) (\(cause)) [\(index)]"
        case .unavailable(let reasons, _):
            "client: etcd cluster is unavailable or misconfigured"
                + reasons.enumerated().map { "; error #\($0): \($1)\n" }.joined()
        case .deadlineExceeded: "context deadline exceeded"
        case .unreadable: "client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint"
        case .other(let text): text
        }
    }

    /// The code of the server's own error.
    package var code: Int64? { if case .refused(let code, _, _, _) = self { code } else { nil } }

    package static let keyNotFound: Int64 = 100
    package static let nodeExists: Int64 = 105
    package static let eventIndexCleared: Int64 = 401

    /// From the body of an answer that is no success.
    package init(body: Bytes) {
        do throws(JSONError) {
            var reader = try JSONReader(body.span)
            var (code, message, cause, index): (Int64?, String, String, UInt64) = (nil, "", "", 0)
            var seen: UInt64 = 0
            try reader.open()
            while let field = try reader.next("errorCode,message,cause,index", &seen) {
                switch field {
                case 0: code = try reader.int64()
                case 1: message = try reader.string() ?? ""
                case 2: cause = try reader.string() ?? ""
                default: index = try reader.uint64() ?? 0
                }
            }
            self = .refused(code: code ?? 0, message: message, cause: cause, index: index)
        } catch {
            self = .unreadable
        }
    }
}
