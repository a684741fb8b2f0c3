import EtcdBase
import EtcdHTTP
import EtcdWire

/// How a failed call looks in HTTP: the form and statuses of etcd 3.6 (errors.tsv, "gateway").
package enum Failure {
    package static func answer(_ code: Int, _ message: String) -> PlainAnswer {
        var json = JSONWriter()
        write(code, message, &json)
        return answer(code, message, json.take())
    }

    /// For a call that has reached its service. Clients of 3.5 find the message in `error`.
    static func answer(_ status: GRPCStatus) -> PlainAnswer {
        var json: JSONWriter = JSONWriter()
        write(status.code, status.message, &json) { $0.field("error", always: status.message) }
        return answer(status.code, status.message, json.take())
    }

    /// `{"error":…}`: the last line of a stream, or the only one. It has the fields of 3.5 too.
    static func line(_ code: Int, _ message: String) -> Bytes {
        var json = JSONWriter()
        json.open()
        json.name("error")
        write(code, message, &json) { json in
            json.field("grpc_code", always: UInt32(truncatingIfNeeded: code))
            json.field("http_code", always: UInt32(status(code)))
            json.field("http_status", always: reasonPhrase(status(code)))
        }
        json.close()
        json.endLine()
        return json.take()
    }

    static func answer(_ code: Int, _ message: String, _ body: Bytes) -> PlainAnswer {
        var headers = [("Content-Type", "application/json")]
        if code == GRPCCode.unauthenticated { headers.append(("WWW-Authenticate", message.filter { $0 >= " " && $0 <= "~" })) }
        return PlainAnswer(status: status(code), headers: headers, body: body)
    }

    private static func write(_ code: Int, _ message: String, _ json: inout JSONWriter, more: (inout JSONWriter) -> Void = { _ in }) {
        json.open()
        json.field("code", always: UInt32(truncatingIfNeeded: code))
        json.field("message", always: message)
        more(&json)
        json.close()
    }

    static func status(_ code: Int) -> Int {
        switch code {
        case GRPCCode.ok: 200
        case GRPCCode.invalidArgument, GRPCCode.failedPrecondition, GRPCCode.outOfRange: 400
        case GRPCCode.unauthenticated: 401
        case GRPCCode.permissionDenied: 403
        case GRPCCode.notFound: 404
        case GRPCCode.alreadyExists, GRPCCode.aborted: 409
        case GRPCCode.resourceExhausted: 429
        case GRPCCode.cancelled: 499
        case GRPCCode.unimplemented: 501
        case GRPCCode.unavailable: 503
        case GRPCCode.deadlineExceeded: 504
        default: 500
        }
    }
}
