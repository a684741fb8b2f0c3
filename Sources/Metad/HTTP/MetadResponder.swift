import EtcdBase
import EtcdHTTP
import EtcdPlatform
import Service

/// Sends the answers of one listener with metad's headers, and counts them. Loop's thread.
final class MetadResponder {
    /// Set once: the server needs its service first.
    unowned var server: HTTPServer!
    private let store: MetadataStore
    private let counters: MetadMetrics.Answers
    private let numbers: Counter
    private var version: (number: Int64, text: String) = (0, "0")

    /// `numbers` counts the requests of all listeners.
    init(_ store: MetadataStore, _ counters: MetadMetrics.Answers, numbers: Counter) {
        self.store = store
        self.counters = counters
        self.numbers = numbers
    }

    func send(_ answer: EncodedAnswer, to stream: StreamHandle) {
        numbers.add()
        counters.count(answer.status)
        if version.number != store.version { version = (store.version, String(store.version)) }
        let age = store.age(at: server.loop.now).milliseconds / 1000
        var headers = [
            ("Content-Type", answer.type), ("X-Metad-RequestID", "REQ-" + String(numbers.value)), ("X-Metad-Version", version.text),
            store.isLoaded ? ("X-Metad-Age", age == 0 ? "0" : String(age)) : ("Retry-After", "1"),
        ]
        if answer.status != 200 { headers.append(("X-Content-Type-Options", "nosniff")) }
        server.respond(stream, status: answer.status, headers: headers, body: answer.body)
    }

    /// For a method or a path that the API does not have.
    func sendUnknown(to stream: StreamHandle) {
        send(EncodedAnswer(status: 404, type: "text/plain; charset=utf-8", body: Bytes(PageReply.notFoundText)), to: stream)
    }

    /// The decoded path. Nil: it has `//`, `.` or `..`, and the client was sent to the clean one.
    func path(of request: HTTPRequest, _ stream: StreamHandle) -> MetadataPath? {
        let written = WebAddress.decoded(Substring(request.target.utf8.prefix { $0 != UInt8(ascii: "?") }))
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
