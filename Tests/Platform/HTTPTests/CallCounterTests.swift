import EtcdBase
import EtcdHTTP
import EtcdSystem
import Testing

@Suite struct CallCounterTests {
    private static let (unary, stream): (UInt8, UInt8) = (1, 2)

    private func counts(_ fixture: Fixture, _ method: UInt8) -> CallCounters.MethodCounts {
        var counts = CallCounters.MethodCounts()
        fixture.server.calls.add(method, isUnary: method == Self.unary, to: &counts)
        return counts
    }

    @Test func `a stream counts as begun at its start and as handled at its end, whoever ends it`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        for id in [1, 3] {
            client.send(TestClient.headers(id, TestClient.head("/test.Echo/Stream")) + TestClient.data(id, TestClient.message([1])))
        }
        #expect(fixture.run(client) { client.messages(1).count == 1 && client.messages(3).count == 1 })
        let open = counts(fixture, Self.stream)
        #expect(open.started == 2 && open.received == 2 && open.sent == 2 && open.handled.allSatisfy { $0 == 0 })

        client.send(TestClient.data(1, [], end: true))
        #expect(fixture.run(client) { client.isEnded(1) })
        #expect(counts(fixture, Self.stream).handled[GRPCCode.ok] == 1)
        client.close()
        #expect(fixture.run { fixture.delegate.closed.count == 1 })
        let ended = counts(fixture, Self.stream)
        #expect(ended.started == 2 && ended.handled[GRPCCode.cancelled] == 1 && ended.handled.reduce(0, +) == 2)
    }

    @Test func `unary calls count by their status, and those that no service got not at all`() throws {
        let fixture = try Fixture()
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.call(1, "/test.Echo/Unary", [1]) + TestClient.call(3, "/test.Echo/Nope", [1]))
        #expect(fixture.run(client) { client.isEnded(1) && client.isEnded(3) })
        fixture.delegate.answers = false
        fixture.delegate.onUnary = { fixture.server.fail($0, code: GRPCCode.notFound, message: "") }
        client.send(TestClient.call(5, "/test.Echo/Unary", [1]))
        #expect(fixture.run(client) { client.isEnded(5) })
        fixture.delegate.onUnary = { _ in }
        client.send(TestClient.call(7, "/test.Echo/Unary", [1], [("grpc-timeout", "1m")]))
        #expect(fixture.run(client) { client.isEnded(7) })
        let counts = counts(fixture, Self.unary)
        #expect(counts.started == 3 && counts.received == 3 && counts.sent == 1)
        #expect(counts.handled[GRPCCode.ok] == 1 && counts.handled[GRPCCode.notFound] == 1 && counts.handled[GRPCCode.deadlineExceeded] == 1)
        #expect(counts.handled.reduce(0, +) == 3)
    }

    @Test func `the releases that clients name are counted, and only so many are kept apart`() throws {
        let fixture = try Fixture()
        for number in 0..<20 {
            let client = try fixture.connect()
            client.startHTTP2()
            client.send(TestClient.call(1, "/test.Echo/Unary", [1], [("client-api-version", "3.\(number)")]))
            #expect(fixture.run(client) { client.isEnded(1) })
        }
        let hostile = try fixture.connect()
        hostile.startHTTP2()
        hostile.send(TestClient.call(1, "/test.Echo/Unary", [1], [("client-api-version", "\"} 1")]) + TestClient.call(3, "/test.Echo/Unary", [1]))
        #expect(fixture.run(hostile) { hostile.isEnded(1) && hostile.isEnded(3) })
        let clients = fixture.server.calls.clients
        #expect(clients.count == 16 && clients.first { $0.version == "3.0" }?.unary == 1)
        #expect(clients.first { $0.version == "other" }?.unary == 8, "six further releases, and two calls of one that is no text")
        #expect(clients.reduce(0) { $0 + $1.unary } == 22)
    }

    @Test func `the time of a call is that from its request to its answer`() throws {
        let fixture = try Fixture(calls: CallCounters(isTiming: true))
        fixture.delegate.answers = false
        let client = try fixture.connect()
        client.startHTTP2()
        client.send(TestClient.call(1, "/test.Echo/Unary", [1]))
        #expect(fixture.run(client) { fixture.delegate.lastHandle != nil })
        let asked = Clock.now
        #expect(fixture.run(client) { Clock.now - asked > .milliseconds(12) })
        fixture.server.respond(try #require(fixture.delegate.lastHandle), message: Bytes("1"))
        let counts = counts(fixture, Self.unary)
        #expect(counts.durations.count == CallCounters.durationBounds.count && counts.durations[..<2] == [0, 0], "5 and 10 ms")
        #expect(counts.nanoseconds >= 10_000_000)
    }
}
