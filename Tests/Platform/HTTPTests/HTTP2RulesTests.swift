import EtcdBase
import EtcdSystem
import Testing

@testable import EtcdHTTP

/// What RFC 9113 allows a client, and what floods of valid frames cost it.
@Suite struct HTTP2RulesTests {
    private static let unary = "/test.Echo/Unary"
    private static let streaming = "/test.Echo/Stream"
    private typealias Fields = [(String, String)]

    private static let head: Fields = [(":method", "POST"), (":scheme", "http"), (":path", unary), (":authority", "test")]
    private static let rest: Fields = [("content-type", "application/grpc"), ("te", "trailers")]

    private static func without(_ name: String) -> Fields { head.filter { $0.0 != name } + rest }
    private static func with(_ name: String, _ value: String) -> Fields { head + rest + [(name, value)] }

    private static let malformed: [(what: String, fields: Fields)] = [
        ("a name in upper case", with("X-a", "b")), ("a name with a blank", with("x a", "b")), ("no name", with("", "b")),
        ("a field of the connection", with("connection", "close")), ("a transfer encoding", with("transfer-encoding", "chunked")),
        ("te with another value", with("te", "gzip")), ("a line end in a value", with("x", "a\r\nb")), ("a NUL in a value", with("x", "a\0b")),
        ("a late pseudo-header field", with(":path", "/x")),
        ("a length of 19 digits", with("content-length", String(repeating: "0", count: 18) + "6")),
        ("a pseudo-header field twice", [(":method", "POST")] + head + rest), ("an unknown pseudo-header field", [(":x", "y")] + head + rest),
        ("one of responses", [(":status", "200")] + head + rest), ("no method", without(":method")), ("no scheme", without(":scheme")),
        ("no path", without(":path")), ("an empty path", without(":path") + [(":path", "")]),
        ("a path without a slash", [(":path", "x")] + without(":path")), ("a blank in a path", [(":path", "/a b")] + without(":path")),
        ("a length that is no number", with("content-length", "-1")), ("two lengths", with("content-length", "6") + [("content-length", "6")]),
        ("a body shorter than its length", with("content-length", "7")), ("a body longer than its length", with("content-length", "5")),
    ]

    @Test(arguments: malformed)
    private func `a malformed request is reset, and its connection goes on`(_ what: String, _ fields: Fields) throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, fields) + TestClient.data(1, TestClient.message([1]), end: true))
        client.send(TestClient.call(3, Self.unary, [2], [("content-length", "6")]))
        #expect(fixture.run(client) { client.isEnded(3) })
        #expect(client.resets(1) == [1], "\(what)")
        #expect(client.status(3).code == "0" && fixture.delegate.unaries == [[2]])
    }

    /// As clients with a table send them: the first head puts its fields there, the others name them by numbers.
    @Test func `a repeated header block means what it did before, until the client's table has changed`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        func remembered(_ fields: Fields) -> [UInt8] { fields.flatMap { [0x40] + TestClient.block([$0]).dropFirst() } }
        func call(_ stream: Int, _ block: [UInt8], _ message: UInt8) -> [UInt8] {
            TestClient.frame(1, flags: 4, stream: stream, block) + TestClient.data(stream, TestClient.message([message]), end: true)
        }
        // POST, http, and then the newest fields of the table: te, content-type, :path.
        let first = [0x83, 0x86] + remembered([(":path", Self.unary), ("content-type", "application/grpc"), ("te", "trailers")])
        let repeated: [UInt8] = [0x83, 0x86, 0xC0, 0xBF, 0xBE]
        client.send(call(1, first, 1) + call(3, repeated, 2) + call(5, repeated, 3) + call(7, repeated, 4))
        #expect(fixture.run(client) { client.isEnded(7) })
        #expect([1, 3, 5, 7].allSatisfy { client.status($0).code == "0" } && fixture.delegate.unaries == [[1], [2], [3], [4]])

        // With one more field in the table, the same numbers name content-type, te and the new path, in an order that is not allowed.
        let other = [0x83, 0x86] + remembered([(":path", "/test.Echo/Nothing")]) + [0xC0, 0xBF]
        client.send(call(9, other, 5) + call(11, repeated, 6) + call(13, [0x83, 0x86, 0xC1, 0xC0, 0xBF], 7))
        #expect(fixture.run(client) { client.isEnded(13) })
        #expect(client.status(9).code == "12" && client.resets(11) == [1] && client.status(13).code == "0")
        #expect(fixture.delegate.unaries == [[1], [2], [3], [4], [7]])
    }

    /// Stream 1 is a call that the client has ended, stream 3 one that is open, 5 one that the client has reset, and 7 one that is over.
    private static let mistakes: [(what: String, frames: [UInt8], stream: Int, code: UInt32)] = [
        ("data on a stream that the client has ended", TestClient.data(1, [1]), 1, 5),
        ("headers on a stream that the client has ended", TestClient.headers(1, [("a", "b")], end: true), 1, 5),
        ("a window update of zero", TestClient.frame(8, stream: 3, TestClient.big(0)), 3, 1),
        ("a window beyond 2^31", TestClient.frame(8, stream: 3, TestClient.big(0x7FFF_FFFF)), 3, 3),
        ("trailers that do not end the request", TestClient.headers(3, [("a", "b")]), 3, 1),
        ("a pseudo-header field in trailers", TestClient.headers(3, [(":path", "/")], end: true), 3, 1),
        ("headers on a stream that is over", TestClient.headers(7, [("a", "b")], end: true), 0, 5),
        ("data on a stream that is over", TestClient.data(7, [1]), 0, 5),
        ("a reset of a stream of the server", TestClient.frame(3, stream: 2, TestClient.big(8)), 0, 1),
        ("a window update of an idle stream", TestClient.frame(8, stream: 9, TestClient.big(8)), 0, 1),
        ("a reset of a wrong size", TestClient.frame(3, stream: 3, [1]), 0, 6),
        ("a window update of a wrong size", TestClient.frame(8, stream: 3, [1]), 0, 6),
        ("a priority of a wrong size", TestClient.frame(2, stream: 3, [1]), 0, 6),
        ("an acknowledgement with settings", TestClient.frame(4, flags: 1, stream: 0, [0, 4, 0, 0, 0, 0]), 0, 6),
        ("settings of a stream", TestClient.frame(4, stream: 3, []), 0, 1), ("a ping of a stream", TestClient.frame(6, stream: 3, [1, 2]), 0, 1),
        ("a push setting of 2", TestClient.settings([(2, 2)]), 0, 1), ("a window setting beyond 2^31", TestClient.settings([(4, 1 << 31)]), 0, 3),
        ("a frame size below the least", TestClient.settings([(5, 16_383)]), 0, 1),
        ("a frame size beyond the largest", TestClient.settings([(5, 1 << 24)]), 0, 1),
        ("another frame within a header block", TestClient.frame(1, stream: 9, []) + TestClient.data(3, []), 0, 1),
        ("a continuation of another stream", TestClient.frame(1, stream: 9, []) + TestClient.frame(9, flags: 4, stream: 11, []), 0, 1),
        (
            "more data than the window allows", Array(repeating: TestClient.data(3, [UInt8](repeating: 0, count: 16_384)), count: 5).flatMap { $0 },
            0, 3
        ),
    ]

    @Test(arguments: mistakes)
    private func `a frame against the rules ends its stream, or the connection`(_ what: String, _ frames: [UInt8], stream: Int, code: UInt32) throws {
        let fixture = try Fixture { $0.connectionWindowBytes = 65_535 }
        fixture.delegate.answers = false
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.call(1, Self.unary, [1]) + TestClient.headers(3, TestClient.head(Self.streaming)))
        client.send(TestClient.headers(5, TestClient.head(Self.streaming)) + TestClient.frame(3, stream: 5, TestClient.big(8)))
        client.send(TestClient.call(7, Self.unary, [1]))
        #expect(fixture.run(client) { fixture.delegate.unaries.count == 2 })
        fixture.server.respond(try #require(fixture.delegate.lastHandle), message: Bytes())
        #expect(fixture.run(client) { client.isEnded(7) })
        client.send(frames)
        if stream > 0 {
            #expect(fixture.run(client) { !client.resets(stream).isEmpty || client.isClosed }, "\(what)")
            #expect(client.resets(stream).first == code && client.goAway == nil, "\(what)")
            #expect(fixture.delegate.closed.count == 2, "the service is told")
        } else {
            #expect(fixture.run(client) { client.isClosed }, "\(what)")
            #expect(client.goAway?.errorCode == code, "\(what)")
        }
    }

    /// The server ends a call before its client has sent all of it. The client may not know that for a while.
    @Test func `what comes for a stream that the server has ended is dropped, and counts in the connection's window`() throws {
        let fixture = try Fixture { $0.connectionWindowBytes = 100_000 }
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, TestClient.head("/test.Echo/Nothing")))
        #expect(fixture.run(client) { client.resets(1) == [0] })
        for _ in 0..<100 {
            client.send(TestClient.data(1, [UInt8](repeating: 1, count: 10_000)))
            fixture.settle(client)
        }
        client.send(TestClient.headers(1, [("a", "b")], end: true) + TestClient.frame(3, stream: 1, TestClient.big(8)))
        client.send(TestClient.call(3, Self.unary, [1]))
        #expect(fixture.run(client) { client.isEnded(3) })
        let opened = client.frames(0).filter { $0.type == 8 }.map { $0.payload.reduce(0) { $0 << 8 | Int($1) } }.reduce(65_535, +)
        #expect(opened - 1_000_006 > 40_000 && opened - 1_000_006 <= 100_000)
    }

    /// CVE-2025-8671
    @Test func `a client that has the server reset its calls again and again is disconnected`() throws {
        let fixture = try Fixture { ($0.resetBurst, $0.resetsPerSecond) = (100, 1) }
        fixture.delegate.answers = false
        let client = try fixture.connect()
        client.startHTTP2()
        for call in 0..<150 {
            client.send(TestClient.call(call * 2 + 1, Self.unary, [1]) + TestClient.frame(8, stream: call * 2 + 1, TestClient.big(0)))
        }
        #expect(fixture.run(client) { client.isClosed })
        #expect(client.goAway?.errorCode == 11 && fixture.delegate.unaries.count < 110)
        #expect(fixture.delegate.closed.count == fixture.delegate.unaries.count && fixture.server.streamCount == 0)
    }

    @Test(arguments: [
        TestClient.data(1, []), TestClient.frame(2, stream: 1, [0, 0, 0, 0, 1]), TestClient.frame(77, stream: 1, []),
        TestClient.frame(4, flags: 1, stream: 0, []),
    ])
    func `a flood of frames without effect ends the connection`(frame: [UInt8]) throws {
        let fixture = try Fixture { ($0.resetBurst, $0.resetsPerSecond) = (100, 1) }
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, TestClient.head(Self.streaming)))
        client.send((0..<50).flatMap { _ in frame })
        fixture.settle(client)
        #expect(!client.isClosed)
        client.send((0..<100).flatMap { _ in frame })
        #expect(fixture.run(client) { client.isClosed })
        #expect(client.goAway?.errorCode == 11)
    }

    /// Each change looks at all of them, while the others wait.
    @Test func `a client with many streams may not change their windows again and again`() throws {
        let fixture = try Fixture { ($0.resetBurst, $0.resetsPerSecond) = (100, 1) }
        let client = try fixture.connect()
        client.startHTTP2()
        client.send((0..<160).flatMap { TestClient.headers($0 * 2 + 1, TestClient.head(Self.streaming)) })
        client.send((1...5).flatMap { TestClient.settings([(4, $0)]) })
        fixture.settle(client)
        #expect(!client.isClosed && fixture.server.streamCount == 160)
        client.send((6...20).flatMap { TestClient.settings([(4, $0)]) })
        #expect(fixture.run(client) { client.isClosed })
        #expect(client.goAway?.errorCode == 11)
    }

    /// Acknowledgements pile up for a client that does not read.
    @Test func `a client that has much to be acknowledged and reads nothing is not read from any more`() throws {
        let fixture = try Fixture {
            $0.settingsFramesMax = .max
            $0.writeStallTimeout = .milliseconds(500)
        }
        let client = try fixture.connect()
        client.startHTTP2()
        client.isStalled = true
        let settings = (0..<10_000).flatMap { _ in TestClient.settings([]) }
        for _ in 0..<100 {
            client.send(settings)
            fixture.settle(client)
        }
        #expect(fixture.server.unreadBytes < 2_000_000)
        #expect(fixture.run(client) { fixture.server.connectionCount == 0 })
    }

    @Test func `calls that a client gives up behind its shut window leave nothing behind`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2(settings: [(4, 1 << 30)])
        for call in 0..<5 { client.send(TestClient.call(call * 2 + 1, Self.unary, [UInt8](repeating: 1, count: 16_000))) }
        #expect(fixture.run(client) { fixture.server.queuedBytes > 10_000 })
        for call in 5..<500 {
            client.send(TestClient.call(call * 2 + 1, Self.unary, [1]))
            fixture.settle(client)
            client.send(TestClient.frame(3, stream: call * 2 + 1, TestClient.big(8)))
        }
        fixture.settle(client)
        guard case .http2(let session) = fixture.server.connections[0]?.state else { return #expect(Bool(false), "the connection is closed") }
        #expect(session.openStreams == 1 && session.heldBack.count < 50)
        client.send(TestClient.frame(8, stream: 0, TestClient.big(1_000_000)))
        #expect(fixture.run(client) { client.isEnded(9) })
    }

    /// grpc #19655: a call that is cancelled early must not take the client's other calls with it.
    @Test func `a reset of a call that never came, and data behind a reset, are ignored`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, TestClient.head(Self.streaming)) + TestClient.frame(3, stream: 1, TestClient.big(8)))
        client.send(TestClient.data(1, [1], end: true) + TestClient.frame(3, stream: 3, TestClient.big(8)))
        client.send(TestClient.call(3, Self.unary, [1]))
        #expect(fixture.run(client) { client.isEnded(3) } && client.status(3).code == "0")
    }

    /// grpc-go sends metadata as it is given.
    @Test func `blanks around a value fail no call`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.call(1, Self.unary, [1], [("x-request-id", " a ")]))
        #expect(fixture.run(client) { client.isEnded(1) } && client.status(1).code == "0")
    }

    /// RFC 9113 §8.3.1 lets it be missing. HAProxy's health checks name neither an authority nor a host, and etcd answers them.
    @Test func `a request needs no authority`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, [(":method", "GET"), (":scheme", "http"), (":path", "/health")], end: true))
        client.send(TestClient.headers(3, Self.without(":authority")) + TestClient.data(3, TestClient.message([1]), end: true))
        #expect(fixture.run(client) { client.isEnded(1) && client.isEnded(3) })
        #expect(client.resets(1).isEmpty && client.status(3).code == "0")
    }

    /// Without it, httpx waits with its second call until the first has ended: for ever behind a watch.
    /// Clients in Java take a number above 2³¹ − 1 for a negative one, and wait for ever too.
    @Test(arguments: [(UInt32.max, UInt32(Int32.max)), (7, 7)])
    func `the client is told how many streams it may open`(count: UInt32, announced: UInt32) throws {
        let fixture = try Fixture { $0.concurrentStreamsMax = count }
        let client = try fixture.connect()
        client.startHTTP2()
        #expect(fixture.run(client) { !client.frames(0).isEmpty })
        let settings = try #require(client.frames(0).first { $0.type == 4 && $0.flags == 0 }?.payload)
        #expect(stride(from: 0, to: settings.count, by: 6).contains { Array(settings[$0..<$0 + 6]) == [0, 3] + TestClient.big(announced) })
    }

    @Test func `of a setting that is repeated, the last counts`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2(settings: [(4, 0), (4, 1 << 30), (4, 0)])
        client.send(TestClient.call(1, Self.unary, [1]))
        fixture.settle(client)
        #expect(!client.isEnded(1))
        client.send(TestClient.settings([(4, 0), (4, 100)]))
        #expect(fixture.run(client) { client.isEnded(1) })
    }

    @Test func `a client that leaves gets all answers`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        let calls = (0..<300).map { $0 * 2 + 1 }
        client.send(calls.flatMap { TestClient.call($0, Self.unary, [1]) } + TestClient.frame(7, stream: 0, TestClient.big(0) + TestClient.big(0)))
        #expect(fixture.run(client) { client.isClosed })
        #expect(calls.allSatisfy { client.isEnded($0) })
    }

    @Test func `an incomplete header block has to go on in time`() throws {
        let fixture = try Fixture { $0.headTimeout = .milliseconds(300) }
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.frame(1, stream: 1, TestClient.block(TestClient.head(Self.unary))))
        fixture.settle(client)
        #expect(fixture.server.unfinishedBytes > 50)
        #expect(fixture.run(client) { client.isClosed } && fixture.server.unfinishedBytes == 0)
    }

    /// RFC 7541 §4.2
    @Test func `answers keep to the size of the client's table`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        var call = 1
        for size in [4096, 4096, 0, 0, 103, 104, 104, 4096, 4096] as [UInt32] {
            client.send(
                TestClient.settings([(1, 0), (1, size)]) + TestClient.call(call, Self.unary, [1]) + TestClient.call(call + 2, "/nothing", [1]))
            #expect(fixture.run(client) { client.isEnded(call) && client.isEnded(call + 2) })
            #expect(client.frames(call).first?.fields == [":status": "200", "content-type": "application/grpc"], "\(size)")
            #expect(client.status(call).code == "0" && client.status(call + 2).code == "12", "\(size)")
            call += 4
        }
    }

    @Test func `a long status travels in several frames`() throws {
        let fixture = try Fixture()
        fixture.delegate.answers = false
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.headers(1, TestClient.head(Self.streaming)))
        #expect(fixture.run(client) { !fixture.delegate.opened.isEmpty })
        fixture.server.setTrailers(fixture.delegate.opened[0], ["long": String(repeating: "x", count: 40_000)])
        fixture.server.finish(fixture.delegate.opened[0])
        #expect(fixture.run(client) { client.frames(1).count == 5 })
        let sizes = client.frames(1).map { [Int($0.type), Int($0.flags), min($0.payload.count, 16_384)] }
        #expect(sizes.dropFirst().prefix(3).map { $0[0] } == [1, 9, 9] && sizes[1] == [1, 1, 16_384] && sizes[3][1] == 4)
    }
}
