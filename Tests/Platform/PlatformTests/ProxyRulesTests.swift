import EtcdBase
import EtcdNetwork
import EtcdSystem
import Testing

@Suite struct ProxyRulesTests {
    private func proxy(_ variables: [String: String], _ server: String = "a.test:1", isSecure: Bool = true) throws -> ForwardProxy? {
        try ProxyRules { variables[$0] }.proxy(for: try #require(HostAndPort(server[...])), isSecure: isSecure)
    }

    @Test func `the scheme chooses the variable, and capitals win unless they are empty`() throws {
        let variables = ["HTTPS_PROXY": "upper:1", "https_proxy": "lower:1", "HTTP_PROXY": "", "http_proxy": "http://plain/"]
        #expect(try proxy(variables)?.description == "upper:1")
        #expect(try proxy(variables, isSecure: false)?.description == "plain:80")
        #expect(try proxy(["HTTP_PROXY": "p:1"]) == nil)
    }

    @Test(arguments: [
        ("", "localhost:1", true), ("", "127.9.9.9:1", true), ("", "[::1]:1", true), ("", "0.0.0.0:1", false), ("*", "a.test:1", true),
        ("x, A.test ", "a.TEST:1", true), ("a.test", "b.a.test:1", true), ("a.test", "ba.test:1", false), (".a.test", "a.test:1", false),
        ("*.a.test", "b.a.test:1", true), ("*.a.test", "a.test:1", false), ("a.test:2", "a.test:1", false), ("a.test:1", "a.test:1", true),
        ("10.0.0.1", "10.0.0.1:1", true), ("10.0.0.1:2", "10.0.0.1:1", false), ("10.0.0.0/9", "10.127.0.1:1", true),
        ("10.0.0.0/9", "10.128.0.1:1", false), ("fd00::/8", "[fd12::1]:1", true), ("fd00::1", "[fd00:0::1]:1", true),
        ("[fd00::1]:1", "[fd00::1]:1", true), ("0.0.0.0/0", "a.test:1", false), ("10.0.0.0/99,,:1,.", "10.0.0.1:1", false),
    ])
    func `loopback and what NO_PROXY lists are reached directly`(exceptions: String, server: String, isDirect: Bool) throws {
        #expect(try (proxy(["HTTPS_PROXY": "p:1", "no_proxy": exceptions], server) == nil) == isDirect)
    }

    @Test(arguments: ["ftp://p:1", "http://u:se/cret@p:1", "http://u:secret@p:x", "http://:"])
    func `a value that is no URL is an error that names the variable and not the value`(value: String) {
        let error = #expect(throws: Connector.Failure.self) { try proxy(["https_proxy": value]) }
        #expect(error?.description.contains("https_proxy") == true && error?.description.contains("cret") == false)
    }

    private func steps(_ handshake: inout ProxyHandshake, _ answer: [UInt8]) -> [ProxyHandshake.Step] {
        answer.map { handshake.next(after: $0) }.filter { $0 != .read }
    }

    @Test func `a tunnel is asked for with the decoded login`() throws {
        var handshake = ProxyHandshake(try #require(ForwardProxy("u:p%40@[fd00::1]:1")), to: HostAndPort("fd00::2", 5))
        let request = "CONNECT [fd00::2]:5 HTTP/1.1\r\nHost: [fd00::2]:5\r\nProxy-Authorization: Basic dTpwQA==\r\n\r\n"
        #expect(handshake.first == .send(Array(request.utf8)))
        var refused = handshake
        #expect(steps(&handshake, Array("HTTP/1.0 200 OK\r\nVia: p\r\n\r\n".utf8)) == [.done])
        #expect(steps(&refused, Array("HTTP/1.1 403 No\r\n\r\n".utf8)) == [.refused("it answers \"HTTP/1.1 403 No\"")])
    }

    @Test func `a SOCKS proxy gets the login and the server's name`() throws {
        var handshake = ProxyHandshake(try #require(ForwardProxy("socks5://u:p@proxy")), to: HostAndPort("a", 258))
        #expect(handshake.first == .send([5, 2, 0, 2]))
        #expect(steps(&handshake, [5, 2]) == [.send([1, 1, 117, 1, 112])])
        #expect(steps(&handshake, [1, 0]) == [.send([5, 1, 0, 3, 1, 97, 1, 2])])
        #expect(steps(&handshake, [5, 0, 0, 1, 0, 0, 0, 0, 0]).isEmpty)
        #expect(steps(&handshake, [0]) == [.done])
    }
}
