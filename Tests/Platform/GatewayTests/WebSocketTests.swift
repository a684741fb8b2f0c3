import EtcdBase
import EtcdHTTP
import EtcdWire
import Gateway
import TestSupport
import Testing

/// RFC 6455 in place of the body and response of a streaming call.
@Suite struct WebSocketTests {
    private static let upgrade =
        "Upgrade: websocket\r\nConnection: keep-alive, Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"

    private func open(_ fixture: Fixture, _ fields: String = "", path: String = "/v3/watch") {
        fixture.client.send("GET \(path) HTTP/1.1\r\nHost: member:2379\r\n\(Self.upgrade)\(fields)\r\n")
    }

    private func frame(_ first: UInt8, _ payload: [UInt8], masked: Bool = true) -> [UInt8] {
        var bytes = [first]
        let flag: UInt8 = masked ? 0x80 : 0
        if payload.count < 126 {
            bytes.append(flag | UInt8(payload.count))
        } else {
            bytes += [flag | 126, UInt8(payload.count >> 8), UInt8(payload.count & 0xFF)]
        }
        let mask: [UInt8] = masked ? [0x11, 0xF2, 0x33, 0x84] : [0, 0, 0, 0]
        if masked { bytes += mask }
        return bytes + payload.enumerated().map { $1 ^ mask[$0 & 3] }
    }

    private func text(_ text: String) -> [UInt8] { frame(0x81, Array(text.utf8)) }

    /// The frames after the response's head: first byte and payload.
    private func frames(_ fixture: Fixture) -> [(first: UInt8, payload: [UInt8])] {
        let bytes = fixture.client.received
        guard let end = bytes.indices.first(where: { bytes[$0...].starts(with: Array("\r\n\r\n".utf8)) }) else { return [] }
        var rest = bytes[(end + 4)...]
        var found: [(first: UInt8, payload: [UInt8])] = []
        while rest.count >= 2 {
            let start = rest.startIndex
            var length = Int(rest[start + 1])
            var head = 2
            if length >= 126 {
                head += length == 126 ? 2 : 8
                guard rest.count >= head else { break }
                length = rest[(start + 2)..<(start + head)].reduce(0) { $0 << 8 | Int($1) }
            }
            guard rest.count >= head + length else { break }
            found.append((rest[start], Array(rest[(start + head)..<(start + head + length)])))
            rest = rest[(start + head + length)...]
        }
        return found
    }

    private func closure(_ fixture: Fixture) -> Int? {
        frames(fixture).last { $0.first == 0x88 }.map { Int($0.payload[0]) << 8 | Int($0.payload[1]) }
    }

    @Test func `requests and answers are text messages, and fragments and pings may come between`() throws {
        let fixture = try Fixture()
        open(fixture)
        fixture.client.send(frame(0x01, Array(#"{"create_request":{"ke"#.utf8)) + frame(0x89, Array("ping".utf8)) + frame(0x00, []))
        fixture.client.send(frame(0x80, Array(#"y":"Zm9v"}}"#.utf8)))
        #expect(fixture.run { fixture.service.calls.first?.messages.count == 1 })
        #expect(fixture.client.text.hasPrefix("HTTP/1.1 101 Switching Protocols\r\n"))
        #expect(fixture.client.text.after("Sec-WebSocket-Accept: ") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")
        let call = fixture.service.calls[0]
        #expect(call.isTranslated && call.token == nil)
        #expect(try Etcdserverpb.WatchRequest(decoding: call.messages[0]).requestUnion == .createRequest(.with { $0.key = Array("foo".utf8) }))

        let reasons = ["", String(repeating: "x", count: 200), String(repeating: "y", count: 100_000)]
        for reason in reasons { fixture.server.send(call.stream, message: Etcdserverpb.WatchResponse.with { $0.cancelReason = reason }.encoded()) }
        #expect(fixture.run { frames(fixture).count == 4 })
        let received = frames(fixture)
        #expect(received[0].first == 0x8A && received[0].payload == Array("ping".utf8))
        let expected = ["{\"result\":{}}"] + reasons.dropFirst().map { "{\"result\":{\"cancel_reason\":\"\($0)\"}}" }
        #expect(received.dropFirst().map { String(decoding: $0.payload, as: UTF8.self) } == expected)
        #expect(received.dropFirst().allSatisfy { $0.first == 0x81 })

        fixture.client.send(frame(0x88, [3, 0xE8]))
        #expect(fixture.run { fixture.client.isClosed })
        #expect(closure(fixture) == 1000 && fixture.service.calls[0].isClosed && fixture.server.streamCount == 0)
    }

    @Test func `the end of a call closes the WebSocket, after the reason`() throws {
        let fixture = try Fixture()
        open(fixture)
        fixture.client.send(text(#"{"create_request":{}}"#))
        #expect(fixture.run { fixture.service.calls.count == 1 })
        fixture.server.finish(fixture.service.calls[0].stream, code: GRPCCode.unavailable, message: "etcdserver: server stopped")
        #expect(fixture.run { closure(fixture) == 1001 })
        #expect(
            frames(fixture).first?.payload
                == Array(
                    #"{"error":{"code":14,"message":"etcdserver: server stopped","grpc_code":14,"http_code":503,"http_status":"Service Unavailable"}}"#
                        .utf8))
        #expect(!fixture.client.isClosed)
        fixture.client.send(frame(0x88, [3, 0xE9]))
        #expect(fixture.run { fixture.client.isClosed })
        #expect(fixture.server.streamCount == 0)
    }

    @Test func `what breaks the rules closes the WebSocket with the reason's code`() throws {
        let long = [0x81, 0xFF] + [0x7F, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF] as [UInt8] + [0, 0, 0, 0]
        let attacks: [(String, [UInt8], Int)] = [
            ("no mask", frame(0x81, Array("{}".utf8), masked: false), 1002), ("an extension", frame(0xC1, []), 1002),
            ("an unknown opcode", frame(0x83, []), 1002), ("nothing to continue", frame(0x80, []), 1002),
            ("a message in a message", frame(0x01, []) + frame(0x81, []), 1002), ("a ping in parts", frame(0x09, []), 1002),
            ("a long ping", frame(0x89, [UInt8](repeating: 0, count: 126)), 1002), ("a frame without end", long, 1009),
            ("no JSON", text("{bad}"), 1007), ("no UTF-8", frame(0x81, Array(#"{"x":""#.utf8) + [0xFF] + Array(#""}"#.utf8)), 1007),
        ]
        for (name, bytes, code) in attacks {
            let fixture = try Fixture()
            open(fixture)
            fixture.client.send(bytes)
            #expect(fixture.run { closure(fixture) != nil })
            #expect(closure(fixture) == code, "\(name)")
            #expect(fixture.service.calls.isEmpty, "\(name)")
            fixture.client.close()
            #expect(fixture.run { fixture.server.connectionCount == 0 && fixture.server.streamCount == 0 }, "\(name)")
        }
    }

    /// Browsers let every page open WebSockets to every site, and send no request for permission before it.
    @Test func `a page of another site gets a WebSocket only if --cors names it`() throws {
        for (origin, settings, status) in [
            ("http://evil.example", GatewaySettings(), 403), ("http://member:2379", GatewaySettings(), 101),
            ("http://good.example", GatewaySettings(sites: SiteRules(cors: ["http://good.example"])), 101),
            ("http://evil.example", GatewaySettings(sites: SiteRules(cors: ["http://good.example"])), 403),
            ("http://member:2379", GatewaySettings(sites: SiteRules(hostWhitelist: ["localhost"])), 421),
        ] {
            let fixture = try Fixture(settings)
            open(fixture, "Origin: \(origin)\r\nContent-Type: application/json\r\n")
            #expect(fixture.run { fixture.client.text.contains("\r\n\r\n") })
            #expect(fixture.client.text.hasPrefix("HTTP/1.1 \(status) "), "\(origin): \(fixture.client.text)")
        }
    }

    @Test func `a page offers its token as a protocol`() throws {
        for fields in ["Sec-WebSocket-Protocol: Bearer, a.1\r\n", "Sec-WebSocket-Protocol: Bearer,a.1\r\n", "Authorization: a.1\r\n"] {
            let fixture = try Fixture()
            open(fixture, fields, path: "/v3/lease/keepalive")
            fixture.client.send(text(#"{"ID":7}"#))
            #expect(fixture.run { fixture.service.calls.count == 1 })
            #expect(fixture.service.calls[0].token == "a.1", "\(fields)")
            #expect(fixture.client.text.contains("\r\nSec-WebSocket-Protocol: Bearer\r\n") == fields.contains("Protocol"))
        }
    }

    @Test func `a request that cannot become a WebSocket is refused`() throws {
        for (path, fields, status) in [
            ("/v3/kv/put", Self.upgrade, 400), ("/v3/watch", Self.upgrade.replacing("13", with: "8"), 400),
            ("/v3/watch", Self.upgrade.replacing("dGhl", with: ""), 400), ("/v3/nothing", Self.upgrade, 404), ("/v3/watch", "", 501),
        ] {
            let fixture = try Fixture()
            fixture.client.send("GET \(path) HTTP/1.1\r\nHost: x\r\n\(fields)\r\n")
            #expect(fixture.response().status == status, "\(path) \(fields)")
            #expect(fixture.service.calls.isEmpty)
        }
    }
}
