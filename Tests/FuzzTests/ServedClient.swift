import EtcdBase
import EtcdSystem
import TestSupport

@testable import EtcdHTTP

/// What the services of a server are told about one client, in order. Two runs can be compared.
final class ServedClient: GRPCService, HTTPService {
    private(set) var events: [[UInt8]] = []
    /// A call has a deadline. What is still served of it depends on the clock.
    private(set) var isTimed = false
    private weak var server: HTTPServer?
    /// By their order, since their places in the server depend on when others end.
    private var calls: [StreamHandle: UInt8] = [:]

    /// Sends the pieces one after the other, each in a turn of its own, and leaves.
    init(sending pieces: [[UInt8]]) throws(Finding) {
        let loop: EventLoop
        let ends: (Int32, Int32)
        do throws(SystemError) {
            loop = try EventLoop()
            ends = try Socket.pair()
        } catch { fatalError("\(error)") }
        var limits = HTTPLimits()
        // What is decompressed may not be longer either.
        limits.messageBytesMax = 64 << 10
        // No call waits for the answers of others. It could be given up meanwhile.
        limits.connectionServedBytesMax = 1 << 50
        let server = HTTPServer(loop: loop, limits: limits, calls: CallCounters(methods: 4), grpc: self, http: self)
        self.server = server
        server.adopt(ends.1)
        let client = RawSocket(ends.0)
        for piece in pieces {
            client.send(piece)
            loop.turn(until: Clock.now)
        }
        var quietTurns = 0
        while quietTurns < 3 {
            let before = (events.count, client.received.count)
            loop.turn(until: Clock.now)
            client.pump()
            quietTurns = before == (events.count, client.received.count) ? quietTurns + 1 : 0
        }
        client.close()
        // A process that another test starts meanwhile holds a copy of the client's socket until it executes its program. The limit is shorter than
        // those after which the server ends a silent connection by itself.
        let limit = Clock.now + .seconds(5)
        while server.connectionCount > 0, Clock.now < limit { loop.turn(until: limit) }
        let (connections, streams, queued, unfinished) = (server.connectionCount, server.streamCount, server.queuedBytes, server.unfinishedBytes)
        server.shutDown()
        try require(
            (connections, streams, queued, unfinished) == (0, 0, 0, 0),
            "a client that has left still counts: \(connections) connections, \(streams) streams, \(queued) bytes to it, \(unfinished) from it")
    }

    private func note(_ parts: [UInt8]...) { events.append(Array(parts.joined(separator: [0]))) }

    private func number(_ call: StreamHandle) -> UInt8 {
        if let number = calls[call] { return number }
        let number = UInt8(truncatingIfNeeded: calls.count)
        calls[call] = number
        return number
    }

    func route(_ path: RawSpan) -> GRPCRoute {
        switch String(decoding: path.array, as: UTF8.self) {
        case "/u": .unary(1)
        case "/s": .streaming(2)
        default: .unimplemented
        }
    }

    func hasService(_ name: RawSpan) -> Bool { false }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        if metadata.deadline != nil { isTimed = true }
        note([1], metadata.tokenBytes.array, message.array)
        server?.respond(stream, message: Bytes(copying: message))
    }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        if metadata.deadline != nil { isTimed = true }
        note([2, number(stream)], metadata.tokenBytes.array)
    }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) {
        note([3, number(stream)], message.array)
        server?.send(stream, message: Bytes())
    }

    func streamHalfClosed(_ stream: StreamHandle) {
        note([4, number(stream)])
        server?.finish(stream)
    }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        let head = [request.method, request.target] + request.headers.flatMap { [$0.name, $0.value] }
        note([5], Array(head.joined(separator: "\n").utf8), request.body.array)
        server?.respond(stream, status: 200, headers: [], body: Bytes("x"))
    }

    func streamClosed(_ stream: StreamHandle) {}
    func streamWritable(_ stream: StreamHandle) {}
    func requestClosed(_ stream: StreamHandle) {}
    func responseWritable(_ stream: StreamHandle) {}
}
