import EtcdBase

/// Looks at each plain request before anybody serves it, and finds those that stand for gRPC calls.
///
/// Such a call is served by the `GRPCService` like any other: the body goes to it through the call's translation, and its messages go
/// back the same way. Everything is called on the loop's thread.
package protocol RequestGate: AnyObject {
    /// The request's head is complete. `isSecure`: it came over TLS.
    func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission
}

/// What becomes of a plain request: with neither answer nor translation the `HTTPService` gets it.
package struct Admission {
    /// What the response's head says beside its own fields.
    package var fields: ResponseFields?
    /// Sent as soon as the request is complete.
    package var answer: PlainAnswer?
    package var translation: (any CallTranslation)?
    /// Nil: `HTTPLimits.bodyBytesMax` holds.
    package var bodyLimit: BodyLimit?
    /// The name in the connection's certificate is the user of the translated call.
    package var isOfCertificateOwner = false
    /// The field Authorization is the login of a reverse proxy in front. It is no token, and status 401 is sent as 403: a browser would take it for
    /// the proxy's refusal, and forget that login.
    package var hasLoginOfProxy: Bool = false
    /// The gate cannot decide yet. This gets a function, which the gate calls in a later event and within seconds; then it is asked again.
    package var wait: ((_ askAgain: @escaping () -> Void) -> Void)?

    package init(
        fields: ResponseFields? = nil, answer: PlainAnswer? = nil, translation: (any CallTranslation)? = nil, bodyLimit: BodyLimit? = nil
    ) {
        self.fields = fields
        self.answer = answer
        self.translation = translation
        self.bodyLimit = bodyLimit
    }
}

/// How long the body of a plain request may be, and what a client gets that sends more.
package final class BodyLimit: Sendable {
    let bytesMax: Int
    let refusal: PlainAnswer

    package init(bytesMax: Int, refusal: PlainAnswer) {
        self.bytesMax = bytesMax
        self.refusal = refusal
    }
}

/// A response that is made at once.
package struct PlainAnswer: Sendable {
    package var status: Int
    package var headers: [(String, String)]
    package var body: Bytes

    package init(status: Int, headers: [(String, String)] = [], body: Bytes = Bytes()) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}

/// Header fields that many responses have in common.
package final class ResponseFields: Sendable {
    /// As part of a header block of HTTP/2.
    let block: Bytes
    /// As lines of HTTP/1.
    let lines: Bytes

    package init(_ pairs: [(String, String)]) {
        var block = ByteBuffer()
        for (name, value) in pairs { block.append(field: name, value) }
        self.block = Bytes(block.freeze())
        lines = Bytes(pairs.map { "\($0): \($1)\r\n" }.joined())
    }
}
