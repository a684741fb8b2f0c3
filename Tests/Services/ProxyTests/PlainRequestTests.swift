import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Gateway
import TestSupport
import Testing

@testable import Proxy

/// Plain requests of a client on a socket pair, through the proxy's pages, to a member that the test plays.
@Suite struct PlainRequestTests {
    private final class Member: HTTPService {
        private(set) var server: HTTPServer!
        let address: SocketAddress
        var requests: [HTTPRequest] = []
        var answers = true

        init(_ loop: EventLoop) throws {
            let listener = try Listener(.loopback(port: 0))
            address = listener.address
            server = HTTPServer(loop: loop, http: self)
            try server.serve(listener)
        }

        func request(_ stream: StreamHandle, _ request: HTTPRequest) {
            requests.append(request)
            if answers { server.respond(stream, status: 200, headers: [], body: Bytes("of a member")) }
        }

        func requestClosed(_ stream: StreamHandle) {}
        func responseWritable(_ stream: StreamHandle) {}
    }

    private final class Setup {
        let loop: EventLoop
        let member: Member
        let channel: Channel
        let server: HTTPServer
        let pages: ProxyPages

        /// `others` are endpoints before the member's.
        init(
            _ gateway: GatewaySettings = GatewaySettings(), _ connections: ReverseProxy.Connections = ReverseProxy.Connections(),
            others: [Endpoint] = []
        ) throws {
            loop = try EventLoop()
            member = try Member(loop)
            let source = MemberSource(client: ClientConfiguration(endpoints: others + [Endpoint("\(member.address)")]))
            let metrics = ProxyMetrics()
            channel = Channel(loop, source.client)
            let directory = MemberDirectory(channel, source, OwnAddresses([]), metrics: metrics, logger: .silent)
            var times = ForwardingTimes()
            times.dial = .milliseconds(100)
            let reverse = ReverseProxy(directory, loop, .plain, times, connections, metrics: metrics)
            pages = ProxyPages(ProxySettings(mode: .http, listenURLs: [], members: source), metrics, reverse)
            server = HTTPServer(loop: loop, limits: HTTPLimits(), http: pages, gate: ProxyGate(gateway))
            pages.server = server
        }

        func connect() throws -> RawSocket {
            let (near, far) = try Socket.pair()
            server.adopt(far)
            return RawSocket(near)
        }

        func run(_ client: RawSocket, until condition: () -> Bool) -> Bool {
            let limit = Clock.now + .seconds(60)
            while !condition() {
                guard Clock.now < limit else { return false }
                loop.turn(until: Clock.now + .milliseconds(1))
                client.pump()
            }
            return true
        }

        /// The status of the answer, over a connection of its own.
        func ask(_ method: String, _ target: String, _ fields: String = "") throws -> Int? {
            let client = try connect()
            client.send("\(method) \(target) HTTP/1.1\r\nHost: proxy\r\n\(fields)\r\n")
            guard run(client, until: { client.text.contains("\r\n\r\n") }) else { return nil }
            return Int(client.text.dropFirst(9).prefix(3))
        }
    }

    @Test func `only what members serve beside gRPC is passed on, whatever the spelling`() throws {
        let setup = try Setup()
        for path in ["/version", "/health", "/livez/ping", "/debug/vars", "/v2/keys/a?wait=false"] { #expect(try setup.ask("GET", path) == 200) }
        #expect(setup.member.requests.map(\.path) == ["/version", "/health", "/livez/ping", "/debug/vars", "/v2/keys/a"])
        // A member of the official etcd decodes the path, and would answer from all keys.
        for path in ["/%763/kv/range", "/v%33/kv/range", "/v3alpha/kv/range", "//v3/kv/range", "/", "/other"] {
            #expect(try setup.ask("POST", path, "Content-Length: 0\r\n") == 404)
        }
        #expect(setup.member.requests.count == 5)
    }

    @Test func `the v2 API too is served under the allowed names alone`() throws {
        let setup = try Setup(GatewaySettings(sites: SiteRules(hostWhitelist: ["member"])))
        for path in ["/v2/keys/a", "/version"] { #expect(try setup.ask("GET", path) == 421) }
        #expect(setup.member.requests.isEmpty)
        #expect(try Setup(GatewaySettings(sites: SiteRules(hostWhitelist: ["proxy"]))).ask("GET", "/v2/keys/a") == 200)
    }

    @Test func `one client cannot take all connections to members`() throws {
        var connections = ReverseProxy.Connections()
        connections.countMax = 8
        let setup = try Setup(GatewaySettings(), connections)
        setup.member.answers = false
        let greedy = try setup.connect()
        // Clients of a socket pair have no address, and count as one: a quarter of the connections is for them.
        let others = try (0..<2).map { _ in try setup.connect() }
        for client in others { client.send("GET /v2/keys/a?wait=true HTTP/1.1\r\nHost: proxy\r\n\r\n") }
        #expect(
            setup.run(greedy) {
                others.forEach { $0.pump() }; return setup.member.requests.count == 2
            })
        greedy.send("GET /v2/keys/a?wait=true HTTP/1.1\r\nHost: proxy\r\n\r\n")
        #expect(setup.run(greedy) { greedy.text.contains("\r\n\r\n") } && greedy.text.hasPrefix("HTTP/1.1 503"))
        // When one has left, there is room again.
        others[0].close()
        setup.member.answers = true
        #expect(setup.run(greedy) { (try? setup.ask("GET", "/version")) == 200 })
    }

    @Test func `a write goes on to the next member when the first does not take the connection`() throws {
        // The kernel holds one connection that nobody accepts, and does not answer further ones.
        var options = Socket.ListenOptions()
        options.backlog = 0
        let full = try Listener(.loopback(port: 0), options)
        let waiting = try (0..<4).map { _ in try RawSocket(to: full.address) }
        let setup = try Setup(others: [Endpoint("\(full.address)")])
        for _ in 0..<2 { #expect(try setup.ask("PUT", "/v2/keys/a", "Content-Length: 0\r\n") == 200) }
        #expect(setup.member.requests.count == 2 && waiting.count == 4)
    }
}
