import EtcdBase
import EtcdHTTP
import EtcdSystem
import Synchronization
import Testing

/// A server with a memory limit of 1 MiB, whose measured use the test sets. Clients are guaranteed 128 KiB.
@Suite struct MemoryBudgetTests {
    private final class Use: Sendable {
        let bytes = Atomic(0)
    }

    private static let limit = 1 << 20
    private static let (unary, stream) = ("/test.Echo/Unary", "/test.Echo/Stream")
    private let use = Use()

    private func fixture(usedPercent: Int, socketBytes: Int = 0, patience: Interval = .seconds(3600)) throws -> Fixture {
        use.bytes.store(Self.limit / 100 * usedPercent, ordering: .relaxed)
        var budget = MemoryBudget(MemoryLimit(bytes: Self.limit, source: "/memory.max"))
        budget.measure = { [use] in MemoryUse(totalBytes: use.bytes.load(ordering: .relaxed), socketBytes: socketBytes) }
        return try Fixture { ($0.budget, $0.shortagePatience) = (budget, patience) }
    }

    /// Clients with an open stream whose window is shut.
    private func pausedWatchers(_ count: Int, _ fixture: Fixture) throws -> [TestClient] {
        let clients = try (0..<count).map { _ in try fixture.connect() }
        for (position, client) in clients.enumerated() {
            client.startHTTP2(settings: [(4, 0)])
            client.send(TestClient.headers(1, TestClient.head(Self.stream)))
            #expect(fixture.run(client) { fixture.delegate.opened.count == position + 1 })
        }
        return clients
    }

    private func bytes(_ count: Int) -> Bytes { Bytes([UInt8](repeating: 1, count: count)) }

    @Test func `an event that many streams share counts once, until the last of them has ended`() throws {
        let fixture = try fixture(usedPercent: 80)
        let clients = try pausedWatchers(10, fixture)
        let event = bytes(100_000)
        for stream in fixture.delegate.opened { fixture.server.send(stream, head: bytes(20), shared: event) }
        fixture.settle()
        #expect(fixture.server.unreadBytes == 100_000)
        #expect(fixture.delegate.disconnected.isEmpty && !fixture.server.holdsAnswersBack)
        for client in clients.dropFirst() { client.close() }
        #expect(fixture.run { fixture.server.connectionCount == 1 })
        #expect(fixture.server.unreadBytes == 100_000)
        clients[0].close()
        #expect(fixture.run { fixture.server.unreadBytes == 0 })
    }

    @Test(arguments: [(40, false, 0), (60, true, 0), (70, true, 1)])
    func `unread responses cause nothing, then backpressure, and only then a disconnection`(percent: Int, waits: Bool, closed: Int) throws {
        let fixture = try fixture(usedPercent: percent)
        let clients = try pausedWatchers(3, fixture)
        for (stream, count) in zip(fixture.delegate.opened, [70_000, 90_000, 70_000]) { fixture.server.send(stream, message: bytes(count)) }
        fixture.settle(clients[1])
        #expect(fixture.server.holdsAnswersBack == waits)
        #expect(fixture.delegate.disconnected.map(\.held) == [Int](repeating: 90_005, count: closed))
        #expect(fixture.delegate.disconnected.allSatisfy { $0.limit?.text.contains("memory limit of 1 MiB (/memory.max)") == true })
    }

    @Test func `while memory is short, stalled clients are disconnected until the rest is within the guarantee`() throws {
        let fixture = try fixture(usedPercent: 60, patience: .milliseconds(300))
        let clients = try pausedWatchers(4, fixture)
        for stream in fixture.delegate.opened { fixture.server.send(stream, message: bytes(60_000)) }
        #expect(fixture.run { fixture.server.holdsAnswersBack })
        #expect(fixture.run { !fixture.server.holdsAnswersBack })
        #expect(fixture.server.connectionCount == 2)
        withExtendedLifetime(clients) {}
    }

    @Test func `a long request waits for the window until an earlier one has arrived, and a short request passes it`() throws {
        let fixture = try fixture(usedPercent: 60)
        let clients = try (0..<3).map { _ in try fixture.connect() }
        let message = TestClient.message([UInt8](repeating: 2, count: 70_000))
        func isInvited(_ client: TestClient) -> Bool { client.frames(1).contains { $0.type == 8 } }
        for client in clients {
            client.startHTTP2(settings: [(4, 1 << 20)])
            client.send(TestClient.frame(8, stream: 0, TestClient.big(1 << 20)))
        }
        for client in clients.prefix(2) {
            for part in [TestClient.headers(1, TestClient.head(Self.unary)), TestClient.data(1, Array(message[..<10_000]))] { client.send(part) }
            #expect(fixture.run(clients[0], client) { isInvited(clients[0]) && !client.frames.isEmpty })
        }
        for start in stride(from: 10_000, to: 30_000, by: 10_000) { clients[0].send(TestClient.data(1, Array(message[start..<start + 10_000]))) }
        clients[2].send(TestClient.call(1, Self.unary, [1]))
        #expect(fixture.run(clients[1], clients[2]) { clients[2].isEnded(1) && fixture.server.unfinishedBytes == 40_000 })
        fixture.settle(clients[1])
        #expect(!isInvited(clients[1]))
        clients[0].close()
        #expect(fixture.run(clients[1]) { isInvited(clients[1]) })
    }

    @Test func `long responses proceed while socket buffers take more than the guarantee`() throws {
        let fixture = try fixture(usedPercent: 60, socketBytes: 150_000)
        let clients = try (0..<3).map { _ in try fixture.connect() }
        for (position, client) in clients.enumerated() {
            client.startHTTP2()
            client.send(TestClient.headers(1, TestClient.head(Self.stream)))
            #expect(fixture.run(client) { fixture.delegate.opened.count == position + 1 })
        }
        fixture.settle()
        #expect(!fixture.server.holdsAnswersBack)
        for stream in fixture.delegate.opened { fixture.server.send(stream, message: bytes(20_000)) }
        #expect(fixture.run(clients[0], clients[1], clients[2]) { clients.allSatisfy { $0.data(1).count == 20_005 } })
        #expect(fixture.delegate.disconnected.isEmpty)
    }

    @Test func `the window of new requests shrinks as connections are added`() throws {
        let fixture = try fixture(usedPercent: 10)
        let first = try fixture.connect()
        first.startHTTP2()
        func settings() -> [[UInt8]] { first.frames.filter { $0.type == 4 && $0.flags == 0 }.map(\.payload) }
        #expect(fixture.run(first) { settings().count == 1 })
        let others = try (0..<15).map { _ in try fixture.connect() }
        first.send(TestClient.frame(4, flags: 1, stream: 0, []))
        #expect(fixture.run(first) { settings().count == 2 })
        #expect(settings()[1] == [0, 4] + TestClient.big(4096))
        withExtendedLifetime(others) {}
    }

    @Test func `a transfer is stalled if it would keep its memory for more than twenty periods`() {
        var pace = TransferPace()
        func isStalled(moved: UInt64, atSecond second: Int64) -> Bool {
            pace.update(heldBytes: 100_000, movedBytes: moved, patience: .seconds(3), now: Instant(nanoseconds: 0) + .seconds(second))
            return pace.isStalled
        }
        #expect(!isStalled(moved: 0, atSecond: 0))
        #expect(!isStalled(moved: 0, atSecond: 2))
        #expect(!isStalled(moved: 6000, atSecond: 3))
        #expect(isStalled(moved: 10_000, atSecond: 6))
        #expect(!isStalled(moved: 10_000, atSecond: 60))
    }
}
