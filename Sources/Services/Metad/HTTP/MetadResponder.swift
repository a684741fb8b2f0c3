import EtcdBase
import EtcdHTTP
import EtcdSystem
import Service

/// Sends the answers of one listener with metad's headers, and counts them. Loop's thread.
final class MetadResponder {
    /// Set once: the server needs its service first.
    unowned var server: HTTPServer!
    private let store: MetadataStore
    private let counters: MetadMetrics.Answers
    private let numbers: Counter
    /// The encoded headers of the last answer, which most answers share.
    private var last: (version: Int64, age: Int64, type: String, fields: ResponseFields)?

    /// `numbers` counts the requests of all listeners.
    init(_ store: MetadataStore, _ counters: MetadMetrics.Answers, numbers: Counter) {
        self.store = store
        self.counters = counters
        self.numbers = numbers
    }

    func send(_ answer: EncodedAnswer, to stream: StreamHandle) {
        numbers.add()
        counters.count(answer.status)
        let headers = [("X-Metad-RequestID", "REQ-" + String(numbers.value))]
        server.respond(stream, status: answer.status, headers: headers, shared: fields(type: answer.type), body: answer.body)
    }

    private func fields(type: String) -> ResponseFields {
        let age = store.isLoaded ? store.age(at: server.loop.now).milliseconds / 1000 : 0
        if let last, last.version == store.version, last.age == age, last.type == type { return last.fields }
        let fields = ResponseFields([
            ("Content-Type", type), ("X-Metad-Version", String(store.version)), store.isLoaded ? ("X-Metad-Age", String(age)) : ("Retry-After", "1"),
        ])
        last = (store.version, age, type, fields)
        return fields
    }

    /// For a method or a path that the API does not have.
    func sendUnknown(to stream: StreamHandle) {
        send(EncodedAnswer(status: 404, type: "text/plain; charset=utf-8", body: Bytes(PageReply.notFoundText)), to: stream)
    }

    /// The decoded path. Nil: it has `//`, `.` or `..`, and the client was sent to the clean one.
    func path(of request: HTTPRequest, _ stream: StreamHandle) -> MetadataPath? {
        let written = PercentEncoding.decoded(request.target.utf8.prefix { $0 != UInt8(ascii: "?") })
        let path = MetadataPath(written)
        let clean = path.bytes + (path.names.isEmpty || written.last == MetadataPath.slash ? [MetadataPath.slash] : [])
        guard clean != written else { return path }
        let location = WebAddress.encoded(strictly: String(decoding: clean, as: UTF8.self), keepingSlashes: true)
        let query = request.query.isEmpty ? "" : "?" + WebAddress.encoded(path: request.query)
        counters.count(301)
        server.respond(stream, status: 301, headers: [("Location", location + query)], body: Bytes())
        return nil
    }
}
