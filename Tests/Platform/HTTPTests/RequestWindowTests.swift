import EtcdBase
import EtcdHTTP
import Testing

/// How much clients may send, and what becomes of many long requests on one connection.
@Suite struct RequestWindowTests {
    private static let unary = "/test.Echo/Unary"

    /// Sends messages as far as the server's windows allow, a frame of each in turn.
    private final class Sender {
        let client: TestClient
        private let windowBytes: Int
        private var windows = [0: 65_535]
        private var seen = 0
        private var left: [(call: Int, bytes: ArraySlice<UInt8>, isWhole: Bool)] = []

        init(_ fixture: Fixture) throws {
            client = try fixture.connect()
            windowBytes = Int(fixture.server.limits.streamWindowBytes)
            client.startHTTP2(settings: [(4, 1 << 30)])
            client.send(TestClient.frame(8, stream: 0, TestClient.big(1 << 30)))
            fixture.settle(client)
            client.send(TestClient.frame(4, flags: 1, stream: 0, []))
        }

        /// `isWhole`: false leaves out the last byte, and the request is never complete.
        func begin(_ call: Int, _ message: [UInt8], isWhole: Bool = true, path: String = RequestWindowTests.unary) {
            client.send(TestClient.headers(call, TestClient.head(path)))
            windows[call] = windowBytes
            left.append((call, isWhole ? message[...] : message.dropLast(), isWhole))
        }

        func sendMore() {
            for frame in client.frames[seen...] where frame.type == 8 {
                windows[frame.stream, default: 0] += frame.payload.reduce(0) { $0 << 8 | Int($1) }
            }
            seen = client.frames.count
            var moved = true
            while moved {
                moved = false
                for index in left.indices {
                    let (call, bytes, isWhole) = left[index]
                    let count = min(16_384, bytes.count, windows[0] ?? 0, windows[call] ?? 0)
                    guard count > 0 else { continue }
                    left[index].bytes = bytes.dropFirst(count)
                    client.send(TestClient.data(call, Array(bytes.prefix(count)), end: isWhole && count == bytes.count))
                    for stream in [0, call] { windows[stream]? -= count }
                    moved = true
                }
            }
        }
    }

    @Test func `a large upload passes through the windows`() throws {
        let fixture = try Fixture()
        let sender = try Sender(fixture)
        let message = TestClient.message([UInt8](repeating: 3, count: 2_000_000))
        sender.begin(1, message)
        #expect(
            fixture.run(sender.client) {
                sender.sendMore()
                return sender.client.isEnded(1)
            })
        #expect(sender.client.status(1).code == "0" && sender.client.data(1) == message)
    }

    /// 200 puts of a megabyte at once had their client disconnected.
    @Test func `long requests that do not fit into the memory together wait at their client, and all are served`() throws {
        let fixture = try Fixture {
            ($0.receiveBufferBytesMax, $0.streamWindowBytes, $0.reservationPatience) = (200_000, 1000, .seconds(60))
        }
        fixture.delegate.answers = false
        fixture.delegate.onUnary = { fixture.server.respond($0, message: Bytes()) }
        let sender = try Sender(fixture)
        let calls = (0..<30).map { $0 * 2 + 1 }
        for call in calls { sender.begin(call, TestClient.message([UInt8](repeating: UInt8(call), count: 20_000))) }
        #expect(
            fixture.run(sender.client) {
                sender.sendMore()
                return calls.allSatisfy(sender.client.isEnded) || sender.client.isClosed
            })
        #expect(calls.allSatisfy { sender.client.status($0).code == "0" })
    }

    @Test func `a stream goes on when its window ends within the prefix of a long message`() throws {
        let fixture = try Fixture { $0.streamWindowBytes = 1000 }
        let sender = try Sender(fixture)
        let messages = [992, 5000].map { [UInt8](repeating: 7, count: $0) }
        sender.begin(1, messages.flatMap { TestClient.message($0) }, path: "/test.Echo/Stream")
        #expect(
            fixture.run(sender.client) {
                sender.sendMore()
                return sender.client.isEnded(1)
            })
        #expect(fixture.delegate.messages == messages && sender.client.status(1).code == "0")
    }

    @Test func `a message that fills its window can still be followed by the end of the request`() throws {
        let fixture = try Fixture { $0.streamWindowBytes = 1000 }
        let client = try fixture.connect()
        client.startHTTP2()
        fixture.settle(client)
        client.send(TestClient.frame(4, flags: 1, stream: 0, []))
        let message = TestClient.message([UInt8](repeating: 1, count: 995))
        client.send(TestClient.headers(1, TestClient.head(Self.unary)))
        for half in [message.prefix(500), message.suffix(500)] { client.send(TestClient.data(1, Array(half))) }
        #expect(fixture.run(client) { client.frames(1).contains { $0.type == 8 } })
        client.send(TestClient.data(1, [], end: true))
        #expect(fixture.run(client) { client.isEnded(1) } && client.status(1).code == "0")
    }

    @Test func `what waits for a client keeps no larger block in memory`() throws {
        let fixture = try Fixture()
        fixture.delegate.answers = false
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, TestClient.head("/test.Echo/Stream")))
        #expect(fixture.run(client) { !fixture.delegate.opened.isEmpty })
        let call = try #require(fixture.delegate.opened.first)
        // More than the client's window lets through.
        fixture.server.send(call, message: Bytes([UInt8](repeating: 1, count: 100_000)))
        fixture.settle(client)
        weak var block: ByteBlock?
        do {
            let large = Bytes([UInt8](repeating: 2, count: 100_000))
            block = large.block
            fixture.server.send(call, message: large.slice(10, count: 100))
        }
        #expect(block == nil)
    }

    /// The length that a message will have costs no memory yet.
    @Test func `many clients may begin long requests at once, and only what has come counts`() throws {
        let fixture = try Fixture { ($0.receiveBufferBytesMax, $0.streamWindowBytes) = (200_000, 1000) }
        let message = TestClient.message([UInt8](repeating: 1, count: 20_000))
        let clients = try (0..<20).map { _ in
            let client = try fixture.connect()
            client.startHTTP2()
            fixture.settle(client)
            // Until it has accepted the server's settings, its windows are longer.
            client.send(TestClient.frame(4, flags: 1, stream: 0, []))
            client.send(TestClient.headers(1, TestClient.head(Self.unary)) + TestClient.data(1, Array(message.prefix(100))))
            return client
        }
        // The window that follows the reservation.
        for client in clients { #expect(fixture.run(client) { client.frames(1).contains { $0.type == 8 } || client.isClosed }) }
        for client in clients {
            client.send(TestClient.data(1, Array(message[100..<10_000])))
            client.send(TestClient.data(1, Array(message[10_000...]), end: true))
            #expect(fixture.run(client) { client.isEnded(1) || client.isClosed })
            #expect(client.status(1).code == "0")
        }
        #expect(fixture.delegate.disconnected.isEmpty)
    }

    @Test func `long requests are refused while others of their connection have the memory and do not go on`() throws {
        let fixture = try Fixture {
            ($0.receiveBufferBytesMax, $0.streamWindowBytes, $0.reservationPatience) = (1_000_000, 10_000, .milliseconds(20))
        }
        let sender = try Sender(fixture)
        let message = TestClient.message([UInt8](repeating: 1, count: 100_000))
        for call in 0..<10 { sender.begin(call * 2 + 1, message, isWhole: false) }
        #expect(
            fixture.run(sender.client) {
                sender.sendMore()
                return sender.client.isEnded(19)
            })
        #expect(sender.client.status(19).code == "8" && !sender.client.isEnded(1))
        sender.begin(21, TestClient.message([1]))
        #expect(
            fixture.run(sender.client) {
                sender.sendMore()
                return sender.client.isEnded(21)
            })
        #expect(sender.client.status(21).code == "0" && !sender.client.isClosed)
    }
}
