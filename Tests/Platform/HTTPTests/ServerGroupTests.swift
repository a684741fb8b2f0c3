import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import TestSupport
import Testing

/// Two servers of one process, on two loops that the test turns itself.
@Suite struct ServerGroupTests {
    private final class Member {
        let loop: EventLoop
        let delegate = RecordingDelegate()
        let server: HTTPServer

        init(_ group: ServerGroup, _ limits: HTTPLimits) throws {
            loop = try EventLoop()
            server = HTTPServer(loop: loop, limits: limits, group: group, grpc: delegate, http: delegate, delegate: delegate)
            delegate.server = server
        }

        func connect() throws -> TestClient {
            let (client, peer) = try Socket.pair()
            server.adopt(peer)
            return TestClient(client)
        }
    }

    private let directory: TemporaryDirectory
    private let group = ServerGroup()
    private let members: [Member]

    private init(_ change: (inout HTTPLimits) -> Void) throws {
        directory = try TemporaryDirectory()
        var limits = HTTPLimits()
        change(&limits)
        members = [try Member(group, limits), try Member(group, limits)]
    }

    init() throws { try self.init { _ in } }

    private func run(_ clients: TestClient..., until condition: () -> Bool) -> Bool {
        let limit = Clock.now + .seconds(60)
        while !condition() {
            guard Clock.now < limit else { return false }
            for member in members { member.loop.turn(until: Clock.now + .milliseconds(1)) }
            for client in clients { client.pump() }
        }
        return true
    }

    @Test func `new connections go to the server that has the fewest`() throws {
        let listener = try Listener(.unix(path: directory.path + "/socket"))
        // Three are with the second server already.
        let early = try (0..<3).map { _ in try members[1].connect() }
        for (member, other) in [(members[0], members[1]), (members[1], members[0])] { try member.server.serve(listener, with: [other.server.seat]) }
        let clients = try (0..<9).map { _ in try RawSocket(to: listener.address) }
        #expect(run { members.map(\.server.connectionCount).reduce(0, +) == 12 })
        #expect(members.map(\.server.connectionCount) == [6, 6])
        withExtendedLifetime((early, clients)) {}
    }

    @Test func `the bound of connections holds for all servers together, and whoever comes gets a place`() throws {
        let test = try ServerGroupTests { $0.connectionsMax = 2 }
        let clients = try test.members.map { try $0.connect() }
        let third = try test.members[0].connect()
        third.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        #expect(test.run(clients[0], clients[1], third) { clients[0].isClosed && third.text.hasPrefix("HTTP/1.1 200") })
        #expect(!clients[1].isClosed)
        #expect(test.members[0].delegate.disconnected.map(\.reason) == [.heldMost(.connections)])
    }

    @Test func `a host whose connections are all being served gets no further one in place of them`() throws {
        let test = try ServerGroupTests { $0.connectionsMax = 2 }
        let member = test.members[0]
        member.delegate.answers = false
        let served = try (0..<2).map { _ in try member.connect() }
        for client in served { client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n") }
        #expect(test.run(served[0], served[1]) { member.delegate.requests.count == 2 })
        let third = try member.connect()
        #expect(test.run(served[0], served[1], third) { third.isClosed })
        #expect(!served[0].isClosed && !served[1].isClosed && member.delegate.refused.count == 1)
    }

    /// A hundred silent connections a second were enough to keep a member's peers out.
    @Test func `a flood of connections that say nothing keeps neither newcomers out nor those who are served`() throws {
        let test = try ServerGroupTests { ($0.connectionsMax, $0.silenceMax) = (16, .seconds(60)) }
        let listener = try Listener(.unix(path: test.directory.path + "/socket"))
        let member = test.members[0]
        try member.server.serve(listener)
        func ask() throws -> RawSocket {
            let client = try RawSocket(to: listener.address)
            client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
            return client
        }
        member.delegate.answers = false
        let served = try ask()
        #expect(test.run { member.delegate.requests.count == 1 })
        let silent = try (0..<200).map { _ in try RawSocket(to: listener.address) }
        let newcomer = try ask()
        #expect(test.run { member.delegate.requests.count == 2 })
        served.pump()
        #expect(!served.isClosed && member.server.connectionCount <= 16)
        withExtendedLifetime((silent, newcomer)) {}
    }

    @Test func `long heads, messages, and what services keep for a call count until it ends`() throws {
        let test = try ServerGroupTests { $0.keptBytesMax = 100_000 }
        let member = test.members[0]
        member.delegate.answers = false
        let (modest, greedy) = (try member.connect(), try member.connect())
        for client in [modest, greedy] { client.startHTTP2() }
        modest.send(TestClient.call(1, "/test.Echo/Unary", [UInt8](repeating: 1, count: 15_000)))
        greedy.send(TestClient.headers(1, TestClient.head("/test.Echo/Stream", [("x", String(repeating: "x", count: 10_000))])))
        #expect(test.run(modest, greedy) { member.delegate.unaries.count == 1 && member.delegate.opened.count == 1 })
        let watch = try #require(member.delegate.opened.first)
        member.server.keep(watch, 60_000)
        member.server.keep(watch, -20_000)
        member.loop.turn(until: Clock.now)
        #expect(member.delegate.disconnected.isEmpty)
        member.server.keep(watch, 60_000)
        #expect(test.run(modest, greedy) { greedy.isClosed })
        #expect(!modest.isClosed)
        #expect(member.delegate.disconnected.map(\.reason) == [.heldMost(.keptBytes)])
    }

    @Test func `heads that stay incomplete count as parts of requests`() throws {
        let test = try ServerGroupTests { $0.receiveBufferBytesMax = 100_000 }
        let clients = try test.members.map { try $0.connect() }
        let head = "GET / HTTP/1.1\r\nHost: a\r\nX: "
        clients[0].send(head + String(repeating: "x", count: 30_000))
        clients[1].send(head + String(repeating: "x", count: 50_000))
        #expect(test.run(clients[0], clients[1]) { clients[1].isClosed })
        #expect(!clients[0].isClosed)
        #expect(test.members[1].delegate.disconnected.map(\.reason) == [.heldMost(.unfinishedBytes)])
    }

    @Test func `metrics show what is in use, its bounds, and who was turned away`() throws {
        let test = try ServerGroupTests { ($0.connectionsMax, $0.outputBytesMax) = (2, 5000) }
        let registry = MetricsRegistry()
        test.group.register(in: registry, listener: "clients", test.members[0].server.limits)
        let clients = try (0..<3).map { _ in try test.members[0].connect() }
        let lines = registry.exposition().split(separator: "\n")
        for line in [
            #"etcd_swift_supply_used{listener="clients",supply="connections"} 2"#,
            #"etcd_swift_supply_bound{listener="clients",supply="unread-bytes"} 5000"#,
            #"etcd_swift_turned_away_total{listener="clients",reason="most-connections"} 1"#,
        ] { #expect(lines.contains { $0 == line }, "\(line)") }
        withExtendedLifetime(clients) {}
    }

    @Test func `when one server passes the common bound, the server that holds more disconnects its largest client`() throws {
        let test = try ServerGroupTests { $0.outputBytesMax = 100_000 }
        let holders = try test.members.map { try $0.connect() }
        for (client, size) in zip(holders, [70_000, 40_000]) {
            client.startHTTP2(settings: [(4, 0)])
            client.send(TestClient.headers(1, TestClient.head("/test.Echo/Stream")))
            _ = test.run(client) { test.members.map(\.delegate.opened.count).reduce(0, +) == (size == 70_000 ? 1 : 2) }
            let member = test.members[size == 70_000 ? 0 : 1]
            member.server.send(member.delegate.opened[0], message: Bytes([UInt8](repeating: 1, count: size)))
            member.loop.turn(until: Clock.now)
        }
        // Nothing happens on the first server's loop but that the second wakes it.
        #expect(test.run(holders[0], holders[1]) { holders[0].isClosed })
        #expect(test.members.map(\.server.connectionCount) == [0, 1])
        #expect(test.members[0].delegate.disconnected.map(\.reason) == [.heldMost(.unreadBytes)])
    }
}
