import EtcdBase
import EtcdHTTP

/// The way back to the client of one plain request. It does nothing once the client has left. Loop's thread.
package struct PageReply {
    package let stream: StreamHandle
    let server: HTTPServer

    package init(_ stream: StreamHandle, _ server: HTTPServer) {
        self.stream = stream
        self.server = server
    }

    package func send(_ answer: PlainAnswer) { server.respond(stream, status: answer.status, headers: answer.headers, body: answer.body) }

    package func send(_ status: Int, _ type: String, _ body: Bytes, _ headers: [(String, String)] = []) {
        server.respond(stream, status: status, headers: [("Content-Type", type)] + headers, body: body)
    }

    /// Plain text, with the headers of Go's `http.Error`.
    package func sendText(_ status: Int, _ text: String, _ headers: [(String, String)] = []) {
        send(status, "text/plain; charset=utf-8", Bytes(text), headers + [("X-Content-Type-Options", "nosniff")])
    }

    package static let notFoundText = "404 page not found\n"

    // MARK: An answer of unknown length

    package func begin(_ status: Int, _ headers: [(String, String)]) { server.begin(stream, status: status, headers: headers) }

    package func write(_ body: Bytes) { server.write(stream, body: body) }

    /// False while the client has much to read of what was written.
    package var hasRoom: Bool { server.queuedBytes(stream) <= server.limits.streamHighWater }

    package func end() { server.end(stream) }
}
