import EtcdBase
import EtcdHTTP
import EtcdWire

/// Answers of `/v2/members`, `/v2/auth` and `/v2/stats`.
enum MessageAnswer {
    /// `{"message":…}`, without a line end (errors.tsv, "v2-http").
    static func failure(_ status: Int, _ text: String) -> PlainAnswer {
        var json = JSONWriter(.go)
        json.open()
        json.field("message", always: text)
        json.close()
        return PlainAnswer(status: status, headers: headers, body: json.take())
    }

    /// One line of JSON.
    static func json(_ status: Int = 200, _ write: (inout JSONWriter) -> Void) -> PlainAnswer {
        var json = JSONWriter(.go)
        write(&json)
        json.endLine()
        return PlainAnswer(status: status, headers: headers, body: json.take())
    }

    /// etcd says here too that JSON follows.
    static let empty = PlainAnswer(status: 200, headers: headers)

    static let headers = [("Content-Type", "application/json")]

    static func methodNotAllowed(_ methods: [String]) -> PlainAnswer {
        PlainAnswer(
            status: 405,
            headers: [
                ("Allow", methods.joined(separator: ",")), ("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff"),
            ], body: Bytes("Method Not Allowed\n"))
    }
}
