import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MVCC
import MemberPages
import Service
import StateMachine
import TestSupport
import Testing

@testable import Member
@testable import Replica

/// A client loop whose replica is the test.
@Suite struct ClientLoopTests {
    private let loop: EventLoop
    private let client: ClientLoop
    private let replica = ReplicaInbox()
    private let listener: Listener

    private static func routes(_ replica: any ReplicaAccess) -> [HTTPRoute] {
        [
            HTTPRoute("/keys/*", methods: ["POST"]) { request, reply in
                replica.ask(ReplicaQuestion(.range, request.body), for: reply) { answer in
                    switch answer {
                    case .message(let bytes): reply.send(200, "text/plain", bytes)
                    case .failure(let code, let text): reply.sendText(500 + code, text)
                    }
                }
            }
        ]
    }

    init() throws {
        loop = try EventLoop()
        var limits = HTTPLimits()
        limits.writeStallTimeout = .milliseconds(200)
        let own = MemberRoutes(metrics: MemberMetrics(), shared: SharedStatus())
        let client = ClientLoop(
            index: 0, audience: .clients, loop: loop, limits: limits, group: ServerGroup(), replica: replica, shared: own.shared,
            metrics: own.metrics, logger: .silent, routes: { own.routes(for: .clients, $0) + Self.routes($0) }, onDrained: {})
        self.client = client
        listener = try Listener(.loopback(port: 0))
        try client.server.serve(listener)
    }

    private func run(_ sockets: RawSocket..., until condition: () -> Bool) -> Bool {
        let limit = Clock.now + .seconds(60)
        while !condition() {
            guard Clock.now < limit else { return false }
            loop.turn(until: Clock.now + .milliseconds(1))
            for socket in sockets { socket.pump() }
        }
        return true
    }

    private func post(_ path: String, _ body: String) -> String {
        "POST \(path) HTTP/1.1\r\nHost: x\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    /// What the replica has received, once there are `count` requests.
    private func requests(_ count: Int, _ socket: RawSocket) throws -> [(batch: RequestBatch, request: Request)] {
        var found: [(RequestBatch, Request)] = []
        var inputs: [ReplicaInput] = []
        let isComplete = run(socket) {
            replica.inbox.drain(into: &inputs)
            for case .requests(let batch) in inputs.map(\.kind) { found += batch.requests.map { (batch, $0) } }
            inputs.removeAll()
            return found.count >= count
        }
        try #require(isComplete && found.count == count)
        return found
    }

    private func signals(_ socket: RawSocket) -> [FlowSignal] {
        var inputs: [ReplicaInput] = []
        _ = run(socket) { !replica.inbox.isEmpty }
        replica.inbox.drain(into: &inputs)
        return inputs.flatMap { input -> [FlowSignal] in if case .requests(let batch) = input.kind { batch.signals } else { [] } }
    }

    private func answer(_ body: (ResponseBuilder) -> Void) {
        let responses = ResponseBuilder()
        body(responses)
        for batch in responses.take() { client.answers.post(batch) }
    }

    @Test func `a plain request that waits for the replica is answered by its continuation, and carries its client's address`() throws {
        let socket = try RawSocket(to: listener.address)
        socket.send(post("/keys/a", "which"))
        let (batch, request) = try requests(1, socket)[0]
        #expect(request.method == .range && batch.block.span.subscripted(request.range).array == Array("which".utf8))
        let address = String(decoding: batch.block.span.subscripted(batch.caller(of: request).address).array, as: UTF8.self)
        #expect(address.hasPrefix("127.0.0.1:") && address != listener.address.description)
        answer { builder in
            builder.bytes.append("found")
            builder.finishMessage(request.ticket, from: 0)
        }
        #expect(run(socket) { socket.text.hasSuffix("found") })
        #expect(client.pageQuestions.isEmpty)

        socket.send(post("/keys/a", "again"))
        let second = try requests(1, socket)[0].request
        answer { $0.fail(second.ticket, .timeout) }
        #expect(run(socket) { socket.text.contains("HTTP/1.1 5") && socket.text.hasSuffix("request timed out") })
    }

    private final class Caller: GRPCClientConnectionDelegate, GRPCClientCallHandler {
        private let path: String
        private let isPaused: Bool
        private(set) var call: GRPCClientCall?
        private(set) var status: GRPCStatus?

        private(set) var receivedBytes = 0

        init(_ path: String, isPaused: Bool = false) {
            self.path = path
            self.isPaused = isPaused
        }

        func ready(_ connection: GRPCClientConnection) {
            let call = GRPCClientCall(path, self)
            call.isPaused = isPaused
            self.call = call
            _ = connection.start(call)
            _ = call.send(Bytes())
            call.closeSend()
        }
        func draining(_ connection: GRPCClientConnection) {}
        func closed(_ connection: GRPCClientConnection, _ reason: String) {}
        func received(_ message: Bytes, on call: GRPCClientCall) { receivedBytes += message.count }
        func ended(_ status: GRPCStatus, on call: GRPCClientCall) { self.status = status }
    }

    private func connect(_ caller: Caller, userName: String = "") throws -> GRPCClientConnection {
        let (near, far) = try Socket.pair()
        client.server.adopt(far, layer: PlainLayer(far, userName: userName))
        let stream = ByteStream(near, loop: loop)
        let connection = GRPCClientConnection(stream, on: loop, address: "", authority: "x", isSecure: false, limits: GRPCClientLimits())
        connection.delegate = caller
        try connection.start()
        return connection
    }

    /// Its file takes as much of the disk as the database.
    @Test func `a snapshot ends when its client has stopped reading`() throws {
        let caller = Caller("/etcdserverpb.Maintenance/Snapshot", isPaused: true)
        let connection = try connect(caller)
        let socket = try RawSocket(to: listener.address)
        let request = try requests(1, socket)[0].request
        let directory = try TemporaryDirectory()
        let pipe = SnapshotPipe(directory.path + "/snapshot")
        for _ in 0..<16 { try pipe.write(Bytes([UInt8](repeating: 0, count: 1 << 20)).span) }
        let content = SnapshotTransfer.Content(pipe, isForClients: true)
        answer { $0.send(SnapshotFile(content: content, bytes: 16 << 20, version: "3.6.0"), to: request.ticket) }
        #expect(run { if case .snapshot(_?)? = client.calls.streams.values.first { true } else { false } })
        #expect(run { client.calls.streams.isEmpty })
        caller.call?.isPaused = false
        #expect(run { caller.status != nil })
        #expect(caller.status?.code == GRPCCode.resourceExhausted)
        connection.close()
    }

    @Test(arguments: [true, false])
    func `a client gets of a snapshot what is written, and in the end the rest or the reason why there is none`(isCompleted: Bool) throws {
        let caller = Caller("/etcdserverpb.Maintenance/Snapshot")
        let connection = try connect(caller)
        let socket = try RawSocket(to: listener.address)
        let request = try requests(1, socket)[0].request
        let directory = try TemporaryDirectory()
        let pipe = SnapshotPipe(directory.path + "/snapshot")
        func write(_ count: Int) throws { try pipe.write(Bytes([UInt8](repeating: 0, count: count)).span) }
        let content = SnapshotTransfer.Content(pipe, isForClients: true)
        answer { $0.send(SnapshotFile(content: content, bytes: 1 << 20, version: "3.6.0"), to: request.ticket) }
        try write(100_000)
        // Whole messages of 32 KiB.
        #expect(run { caller.receivedBytes > 98_304 })
        #expect(caller.receivedBytes < 100_000 && caller.status == nil)
        try write(500_000)
        #expect(run { caller.receivedBytes > 589_824 })
        if isCompleted { try write((1 << 20) - 600_000) } else { pipe.fail("the disk has no room") }
        #expect(run { caller.status != nil })
        #expect(caller.status?.code == (isCompleted ? GRPCCode.ok : GRPCCode.unknown))
        #expect(caller.status?.message == (isCompleted ? "" : "the disk has no room"))
        #expect((caller.receivedBytes > 1 << 20) == isCompleted)
        #expect(client.calls.streams.isEmpty)
        connection.close()
    }

    /// CVE-2018-16886: the gateway's requests were taken for those of the user in a certificate.
    @Test func `the name in a certificate counts for gRPC calls, and never for plain requests`() throws {
        let caller = Caller("/etcdserverpb.KV/Range")
        let connection = try connect(caller, userName: "alice")
        let (plainNear, plainFar) = try Socket.pair()
        client.server.adopt(plainFar, layer: PlainLayer(plainFar, userName: "alice"))
        let socket = RawSocket(plainNear)
        let (callBatch, call) = try requests(1, socket)[0]
        #expect(String(decoding: callBatch.block.span.subscripted(callBatch.caller(of: call).certificateName).array, as: UTF8.self) == "alice")
        socket.send(post("/keys/a", "which"))
        let (plainBatch, plain) = try requests(1, socket)[0]
        #expect(plainBatch.caller(of: plain).certificateName.isEmpty)
        let (jsonNear, jsonFar) = try Socket.pair()
        client.server.adopt(jsonFar, layer: PlainLayer(jsonFar, userName: "alice"))
        let json = RawSocket(jsonNear)
        json.send(post("/v3/kv/range", #"{"key":"YQ=="}"#))
        let (jsonBatch, translated) = try requests(1, json)[0]
        #expect(translated.method == .range && jsonBatch.caller(of: translated).certificateName.isEmpty)
        connection.close()
    }

    @Test func `what a stream's watches say in one turn is reported as taken once, with all its bytes`() throws {
        let socket = try RawSocket(to: listener.address)
        socket.send(post("/v3/watch", #"{"create_request":{}}"#))
        let watch = try requests(1, socket)[0].request
        #expect(watch.method == .watch)
        let messages = ([1, 2, 300] as [Int64]).map { id in Etcdserverpb.WatchResponse.with { $0.watchID = id }.encoded() }
        answer { builder in
            for message in messages {
                builder.bytes.beginMessage(count: message.count)
                builder.bytes.append(message.slice(0, count: 2).span)
            }
            builder.finishStreamMessages(watch.ticket, from: 0, shared: messages[2].slice(2, count: 1))
        }
        let bytes = messages.reduce(0) { $0 + FramedMessages.prefixBytes + $1.count }
        #expect(signals(socket) == [FlowSignal(ticket: watch.ticket, .watchDrained(bytes: bytes))])
        #expect(run(socket) { socket.text.contains(#"{"result":{"watch_id":"300"}}"#) })
        #expect(socket.text.contains(#"{"result":{"watch_id":"1"}}"#) && socket.text.contains(#"{"result":{"watch_id":"2"}}"#))
    }

    @Test func `the reason in the health report is valid JSON whatever it says`() throws {
        let socket = try RawSocket(to: listener.address)
        socket.send("GET /health?serializable=true HTTP/1.1\r\nHost: x\r\n\r\n")
        let probe = try requests(1, socket)[0].request
        #expect(probe.method == .probeSerializable)
        answer { $0.fail(probe.ticket, .other("not \"ready\"\n")) }
        #expect(run(socket) { socket.text.hasSuffix("}\n") })
        #expect(socket.text.hasSuffix(#"{"health":"false","reason":"RANGE ERROR:not \"ready\"\n"}"# + "\n"))
    }

    @Test func `a path is answered by its own route, then by the longest beginning; another method is refused with those allowed`() throws {
        let table = PageService(["/a/*", "/a/b/*", "/a/b/c"].map { HTTPRoute($0) { _, _ in } })
        #expect(["/a/x", "/a/b/x", "/a/b/c", "/b"].map { table.route($0)?.path } == ["/a/*", "/a/b/*", "/a/b/c", nil])
        let socket = try RawSocket(to: listener.address)
        socket.send(post("/version", ""))
        #expect(run(socket) { socket.text.hasSuffix("Method Not Allowed\n") })
        #expect(socket.text.hasPrefix("HTTP/1.1 405 ") && socket.text.contains("\r\nAllow: GET\r\n"))
    }
}
