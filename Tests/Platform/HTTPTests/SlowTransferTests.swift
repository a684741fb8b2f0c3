import CEtcdSystem
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Testing

@testable import EtcdHTTP

/// The server's limits distinguish a slow transfer from a stalled one. The tests advance the time themselves.
struct SlowTransferTests {
    private static let frameBytes: Int = 16 << 10

    /// Begins a call whose message fills 20 frames after its prefix.
    private func beginUpload(_ stream: Int, _ client: TestClient) {
        let prefix: [UInt8] = [0] + TestClient.big(UInt32(20 * Self.frameBytes))
        client.send(TestClient.headers(stream, TestClient.head("/test.Echo/Unary")) + TestClient.data(stream, prefix))
    }

    /// Sends 20 pieces on stream 1, one for each sweep. This stands for five times the request timeout.
    private func upload(pieceBytes: Int, _ client: TestClient, _ fixture: Fixture) {
        for piece in 1...20 where !client.isEnded(1) {
            client.send(TestClient.data(1, [UInt8](repeating: 1, count: pieceBytes), end: piece == 20))
            fixture.settle(client)
            fixture.server.sweep()
            fixture.settle(client)
        }
    }

    @Test func `a slow upload outlasts the request timeout, and so does an upload that waits for its memory`() throws {
        let fixture = try Fixture {
            $0.receiveBufferBytesMax = 1 << 20
            $0.reservationPatience = .seconds(600)
        }
        let client: TestClient = try fixture.connect()
        client.startHTTP2()
        beginUpload(1, client)
        beginUpload(3, client)
        upload(pieceBytes: Self.frameBytes, client, fixture)
        #expect(fixture.delegate.unaries.map(\.count) == [20 * Self.frameBytes])
        #expect(!client.isEnded(3))
    }

    @Test func `an upload that trickles fails after the request timeout`() throws {
        let fixture = try Fixture()
        let client: TestClient = try fixture.connect()
        client.startHTTP2()
        beginUpload(1, client)
        upload(pieceBytes: 1000, client, fixture)
        #expect(client.status(1) == ("4", "the request did not arrive completely within 2m0s"))
    }

    @Test func `a client hears from the server in the middle of a slow frame`() throws {
        let fixture = try Fixture { $0.uploadConfirmationInterval = .zero }
        let client: TestClient = try fixture.connect()
        client.startHTTP2()
        beginUpload(1, client)
        fixture.settle(client)
        let before: Int = client.frames.count
        client.send(TestClient.frame(0, stream: 1, [1, 2, 3], length: Self.frameBytes))
        fixture.settle(client)
        #expect(client.frames.dropFirst(before).map(\.type) == [8])
    }

    /// A TCP connection whose sender has more data than the receiver's window.
    private final class FullSocket {
        let sender: Int32
        private var receiver: Int32 = -1

        init() throws {
            let listener = try Listener(.loopback(port: 0))
            Socket.setOption(listener.descriptor, SOL_SOCKET, SO_RCVBUF, 2048)
            sender = try Socket.connect(to: listener.address)
            Socket.setOption(sender, SOL_SOCKET, SO_SNDBUF, 200_000)
            while receiver < 0 {
                if case .connection(let descriptor) = listener.accept() { receiver = descriptor }
            }
            let block = [UInt8](repeating: 1, count: 64 << 10)
            while case .bytes = Socket.write(sender, block.rawSpan) {}
        }

        deinit {
            close(sender)
            close(receiver)
        }

        var statistics: TCPStatistics { get throws { try #require(TCPStatistics(sender)) } }

        /// Reads until the sender has seen this many more bytes acknowledged.
        func deliver(_ count: UInt64) throws {
            let goal: UInt64 = try statistics.acknowledgedBytes + count
            let limit: Instant = Clock.now + .seconds(60)
            var buffer = [UInt8](repeating: 0, count: 512)
            while try statistics.acknowledgedBytes < goal {
                try #require(Clock.now < limit)
                unsafe _ = recv(receiver, &buffer, buffer.count, 0)
            }
        }
    }

    @Test(arguments: [(20_000, true), (1, false), (0, false)])
    func `a full socket is draining only while its reader takes enough`(bytesPerMinute: UInt64, isDraining: Bool) throws {
        let socket = try FullSocket()
        var drain = OutputDrain()
        var isMoving: Bool = false
        for minute: Int64 in 0..<3 {
            try socket.deliver(bytesPerMinute)
            isMoving = drain.isMoving(socket.sender, HTTPLimits(), now: Clock.now + .seconds(65 * minute))
        }
        #expect(isMoving == isDraining)
    }

    @Test func `only data ahead of a ping extends its timeout`() throws {
        let socket = try FullSocket()
        try socket.deliver(1)
        var behind = QueuedPing(position: try socket.statistics.writtenBytes)
        var ahead = QueuedPing(position: try socket.statistics.acknowledgedBytes)
        try socket.deliver(5000)
        let sentAt: Instant = Clock.now
        let later: Instant = sentAt + .seconds(600)
        #expect(behind.lastAdvance(try socket.statistics, now: later) > sentAt)
        #expect(ahead.lastAdvance(try socket.statistics, now: later) < sentAt)
    }
}
