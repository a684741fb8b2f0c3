import EtcdBase
import EtcdSystem
import Testing

@testable import EtcdHTTP

/// A watch on stream 1, and ten long answers on the same connection, of which the client's window has let only the beginning through.
@Suite struct SendOrderTests {
    private static let ranges = Array(stride(from: 3, through: 21, by: 2))
    private static let answerBytes = 100_000
    private static let frameBytes = HTTP2Session.frameBytesMax

    private let fixture: Fixture
    private let client: TestClient
    private let watch: StreamHandle

    init() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        var calls: [StreamHandle] = []
        fixture.delegate.answers = false
        fixture.delegate.onUnary = { calls.append($0) }
        client.startHTTP2(settings: [(4, 1 << 30)])
        client.send(TestClient.headers(1, TestClient.head("/test.Echo/Stream")))
        for id in Self.ranges { client.send(TestClient.call(id, "/test.Echo/Unary", [1])) }
        try #require(fixture.run(client) { calls.count == Self.ranges.count })
        for call in calls { fixture.server.respond(call, message: Bytes([UInt8](repeating: 1, count: Self.answerBytes))) }
        try #require(fixture.run(client) { Self.dataBytes(client) == HTTP2Session.windowBytes })
        self.fixture = fixture
        self.client = client
        watch = fixture.delegate.opened[0]
    }

    private static func dataBytes(_ client: TestClient) -> Int { client.frames.reduce(0) { $0 + ($1.type == 0 ? $1.payload.count : 0) } }

    /// The streams of the DATA frames that so much more window lets through.
    private func open(_ bytes: Int) throws -> [Int] {
        let (known, goal) = (client.frames.count, Self.dataBytes(client) + bytes)
        client.send(TestClient.frame(8, stream: 0, TestClient.big(UInt32(bytes))))
        try #require(fixture.run(client) { Self.dataBytes(client) == goal })
        return client.frames[known...].filter { $0.type == 0 }.map(\.stream)
    }

    @Test func `an event passes the long answers that wait`() throws {
        for _ in 0..<3 {
            fixture.server.send(watch, message: Bytes("event"))
            fixture.settle(client)
            let order = try open(3 * Self.frameBytes)
            #expect(order.first == 1 && order.count == 4)
        }
    }

    @Test func `a watch that always has more gets half of the bytes, and the long answers share the rest evenly`() throws {
        fixture.server.send(watch, message: Bytes([UInt8](repeating: 2, count: 30 * Self.frameBytes)))
        fixture.settle(client)
        let order = try open(40 * Self.frameBytes)
        #expect(order.filter { $0 == 1 }.count == 20)
        for id in Self.ranges { #expect(order.filter { $0 == id }.count == 2) }
        client.send(TestClient.frame(8, stream: 0, TestClient.big(1 << 20)))
        #expect(fixture.run(client) { Self.ranges.allSatisfy(client.isEnded) && client.messages(1).count == 1 })
        for id in Self.ranges { #expect(client.messages(id).map(\.count) == [Self.answerBytes]) }
    }

    @Test func `long answers that a client gives up behind its shut window leave nothing behind`() throws {
        for id in stride(from: 23, to: 423, by: 2) {
            let known = fixture.delegate.unaries.count
            client.send(TestClient.call(id, "/test.Echo/Unary", [1]))
            try #require(fixture.run(client) { fixture.delegate.unaries.count > known })
            fixture.server.respond(try #require(fixture.delegate.lastHandle), message: Bytes([UInt8](repeating: 1, count: 2 * Self.frameBytes)))
            fixture.settle(client)
            client.send(TestClient.frame(3, stream: id, TestClient.big(8)))
        }
        guard case .http2(let session) = fixture.server.connections[0]?.state else { return #expect(Bool(false), "the connection is closed") }
        #expect(session.bulk.count < 50)
    }
}
