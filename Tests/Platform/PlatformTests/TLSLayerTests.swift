import CEtcdSystem
import EtcdBase
import TestSupport
import Testing

@testable import EtcdNetwork
@testable import EtcdSystem

@Suite struct TLSLayerTests {
    let certificates: TestCertificates
    let own: TLSSettings.Identity

    init() throws {
        certificates = try TestCertificates()
        own = try certificates.make("server")
    }

    @Test(arguments: [TLSSettings.Version.tls12, .tls13])
    func `much is carried both ways at once and arrives unchanged`(version: TLSSettings.Version) throws {
        var server = TLSSettings.server(own)
        server.lowestVersion = version
        server.highestVersion = version
        let pair = try TLSPair(.client(trusting: own), server)
        var random = RandomSource(seed: 5)
        let up = (0..<1_000_000).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        let down = Array(up.reversed())
        pair.client.send(up)
        pair.server.send(down)
        #expect(pair.run { pair.client.received.count >= down.count && pair.server.received.count >= up.count })
        #expect(pair.server.received == up && pair.client.received == down)
    }

    @Test func `single bytes are carried too, and nothing is left over`() throws {
        let pair = try TLSPair(.client(trusting: own), .server(own))
        for byte in Array("one at a time".utf8) {
            pair.client.send([byte])
            pair.loop.turn(until: Clock.now)
        }
        #expect(pair.run { pair.server.text == "one at a time" })
        pair.server.send(Array("answer".utf8))
        #expect(pair.run { pair.client.text == "answer" })
    }

    /// A client's part costs it nothing: it can send the first message of thousands of handshakes at once.
    @Test func `of many handshakes that come together, each turn takes at least one further`() throws {
        let (clients, servers) = try (EventLoop(), EventLoop())
        let (clientContext, serverContext) = try (TLSContext(.client, .client(trusting: own)), TLSContext(.server, .server(own)))
        var ends: [TLSEnd] = []
        let descriptors = try (0..<20).map { _ in
            let (a, b) = try Socket.pair()
            let client = try TLSLayer(connecting: a, to: "member.test", application: nil, clientContext, loop: clients)
            let server = try TLSLayer(accepted: b, serverContext, loop: servers)
            try ends.append(TLSEnd(ByteStream(a, layer: client, loop: clients)))
            ends[ends.count - 1].send([1])
            try ends.append(TLSEnd(ByteStream(b, layer: server, loop: servers)))
            return (client: a, server: b)
        }
        func count(_ end: KeyPath<(client: Int32, server: Int32), Int32>) -> Int {
            descriptors.count { if case .byte = Socket.peek($0[keyPath: end]) { true } else { false } }
        }
        for _ in 0..<100 where count(\.server) < 20 { clients.turn(until: Clock.now) }
        #expect(count(\.server) == 20)
        for turn in 1...20 {
            servers.turn(until: Clock.now)
            #expect(count(\.client) >= turn)
        }
        for end in ends { end.close() }
    }

    @Test func `an orderly end is told from a broken connection`() throws {
        for isOrderly in [true, false] {
            let pair = try TLSPair(.client(trusting: own), .server(own))
            pair.client.send([1])
            #expect(pair.run { pair.server.received == [1] })
            if isOrderly { pair.client.close() } else { shutdown(pair.client.stream.descriptor, Int32(SHUT_RDWR)) }
            #expect(pair.run { pair.server.isEnded })
            #expect(pair.server.failure == (isOrderly ? nil : "EOF"))
        }
    }

    @Test func `a server's certificate must be valid for the name or address that was connected to`() throws {
        for (host, isValid) in [
            ("member.test", true), ("MEMBER.test.", true), ("127.0.0.1", true), ("[::1]", false), ("127.0.0.2", false), ("other.test", false),
            ("a.member.test", false), ("test", false), ("etcd", false),
        ] {
            let pair = try TLSPair(.client(trusting: own), .server(own), host: host)
            pair.client.send([1])
            #expect(pair.run { pair.server.received == [1] || pair.client.isEnded })
            #expect(pair.client.isEnded != isValid, "\(host)")
            if !isValid { #expect(pair.client.failure?.contains("valid for member.test, 127.0.0.1, not \(host)") == true, "\(host)") }
        }
    }

    /// Of the member m1: `openssl req -x509 -subj "/O=etcd/CN=m1" -addext "subjectAltName=DNS:m1.test,IP:10.0.0.1"`.
    private static let named = (
        certificate: """
        -----BEGIN CERTIFICATE-----
        MIIBqTCCAU+gAwIBAgIUErPenh62U07+03e7hwzgsTViKZkwCgYIKoZIzj0EAwIw
        HDENMAsGA1UECgwEZXRjZDELMAkGA1UEAwwCbTEwIBcNMjYxMjE3MjIwNDEzWhgP
        MjEyNjExMjMyMjA0MTNaMBwxDTALBgNVBAoMBGV0Y2QxCzAJBgNVBAMMAm0xMFkw
        EwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEdvNxwRUvQoF42r5NHEXqL5DpugfrBmh8
        ORtjhIZem1vjGuVCjLGQJzgqWr0BHtSA9Lquz2lZJlRp+g0qDwkjmKNtMGswHQYD
        VR0OBBYEFHgPUEEbM9JIrRWUHrBtz+F0h7clMB8GA1UdIwQYMBaAFHgPUEEbM9JI
        rRWUHrBtz+F0h7clMA8GA1UdEwEB/wQFMAMBAf8wGAYDVR0RBBEwD4IHbTEudGVz
        dIcECgAAATAKBggqhkjOPQQDAgNIADBFAiEAt/SgIq4GvmitLgWKdjeP6MpDzMwC
        kETjJM2+lQaad/ICID2/FriHACEj2/chRFukfYKOgrTDWcbDZTm76pmbxllI
        -----END CERTIFICATE-----

        """,
        key: """
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg6Kljsg6+qnpqosyx
        EJw6R05BKcWhK+mmoDHgb5gmTMOhRANCAAR283HBFS9CgXjavk0cReovkOm6B+sG
        aHw5G2OEhl6bW+Ma5UKMsZAnOCpavQEe1ID0uq7PaVkmVGn6DSoPCSOY
        -----END PRIVATE KEY-----

        """
    )

    @Test(
        arguments: [
            (["m1"], [], true), (["m2", "m1"], [], true), (["m2"], [], false), (["m1.test", "M1", "etcd"], [], false),
            ([], ["m1.test"], true), ([], ["m2.test", "m1.test"], true), ([], ["10.0.0.1"], true), ([], ["m2.test"], false),
            ([], ["m1", "test", "10.0.0.2"], false),
        ] as [([String], [String], Bool)])
    func `only certificates with an allowed name or host are accepted, on both sides`(names: [String], hosts: [String], isAllowed: Bool) throws {
        let identity = TLSSettings.Identity(
            certificateFile: certificates.directory.path + "/m1.pem", keyFile: certificates.directory.path + "/m1-key.pem")
        try Files.replace(identity.certificateFile, with: Bytes(Self.named.certificate))
        try Files.replace(identity.keyFile, with: Bytes(Self.named.key))
        for isServer in [true, false] {
            // That of the other side is judged by the rules.
            var server = TLSSettings.server(isServer ? own : identity)
            var client = TLSSettings.client(trusting: isServer ? own : identity)
            if isServer {
                client.identity = identity
                server.verifiesPeer = true
                server.authoritiesFile = identity.certificateFile
                (server.allowedNames, server.allowedHosts) = (names, hosts)
            } else {
                (client.allowedNames, client.allowedHosts) = (names, hosts)
            }
            let pair = try TLSPair(client, server, host: isServer ? "member.test" : "m1.test")
            let judge = isServer ? pair.server : pair.client
            pair.client.send([1])
            #expect(pair.run { judge.isEnded || pair.server.received == [1] })
            #expect(judge.isEnded != isAllowed)
            if !isAllowed { #expect(judge.failure?.contains(" certificate authentication failed: ") == true) }
        }
    }

    @Test func `a client tells the server the name that it connects to, without its last dot, and no address`() throws {
        let context = try TLSContext(.client, .client(trusting: own))
        for (host, isTold) in [("member.test", true), ("member.test.", true), ("127.0.0.1", false)] {
            let loop = try EventLoop()
            let (a, b) = try Socket.pair()
            let server = RawSocket(b)
            let client = try TLSEnd(ByteStream(a, layer: TLSLayer(connecting: a, to: host, application: nil, context, loop: loop), loop: loop))
            client.send([1])
            server.pump()
            // The first message is not encrypted. In it the name follows its length (RFC 6066 §3).
            #expect(server.received.count > 100 && server.text.contains("\u{B}member.test") == isTold, "\(host)")
            #expect(!server.text.contains("127.0.0.1"))
        }
    }

    @Test func `a star stands for one whole label`() throws {
        let star = try certificates.make("star", hosts: ["*.star.test"])
        for (host, isValid) in [("a.star.test", true), ("star.test", false), ("a.b.star.test", false)] {
            let pair = try TLSPair(.client(trusting: star), .server(star), host: host)
            pair.client.send([1])
            #expect(pair.run { pair.server.received == [1] || pair.client.isEnded })
            #expect(pair.client.isEnded != isValid, "\(host)")
        }
    }

    @Test func `a dot at the beginning of a host does not stand for any name`() throws {
        let deep = try certificates.make("deep", hosts: ["a.b.test"])
        let pair = try TLSPair(.client(trusting: deep), .server(deep), host: ".b.test")
        pair.client.send([1])
        #expect(pair.run { pair.server.received == [1] || pair.client.isEnded })
        #expect(pair.client.isEnded)
    }

    @Test func `both sides learn why an unknown authority's certificate is refused`() throws {
        let pair = try TLSPair(.client(trusting: try certificates.make("other")), .server(own))
        pair.client.send([1])
        #expect(pair.run { pair.client.isEnded && pair.server.isEnded })
        #expect(pair.client.failure?.contains("certificate signed by unknown authority") == true)
        #expect(pair.server.failure?.contains("remote error: tls: ") == true)
        #expect(pair.server.received.isEmpty)
    }

    @Test func `a client without the certificate that is demanded gets nothing through`() throws {
        let user = try certificates.make("user")
        var server = TLSSettings.server(own)
        server.verifiesPeer = true
        server.authoritiesFile = user.certificateFile
        for identity in [nil, own, user] {
            var client = TLSSettings.client(trusting: own)
            client.identity = identity
            let pair = try TLSPair(client, server)
            pair.client.send([1])
            #expect(pair.run { pair.server.isEnded || !pair.server.received.isEmpty })
            #expect(pair.server.isEnded == (identity != user))
            if identity == nil { #expect(pair.server.failure == "tls: client didn't provide a certificate") }
        }
    }

    @Test func `plain HTTP to a server with TLS is answered in plain HTTP`() throws {
        for request in ["GET / HTTP/1.1\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"] {
            let loop = try EventLoop()
            let (a, b) = try Socket.pair()
            let client = RawSocket(a)
            let server = try TLSEnd(ByteStream(b, layer: TLSLayer(accepted: b, TLSContext(.server, .server(own)), loop: loop), loop: loop))
            client.send(request)
            for _ in 0..<3 { loop.turn(until: Clock.now) }
            client.pump()
            #expect(client.text == "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n")
            #expect(client.isClosed && server.isEnded && server.failure?.contains("plain HTTP") == true)
        }
    }

    @Test func `the protocol that a client prefers is agreed on, and none is made up`() {
        func chosen(_ offered: [String]) -> String? {
            let list = offered.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
            var found: UnsafePointer<UInt8>?
            var count: UInt8 = 0
            let code = unsafe list.withUnsafeBufferPointer { unsafe TLSLayer.selectProtocol(&found, &count, $0.baseAddress, UInt32($0.count)) }
            guard code == 0, let found = unsafe found else { return nil }
            return unsafe String(decoding: UnsafeBufferPointer(start: found, count: Int(count)), as: UTF8.self)
        }
        #expect(chosen(["http/1.1", "h2"]) == "h2")
        #expect(chosen(["http/1.1"]) == "http/1.1")
        #expect(chosen(["spdy/1", "acme"]) == nil)
    }

    /// The name service of this test is the machine's hosts file.
    @Test func `a client is let in from the addresses that its certificate names, by number or by name`() throws {
        for (hosts, isLetIn) in [(["127.0.0.1"], true), (["localhost"], true), ([], true), (["10.1.2.3"], false)] {
            let user = try certificates.make("user-\(hosts)", hosts: hosts)
            var settings = TLSSettings.server(own)
            settings.verifiesPeer = true
            settings.authoritiesFile = user.certificateFile
            settings.checksClientAddress = true
            var clientSettings = TLSSettings.client(trusting: own)
            clientSettings.identity = user
            let loop = try EventLoop()
            let credentials = TLSCredentials(.server, settings, purpose: "this test", logger: .silent)
            let listener = try Listener(.loopback(port: 0), credentials: credentials)
            let a = try Socket.connect(to: listener.address)
            guard case .connection(let b) = listener.accept() else {
                Issue.record("no connection")
                return
            }
            let context = try TLSContext(.client, clientSettings)
            let client = try TLSEnd(
                ByteStream(a, layer: TLSLayer(connecting: a, to: "127.0.0.1", application: nil, context, loop: loop), loop: loop))
            let server = try TLSEnd(ByteStream(b, layer: listener.layer(over: b, on: loop), loop: loop))
            client.send(Array("hello".utf8))
            let limit = Clock.now + .seconds(60)
            while server.received.isEmpty, !server.isEnded, Clock.now < limit { loop.turn(until: Clock.now + .milliseconds(10)) }
            #expect(server.text == (isLetIn ? "hello" : ""), "\(hosts)")
            if !isLetIn { #expect(server.failure?.contains("matches none of its certificate's hosts (10.1.2.3)") == true) }
        }
    }

    @Test func `a client's address is compared with the names that were found for it`() {
        #expect(ClientAddressCheck.matches("m1.example.org.", ["m1.example.org"]))
        #expect(ClientAddressCheck.matches("m1.example.org", ["*.example.org"]))
        #expect(!ClientAddressCheck.matches("example.org", ["*.example.org"]))
        #expect(!ClientAddressCheck.matches("m1.example.com", ["m1.example.org", "*.example.org"]))
        #expect(!ClientAddressCheck.matches("evilexample.org", ["*.example.org"]))
    }
}
