import EtcdBase
import EtcdHTTP
import Gateway
import TestSupport
import Testing

/// Requests that web pages send.
@Suite struct AccessTests {
    private func status(_ settings: GatewaySettings, _ fields: String, isSecure: Bool = false) throws -> (status: Int, head: String) {
        let fixture = try Fixture(settings, isSecure: isSecure)
        fixture.post("/v3/kv/put", "{}", fields)
        #expect(fixture.run { !fixture.service.calls.isEmpty || !fixture.client.text.isEmpty })
        if let call = fixture.service.calls.first { fixture.server.respond(call.stream, message: Bytes()) }
        return (fixture.response().status, fixture.client.text)
    }

    /// A form on any page could write to a member on the reader's machine.
    @Test(arguments: [
        // What curl sends by default, and programs that name no type.
        ("application/x-www-form-urlencoded", "", 200), ("", "", 200),
        ("application/x-www-form-urlencoded", "Origin: http://evil.example", 403), ("", "Origin: http://evil.example", 403),
        ("application/x-www-form-urlencoded", "Origin: null", 403), ("Text/Plain; x=application/json", "Origin: https://evil.example", 403),
        ("text/plain", "Sec-Fetch-Site: cross-site", 403), ("text/plain", "Sec-Fetch-Site: none", 200),
        ("text/plain", "Origin: http://member:2379", 200), ("text/plain", "Origin: https://good.example", 403),
        // The browser has asked first.
        ("application/json", "Origin: http://evil.example", 200),
    ])
    func `CVE-2018-1098: what a foreign page can send without asking is refused, and curl is served`(type: String, from: String, expected: Int) throws
    {
        let fields = (type.isEmpty ? "" : "Content-Type: \(type)\r\n") + (from.isEmpty ? "" : "\(from)\r\n")
        #expect(try status(GatewaySettings(), fields).status == expected, "\(fields)")
        let restricted = GatewaySettings(corsOrigins: ["https://good.example"])
        #expect(try status(restricted, fields).status == (fields.contains("good") ? 200 : expected), "\(fields)")
    }

    /// The page's host name was made to point to the member.
    @Test(arguments: [("member:2379", 200), ("MEMBER", 200), ("evil.example:2379", 421), ("", 421), ("[::1]:2379", 200), ("[::2]:2379", 421)])
    func `CVE-2018-1099: a request under a host name that is not on the list is refused, unless it comes over TLS`(host: String, expected: Int) throws
    {
        let settings = GatewaySettings(hostWhitelist: ["member", "::1"])
        for (isSecure, expected) in [(false, expected), (true, 200)] {
            let fixture = try Fixture(settings, isSecure: isSecure)
            fixture.client.send("OPTIONS /v3/kv/put HTTP/1.1\r\nHost: \(host)\r\n\r\n")
            #expect(fixture.response().status == expected, "\(host)")
        }
    }

    @Test func `only pages of listed origins may read the answers`() throws {
        #expect(try status(GatewaySettings(), "").head.contains("\r\nAccess-Control-Allow-Origin: *\r\n"))
        let settings = GatewaySettings(corsOrigins: ["http://a", "http://b"])
        #expect(try status(settings, "Origin: http://b\r\n").head.contains("\r\nAccess-Control-Allow-Origin: http://b\r\n"))
        #expect(try !status(settings, "Origin: http://c\r\nContent-Type: application/json\r\n").head.contains("Access-Control"))
        #expect(try !status(settings, "").head.contains("Access-Control"))
    }

    @Test func `every path answers a browser that asks, and the gate's fields are on plain responses too`() throws {
        let fixture = try Fixture()
        fixture.client.send("OPTIONS /anything HTTP/1.1\r\nHost: x\r\n\r\n")
        #expect(fixture.response().status == 200)
        #expect(fixture.client.text.contains("\r\nAccess-Control-Allow-Headers: accept, content-type, authorization\r\n"))
        #expect(fixture.service.plain.isEmpty)
    }

    /// The v2 API takes forms from everybody, and a browser sends a form for any page.
    @Test(arguments: [
        ("PUT", "", 200), ("POST", "Origin: http://member:2379", 403), ("POST", "Origin: http://evil.example", 403), ("PUT", "Origin: null", 403),
        ("DELETE", "Sec-Fetch-Site: cross-site", 403), ("POST", "Origin: https://good.example", 200), ("GET", "Origin: http://evil.example", 200),
    ])
    func `pages of other sites neither write nor read by the v2 API, unless --cors names them`(
        method: String, from: String, expected: Int
    ) throws {
        let fixture = try Fixture(GatewaySettings(corsOrigins: ["https://good.example"]))
        fixture.client.send("\(method) /v2/keys/a HTTP/1.1\r\nHost: member:2379\r\n\(from.isEmpty ? "" : from + "\r\n")Content-Length: 0\r\n\r\n")
        #expect(fixture.run { !fixture.service.plain.isEmpty || !fixture.client.text.isEmpty })
        if let stream = fixture.service.plainStreams.first { fixture.server.respond(stream, status: 200, headers: [], body: Bytes()) }
        #expect(fixture.response().status == expected)
        #expect(fixture.client.text.contains("Access-Control-Allow-Origin") == from.contains("good"))
    }

    @Test(arguments: [(PageAccessV2.read, "GET", 200), (.read, "POST", 403), (.readAndWrite, "POST", 200)])
    func `all pages read by the v2 API if a flag asks for it, and write if --cors is a star`(access: PageAccessV2, method: String, expected: Int)
        throws
    {
        let fixture = try Fixture(GatewaySettings(pageAccessV2: access))
        fixture.client.send("\(method) /v2/keys/a HTTP/1.1\r\nHost: x\r\nOrigin: http://page.example\r\nContent-Length: 0\r\n\r\n")
        #expect(fixture.run { !fixture.service.plain.isEmpty || !fixture.client.text.isEmpty })
        if let stream = fixture.service.plainStreams.first { fixture.server.respond(stream, status: 200, headers: [], body: Bytes()) }
        #expect(fixture.response().status == expected)
        #expect(fixture.client.text.contains("\r\nAccess-Control-Allow-Origin: *\r\n"))
    }

    @Test func `by default no page of another site may ask for more of the v2 API`() throws {
        let fixture = try Fixture()
        fixture.client.send("OPTIONS /v2/keys/a HTTP/1.1\r\nHost: x\r\nOrigin: http://evil.example\r\n\r\n")
        #expect(fixture.response().status == 200)
        #expect(!fixture.client.text.contains("Access-Control"))
    }
}
