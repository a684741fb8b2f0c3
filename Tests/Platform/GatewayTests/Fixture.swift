import EtcdBase
import EtcdHTTP
import EtcdSystem
import Gateway
import TestSupport

/// A server with the gateway in front of a service that the test plays, and a client on a socket pair.
final class Fixture {
    let loop: EventLoop
    let server: HTTPServer
    let service = Service()
    let client: RawSocket

    init(_ settings: GatewaySettings = GatewaySettings(), isSecure: Bool = false, _ change: (inout HTTPLimits) -> Void = { _ in }) throws {
        loop = try EventLoop()
        var limits = HTTPLimits()
        change(&limits)
        server = HTTPServer(loop: loop, limits: limits, grpc: service, http: service, gate: Gateway(settings))
        service.server = server
        let (near, far) = try Socket.pair()
        client = RawSocket(near)
        server.adopt(far, layer: isSecure ? PlainLayer(far) : nil)
    }

    /// Turns the loop until `condition` holds; false after a minute.
    func run(until condition: () -> Bool) -> Bool {
        let limit = Clock.now + .seconds(60)
        client.pump()
        while !condition() {
            guard Clock.now < limit else { return false }
            loop.turn(until: Clock.now + .milliseconds(1))
            client.pump()
        }
        return true
    }

    func post(_ path: String, _ body: String, _ fields: String = "") {
        client.send("POST \(path) HTTP/1.1\r\nHost: member:2379\r\n\(fields)Content-Length: \(body.utf8.count)\r\n\r\n\(body)")
    }

    /// The chunks of the one response that has come; the last one is empty.
    var chunks: [String] {
        var found: [String] = []
        guard let end = client.text.ranges(of: "\r\n\r\n").first else { return found }
        var rest = Array(client.text[end.upperBound...].utf8)[...]
        while let line = rest.firstIndex(of: UInt8(ascii: "\r")) {
            guard let size = Int(String(decoding: rest[..<line], as: UTF8.self), radix: 16), rest.endIndex >= line + 4 + size else { break }
            found.append(String(decoding: rest[(line + 2)..<(line + 2 + size)], as: UTF8.self))
            rest = rest[(line + 4 + size)...]
        }
        return found
    }

    /// The status and body of the one response that has come, which has a length.
    func response() -> (status: Int, body: String) {
        var body = ""
        let isComplete = run {
            let text = client.text
            guard let end = text.ranges(of: "\r\n\r\n").first, let length = text.after("Content-Length: ") else { return false }
            body = String(text[end.upperBound...])
            return body.utf8.count == Int(length)
        }
        guard isComplete, let status = client.text.after("HTTP/1.1 ") else { return (0, client.text) }
        return (Int(status.prefix(3)) ?? 0, body)
    }
}

extension String {
    /// What follows `mark` up to the end of the line.
    func after(_ mark: String) -> String? {
        guard let range = ranges(of: mark).first else { return nil }
        return String(self[range.upperBound...].prefix { !$0.isNewline })
    }
}

/// Keeps what it is given. The test answers.
final class Service: GRPCService, HTTPService {
    struct Call {
        var stream: StreamHandle
        var path: String
        var token: String?
        var hasLeader = false
        var isTranslated = false
        var messages: [[UInt8]] = []
        var isHalfClosed = false
        var isClosed = false
    }

    unowned var server: HTTPServer!
    var calls: [Call] = []
    var writable = 0
    var plain: [HTTPRequest] = []
    var plainStreams: [StreamHandle] = []
    private var paths: [String] = []

    private func note(_ stream: StreamHandle, _ change: (inout Call) -> Void) {
        if let index = calls.lastIndex(where: { $0.stream == stream }) { change(&calls[index]) }
    }

    func route(_ path: RawSpan) -> GRPCRoute {
        let path = String(decoding: path.array, as: UTF8.self)
        if path.hasPrefix("/v3lockpb.") { return .unimplemented }
        paths.append(path)
        let number = UInt8(paths.count - 1)
        return ["Watch/Watch", "LeaseKeepAlive", "Snapshot"].contains { path.hasSuffix($0) } ? .streaming(number) : .unary(number)
    }

    func hasService(_ name: RawSpan) -> Bool { false }

    private func open(_ stream: StreamHandle, _ method: UInt8, _ metadata: borrowing CallMetadata) {
        calls.append(
            Call(
                stream: stream, path: paths[Int(method)], token: metadata.token, hasLeader: metadata.hasLeader,
                isTranslated: server.isTranslated(stream))
        )
    }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        open(stream, method, metadata)
        streamMessage(stream, message: message)
    }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) { open(stream, method, metadata) }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) {
        let bytes = message.array
        note(stream) { $0.messages.append(bytes) }
    }

    func streamHalfClosed(_ stream: StreamHandle) { note(stream) { $0.isHalfClosed = true } }
    func streamClosed(_ stream: StreamHandle) { note(stream) { $0.isClosed = true } }
    func streamWritable(_ stream: StreamHandle) { writable += 1 }
    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        plain.append(request)
        plainStreams.append(stream)
    }

    func requestClosed(_ stream: StreamHandle) {}
    func responseWritable(_ stream: StreamHandle) {}
}
