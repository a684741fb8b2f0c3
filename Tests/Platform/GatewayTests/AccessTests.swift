import EtcdBase
import EtcdHTTP
import Gateway
import TestSupport
import Testing

/// Requests that web pages send.
@Suite struct AccessTests {
    private func answer(_ sites: SiteRules, _ request: String, _ fields: String, isSecure: Bool = false) throws -> (status: Int, head: String) {
        let fixture = try Fixture(GatewaySettings(sites: sites), isSecure: isSecure)
        let host = fields.contains("Host:") ? "" : "Host: 10.0.0.1:2379\r\n"
        fixture.client.send("\(request) HTTP/1.1\r\n\(host)\(fields.isEmpty ? "" : fields + "\r\n")Content-Length: 2\r\n\r\n{}")
        #expect(fixture.run { !fixture.service.calls.isEmpty || !fixture.service.plain.isEmpty || !fixture.client.text.isEmpty })
        if let call = fixture.service.calls.first { fixture.server.respond(call.stream, message: Bytes()) }
        if let stream = fixture.service.plainStreams.first { fixture.server.respond(stream, status: 200, headers: [], body: Bytes()) }
        return (fixture.response().status, fixture.client.text)
    }

    private let requests = ["POST /v3/kv/put", "OPTIONS /v3/kv/put", "GET /v2/keys/a", "PUT /v2/keys/a", "GET /debug/vars", "OPTIONS /version"]

    /// A form on any page could write to a member on the reader's machine.
    @Test(arguments: [
        ("", 200), ("Content-Type: application/x-www-form-urlencoded", 200), ("Sec-Fetch-Site: none", 200), ("Origin: http://10.0.0.1:2379", 200),
        ("Origin: http://evil.example", 403), ("Origin: null", 403), ("Origin: http://10.0.0.1:8080", 403), ("Origin: https://good.example", 403),
        ("Origin: http://evil.example\r\nContent-Type: application/json", 403), ("Sec-Fetch-Site: cross-site", 403),
        ("Sec-Fetch-Site: same-site", 403),
    ])
    func `CVE-2018-1098: a foreign page is refused unless --cors lists it, and curl is served`(fields: String, expected: Int) throws {
        for request in requests {
            #expect(try answer(SiteRules(), request, fields).status == expected, "\(request)")
            #expect(try answer(SiteRules(cors: ["https://good.example"]), request, fields).status == (fields.contains("good") ? 200 : expected))
            #expect(try answer(SiteRules(cors: ["*"]), request, fields).status == 200)
        }
    }

    /// The page's host name was made to point to the member.
    @Test(arguments: [
        ("User-Agent: curl/8", 200), ("User-Agent: node\r\nSec-Fetch-Mode: cors", 200), ("User-Agent: Mozilla/5.0 PowerShell/7.4", 200),
        ("User-Agent: Mozilla/5.0", 421), ("Origin: http://evil.example", 421), ("Sec-Fetch-Site: same-origin", 421), ("Sec-Fetch-Dest: empty", 421),
    ])
    func `CVE-2018-1099: a browser under an unlisted name is refused, unless it uses TLS`(sign: String, expected: Int) throws {
        let fields = "Host: evil.example\r\n\(sign)"
        for request in requests {
            #expect(try answer(SiteRules(), request, fields).status == expected, "\(request)")
            #expect(try answer(SiteRules(), request, fields, isSecure: true).status == 200)
            for list in [["*"], ["*", "Evil.example"], ["*", "*.example"], ["evil.example"]] {
                #expect(try answer(SiteRules(hostWhitelist: list), request, fields).status == 200)
            }
            #expect(try answer(SiteRules(ownNames: ["evil.example"]), request, fields).status == 200)
        }
    }

    @Test(arguments: [("member:2379", 200), ("MEMBER", 200), ("evil.example:2379", 421), ("", 421), ("[::1]:2379", 200), ("[::2]:2379", 421)])
    func `a list of hosts without a star also limits programs, as in etcd`(host: String, expected: Int) throws {
        let sites = SiteRules(hostWhitelist: ["member", "::1"])
        #expect(try answer(sites, "OPTIONS /v3/kv/put", "Host: \(host)").status == expected)
        #expect(try answer(sites, "OPTIONS /v3/kv/put", "Host: \(host)", isSecure: true).status == 200)
    }

    @Test func `a listed page may use any host name`() throws {
        let fields = "Host: etcd.example\r\nOrigin: https://good.example"
        #expect(try answer(SiteRules(cors: ["https://good.example"]), "POST /v3/kv/put", fields).status == 200)
    }

    @Test(arguments: ["Origin: http://evil.example", "Host: evil.example\r\nUser-Agent: Mozilla/5.0"])
    func `the health checks, the version and the metrics always answer, and no foreign page may read them`(fields: String) throws {
        for path in ["/health?serializable=true", "/livez", "/readyz/linearizable_read", "/version", "/metrics"] {
            let (status, head) = try answer(SiteRules(), "GET \(path)", fields)
            #expect(status == 200 && !head.contains("Access-Control"), "\(path)")
        }
        for path in ["/readyz/..%2fv2/keys", "/metrics/x", "/v2/keys/metrics"] {
            #expect(try answer(SiteRules(), "GET \(path)", fields).status >= 400)
        }
    }

    @Test func `only pages of listed origins may read the answers`() throws {
        for request in requests {
            #expect(try !answer(SiteRules(), request, "").head.contains("Access-Control"))
            #expect(try answer(SiteRules(cors: ["*"]), request, "").head.contains("\r\nAccess-Control-Allow-Origin: *\r\n"))
            let head = try answer(SiteRules(cors: ["http://a", "http://b"]), request, "Origin: http://b").head
            #expect(head.contains("\r\nAccess-Control-Allow-Origin: http://b\r\n"))
            #expect(head.contains("\r\nAccess-Control-Allow-Headers: accept, content-type, authorization\r\n"))
        }
    }
}
