import EtcdBase
import EtcdHTTP
import EtcdSystem
import TestSupport
import Testing

/// The client's side of gRPC against a server whose frames are made by hand.
@Suite struct GRPCClientTests {
    private final class Recorder: GRPCClientCallHandler, GRPCClientConnectionDelegate {
        var metadata: GRPCMetadata?
        var messages: [[UInt8]] = []
        var timesWritable = 0
        var status: GRPCStatus?
        var isReady = false
        var isDraining = false
        var closedBecause: String?

        func began(_ metadata: GRPCMetadata, on call: GRPCClientCall) { self.metadata = metadata }
        func received(_ message: Bytes, on call: GRPCClientCall) { messages.append(message.array) }
        func writable(_ call: GRPCClientCall) { timesWritable += 1 }
        func ended(_ status: GRPCStatus, on call: GRPCClientCall) { self.status = status }

        func ready(_ connection: GRPCClientConnection) { isReady = true }
        func draining(_ connection: GRPCClientConnection) { isDraining = true }
        func closed(_ connection: GRPCClientConnection, _ reason: String) { closedBecause = reason }
    }

    private struct Setup {
        let loop: EventLoop
        let connection: GRPCClientConnection
        let server: TestClient
        let recorder = Recorder()

        /// `pieceBytes`: the client's end is under a layer that holds bytes back.
        init(pieceBytes: Int? = nil, _ change: (inout GRPCClientLimits) -> Void = { _ in }) throws {
            loop = try EventLoop()
            var limits = GRPCClientLimits()
            limits.dialTimeout = .seconds(60)
            change(&limits)
            let (client, peer) = try Socket.pair()
            let stream = ByteStream(client, layer: pieceBytes.map { HoldingLayer(client, pieceBytes: $0) }, loop: loop)
            connection = GRPCClientConnection(stream, on: loop, address: "memory", authority: "test", isSecure: false, limits: limits)
            server = TestClient(peer)
            connection.delegate = recorder
            try connection.start()
            if pieceBytes != nil { server.send("?") }
            // The client's own window counts from the acknowledgement on (RFC 9113 §6.5.3).
            server.send(TestClient.settings([]) + TestClient.frame(4, flags: 1, stream: 0, []))
            let events = self.recorder
            let isReady = run(until: { events.isReady })
            #expect(isReady)
        }

        func run(until condition: () -> Bool) -> Bool {
            let limit = Clock.now + .seconds(60)
            while !condition() {
                guard Clock.now < limit else { return false }
                server.pump()
                loop.turn(until: Clock.now + .milliseconds(1))
            }
            return true
        }

        /// Deals with everything that is ready now.
        func settle() {
            for _ in 0..<5 {
                server.pump()
                loop.turn(until: Clock.now)
            }
        }

        func start(_ metadata: GRPCMetadata = [:]) -> GRPCClientCall {
            let call = GRPCClientCall("/any.Service/Method", metadata: metadata, recorder)
            #expect(connection.start(call))
            return call
        }
    }

    private static let head = [(":status", "200"), ("content-type", "application/grpc")]

    @Test(arguments: [nil, 7]) func `metadata, messages and trailers pass unchanged in both directions`(pieceBytes: Int?) throws {
        let setup = try Setup(pieceBytes: pieceBytes)
        let call = setup.start(["Token": "secret", "x-trace-bin": "AAEC"])
        call.send(Bytes([1, 2, 3]))
        call.send(Bytes([]))
        call.closeSend()
        #expect(setup.run { setup.server.isEnded(1) })
        #expect(setup.server.messages(1) == [[1, 2, 3], []])
        let fields = setup.server.frames(1)[0].fields
        #expect(fields["token"] == "secret" && fields["x-trace-bin"] == "AAEC" && fields[":path"] == "/any.Service/Method")

        let trailers = [("grpc-status", "5"), ("grpc-message", "not%20here"), ("x-after", "b")]
        setup.server.send(
            TestClient.headers(1, Self.head + [("x-before", "a")]) + TestClient.data(1, TestClient.message([9])))
        #expect(setup.run { !setup.recorder.messages.isEmpty })
        #expect(setup.recorder.metadata == ["x-before": "a"] && setup.recorder.messages == [[9]] && setup.recorder.status == nil)
        setup.server.send(TestClient.headers(1, trailers, end: true))
        #expect(setup.run { setup.recorder.status != nil })
        #expect(setup.recorder.status == GRPCStatus(code: 5, message: "not here", trailers: ["x-after": "b"]))
        #expect(call.isOver)
    }

    @Test func `many calls that are given up at once are reset little by little`() throws {
        let setup = try Setup {
            $0.resetBurst = 10
            $0.resetsPerSecond = 100
        }
        let calls = (0..<40).map { _ in setup.start() }
        setup.settle()
        let begun = Clock.now
        for call in calls { call.cancel() }
        func reset() -> [Int] { (0..<40).map { $0 * 2 + 1 }.filter { !setup.server.resets($0).isEmpty } }
        setup.settle()
        #expect(reset().starts(with: (0..<10).map { $0 * 2 + 1 }))
        // The server ends one by itself.
        setup.server.send(TestClient.headers(79, Self.head + [("grpc-status", "0")], end: true) + TestClient.frame(3, stream: 79, TestClient.big(0)))
        #expect(setup.run { reset().count == 39 })
        #expect(Clock.now - begun >= .milliseconds(250))
        #expect(setup.server.resets(79).isEmpty && setup.recorder.closedBecause == nil)
        let later = setup.start()
        setup.server.send(TestClient.headers(81, Self.head + [("grpc-status", "0")], end: true))
        #expect(setup.run { later.isOver })
    }

    @Test func `a sender is asked to wait while the server takes nothing`() throws {
        let setup = try Setup()
        let call = setup.start()
        let message = Bytes([UInt8](repeating: 5, count: 50_000))
        // The server's window takes the first 65,535 bytes.
        #expect(call.send(message))
        #expect(call.send(message))
        #expect(!call.send(message))
        setup.settle()
        #expect(setup.recorder.timesWritable == 0 && setup.server.data(1).count == 65_535)
        setup.server.send(TestClient.frame(8, stream: 1, TestClient.big(1_000_000)) + TestClient.frame(8, stream: 0, TestClient.big(1_000_000)))
        #expect(setup.run { setup.recorder.timesWritable == 1 && setup.server.messages(1).count == 3 })
        #expect(call.send(message))
        setup.settle()
        #expect(setup.recorder.timesWritable == 1)
    }

    @Test func `a paused call holds back messages, the end and the server`() throws {
        let setup = try Setup { $0.streamWindowBytes = 100_000 }
        let call = setup.start()
        call.isPaused = true
        let message = [UInt8](repeating: 6, count: 16_000)
        var answer = TestClient.headers(1, Self.head)
        for _ in 0..<6 { answer += TestClient.data(1, TestClient.message(message)) }
        setup.server.send(answer)
        setup.settle()
        #expect(setup.recorder.metadata != nil && setup.recorder.messages.isEmpty)
        // Type 8 is WINDOW_UPDATE.
        #expect(!setup.server.frames(1).contains { $0.type == 8 })
        call.isPaused = false
        #expect(setup.recorder.messages.count == 6)
        #expect(setup.run { setup.server.frames(1).contains { $0.type == 8 } })

        call.isPaused = true
        setup.server.send(
            TestClient.data(1, TestClient.message(message)) + TestClient.headers(1, [("grpc-status", "0")], end: true))
        setup.settle()
        #expect(setup.recorder.messages.count == 6 && setup.recorder.status == nil)
        call.isPaused = false
        #expect(setup.recorder.messages.count == 7 && setup.recorder.status?.isOK == true)
    }

    @Test func `a cancelled call is reset and says nothing more`() throws {
        let setup = try Setup()
        let call = setup.start()
        call.send(Bytes([1]))
        #expect(setup.run { setup.server.messages(1).count == 1 })
        call.cancel()
        #expect(setup.run { setup.server.resets(1) == [8] })
        setup.server.send(TestClient.headers(1, Self.head) + TestClient.data(1, TestClient.message([1]), end: true))
        setup.settle()
        #expect(setup.recorder.messages.isEmpty && setup.recorder.status == nil && setup.recorder.closedBecause == nil)
    }

    @Test(arguments: [("bad name", "x"), ("", "x"), ("name", "line\nbreak"), ("name", "é")])
    func `metadata that cannot travel ends the call before it is sent`(name: String, value: String) throws {
        let setup = try Setup()
        var metadata = GRPCMetadata()
        metadata.append(name, value)
        _ = setup.start(metadata)
        #expect(setup.recorder.status?.code == GRPCCode.internal && setup.recorder.status?.mayHaveRun == false)
        setup.settle()
        #expect(setup.server.frames(1).isEmpty)
    }

    @Test func `a connection whose stream ids run out is replaced while its calls go on`() throws {
        let setup = try Setup { $0.callsPerConnectionMax = 2 }
        let first = setup.start()
        #expect(!setup.recorder.isDraining)
        _ = setup.start()
        #expect(setup.recorder.isDraining && !setup.connection.canOpenCalls)
        #expect(!setup.connection.start(GRPCClientCall("/a/b", setup.recorder)))
        setup.server.send(TestClient.headers(1, Self.head) + TestClient.data(1, TestClient.message([1])))
        #expect(setup.run { setup.recorder.messages == [[1]] })
        #expect(!first.isOver && setup.recorder.closedBecause == nil)
    }
}
