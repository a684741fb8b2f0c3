import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway
import TestSupport
import Testing

@Suite struct CallTests {
    private typealias Kv = Etcdserverpb

    @Test func `a request reaches the service as its gRPC call, and the answer is JSON`() throws {
        let fixture = try Fixture()
        fixture.post(
            "/v3/kv/put?x=1", #" {"key":"Zm9v","value":"YmFy","prevKv":true,"new":[]} rest"#,
            "Authorization: token.1\r\nGrpc-Metadata-Hasleader: true\r\n")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let call = fixture.service.calls[0]
        #expect(call.path == "/etcdserverpb.KV/Put" && call.token == "token.1" && call.hasLeader && call.isTranslated)
        let request = try Kv.PutRequest(decoding: call.messages[0])
        #expect(request.key == Array("foo".utf8) && request.value == Array("bar".utf8) && request.prevKv)
        fixture.server.respond(call.stream, message: Kv.PutResponse.with { $0.header = .with { $0.revision = 7 } }.encoded())
        #expect(fixture.response() == (200, #"{"header":{"revision":"7"}}"#))
        #expect(fixture.client.text.contains("\r\nContent-Type: application/json\r\n") && !fixture.client.text.contains("Connection: close"))
    }

    @Test func `only the fields that etcd's gateway passes on are metadata`() throws {
        let fixture = try Fixture()
        fixture.post("/v3beta/kv/range", "", "Token: a\r\nHasleader: true\r\n")
        fixture.post("/v3/kv/range", "{}", "Authorization: b\r\nGrpc-Metadata-Token: c\r\n")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        #expect(fixture.service.calls[0].token == nil && !fixture.service.calls[0].hasLeader && fixture.service.calls[0].messages == [[]])
        fixture.server.respond(fixture.service.calls[0].stream, message: Bytes())
        #expect(fixture.run { fixture.service.calls.count == 2 })
        #expect(fixture.service.calls[1].token == "c")
    }

    @Test(arguments: [
        (GRPCCode.unauthenticated, 401), (GRPCCode.failedPrecondition, 400), (GRPCCode.unavailable, 503), (GRPCCode.unknown, 500),
        (GRPCCode.notFound, 404),
    ])
    func `a failed call has its code, its text and the status of etcd 3.6`(code: Int, status: Int) throws {
        let fixture = try Fixture()
        fixture.post("/v3/kv/range", "{}")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        fixture.server.fail(fixture.service.calls[0].stream, code: code, message: "it \"failed\"")
        #expect(fixture.response() == (status, #"{"code":\#(code),"message":"it \"failed\"","error":"it \"failed\""}"#))
    }

    @Test func `paths and methods that lead nowhere, and calls that the service has not, say so in JSON`() throws {
        for (request, expected) in [
            ("POST /v3/kv/none", (404, #"{"code":5,"message":"Not Found"}"#)),
            ("GET /v3/kv/range", (501, #"{"code":12,"message":"Method Not Allowed"}"#)),
            ("POST /v3/lock/lock", (501, #"{"code":12,"message":"unknown service v3lockpb.Lock","error":"unknown service v3lockpb.Lock"}"#)),
        ] {
            let fixture = try Fixture()
            fixture.client.send(request + " HTTP/1.1\r\nHost: x\r\n\r\n")
            #expect(fixture.response() == expected, "\(request)")
        }
        let fixture = try Fixture(GatewaySettings(isEnabled: false))
        fixture.post("/v3/kv/range", "{}")
        #expect(fixture.run { fixture.service.plain.count == 1 })
    }

    @Test func `a message that is too long is refused before and after its text is read`() throws {
        for count in [900, 100_000] {
            let fixture = try Fixture { $0.messageBytesMax = 800 }
            fixture.post("/v3/kv/put", #"{"value":""# + String(repeating: "AAAA", count: count / 3) + #""}"#)
            #expect(fixture.response().status == 429)
            #expect(fixture.service.calls.isEmpty)
        }
        let fixture = try Fixture { $0.messageBytesMax = 800 }
        fixture.client.send("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n")
        #expect(fixture.response().status == 429)
    }

    @Test func `an answer that is too long in either form is refused with advice`() throws {
        // As text a zero byte takes six.
        for (query, bytes) in [("", 1001), ("?text=1", 900)] {
            let fixture = try Fixture {
                $0.translatedAnswerBytesMax = 1000
                $0.translatedAnswerTextBytesMax = 2000
            }
            fixture.post("/v3/kv/range" + query, "{}")
            #expect(fixture.run { fixture.service.calls.count == 1 })
            let pair = Mvccpb.KeyValue.with { $0.key = [UInt8](repeating: 0, count: bytes / 2) }
            fixture.server.respond(fixture.service.calls[0].stream, message: Kv.RangeResponse.with { $0.kvs = [pair, pair] }.encoded())
            let (status, body) = fixture.response()
            #expect(status == 429 && body.contains("use a range, which has no bound"), "\(query): \(body)")
        }
    }

    @Test func `answers that wait to become text count as unread`() throws {
        let fixture = try Fixture { ($0.outputBytesMax, $0.translationTimePerTurn) = (100_000, .nanoseconds(0)) }
        fixture.post("/v3/kv/range", "{}")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let answer = Kv.RangeResponse.with { $0.kvs = (0..<3).map { _ in .with { $0.key = [UInt8](repeating: 1, count: 80_000) } } }
        fixture.server.respond(fixture.service.calls[0].stream, message: answer.encoded())
        #expect(fixture.run { fixture.client.isClosed })
        #expect(fixture.server.unreadBytes == 0)
    }

    @Test func `with text=1 keys and values are text where they are UTF-8, in both directions`() throws {
        let fixture = try Fixture()
        fixture.post("/v3/kv/put?text=1", #"{"key":"é\n","value":{"base64":"/w=="}}"#)
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let request = try Kv.PutRequest(decoding: fixture.service.calls[0].messages[0])
        #expect(request.key == Array("é\n".utf8) && request.value == [0xFF])
        let answer = Kv.PutResponse.with {
            $0.prevKv = .with {
                $0.key = request.key
                $0.value = request.value
            }
        }
        fixture.server.respond(fixture.service.calls[0].stream, message: answer.encoded())
        #expect(fixture.response() == (200, #"{"prev_kv":{"key":"é\n","value":{"base64":"/w=="}}}"#))
    }

    @Test func `a long range is written as its parts come`() throws {
        let fixture = try Fixture()
        fixture.post("/v3/kv/range?text=1", #"{"key":"a","range_end":"c"}"#)
        #expect(fixture.run { fixture.service.calls.count == 1 })
        func row(_ key: String) -> Bytes { Kv.RangeResponse.with { $0.kvs = [.with { $0.key = Array(key.utf8) }] }.encoded() }
        let stream = fixture.service.calls[0].stream
        let first = Kv.RangeResponse.with { $0.header = .with { $0.revision = 7 } }.encoded()
        #expect(fixture.server.beginResponse(stream, length: 1000, first) != nil)
        #expect(fixture.run { fixture.client.text.contains(#"{"header":{"revision":"7"}"#) })
        #expect(fixture.server.continueResponse(stream, row("a"), isLast: false) != nil)
        #expect(fixture.server.continueResponse(stream, row("b"), isLast: false) != nil)
        #expect(fixture.server.continueResponse(stream, Kv.RangeResponse.with { $0.count = 2 }.encoded(), isLast: true) != nil)
        #expect(fixture.run { fixture.client.text.hasSuffix("0\r\n\r\n") })
        #expect(fixture.chunks.joined() == #"{"header":{"revision":"7"},"kvs":[{"key":"a"},{"key":"b"}],"count":"2"}"#)
        #expect(fixture.server.streamCount == 0)
    }

    /// A range of many megabytes held up all other clients of its loop.
    @Test func `long answers become text in turn, a piece of each`() throws {
        let fixture = try Fixture { ($0.translatedAtOnceBytes, $0.translationTimePerTurn) = (2000, .nanoseconds(0)) }
        fixture.post("/v3/kv/range?text=1", #"{"key":"a","range_end":"c"}"#)
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let answer = Kv.RangeResponse.with {
            $0.header = .with { $0.revision = 7 }
            $0.kvs = (0..<100).map { index in .with { ($0.key, $0.value) = (Array("\(index)".utf8), [UInt8](repeating: 120, count: 1000)) } }
            ($0.more, $0.count) = (true, 200)
        }
        fixture.server.respond(fixture.service.calls[0].stream, message: answer.encoded())
        #expect(fixture.run { fixture.client.text.hasSuffix("0\r\n\r\n") })
        var json = JSONWriter(.gatewayText)
        json.value(answer)
        #expect(Array(fixture.chunks.joined().utf8) == json.text)
        #expect(fixture.chunks.count > 40 && fixture.chunks.allSatisfy { $0.utf8.count < 4000 })
    }

    /// When a client did not read for a while, the next part came before the last one was text, and rows were missing.
    @Test func `the service hears of room once for each part, when all of it is text, and no more becomes text than the client reads`() throws {
        let fixture = try Fixture {
            ($0.translatedAtOnceBytes, $0.translationTimePerTurn) = (10_000, .nanoseconds(0))
            ($0.streamHighWater, $0.streamLowWater) = (50_000, 10_000)
        }
        fixture.post("/v3/kv/range?text=1", "{}")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let stream = fixture.service.calls[0].stream
        let rows = (0..<1800).map { index in
            Mvccpb.KeyValue.with { ($0.key, $0.value) = (Array("\(index)".utf8), [UInt8](repeating: 120, count: 1000)) }
        }
        let parts = [0, 600, 1200].map { first in Kv.RangeResponse.with { $0.kvs = Array(rows[first..<(first + 600)]) }.encoded() }
        for (number, part) in parts.enumerated() {
            fixture.client.isStalled = true
            if number == 0 {
                #expect(fixture.server.beginResponse(stream, length: 3 * part.count, part) != nil)
            } else {
                #expect(fixture.server.continueResponse(stream, part, isLast: number == 2) != nil)
            }
            #expect(fixture.run { fixture.server.queuedBytes(stream) > 50_000 })
            for _ in 0..<100 { fixture.loop.turn(until: Clock.now) }
            #expect(fixture.server.queuedBytes(stream) < 80_000 && fixture.service.writable == number)
            fixture.client.isStalled = false
            #expect(fixture.run { fixture.server.unreadBytes == 0 })
            for _ in 0..<10 { fixture.loop.turn(until: Clock.now) }
            #expect(fixture.service.writable == min(number + 1, 2))
        }
        #expect(fixture.run { fixture.client.received.suffix(5) == Array("0\r\n\r\n".utf8)[...] })
        var json = JSONWriter(.gatewayText)
        json.value(Kv.RangeResponse.with { $0.kvs = rows })
        #expect(Array(fixture.chunks.joined().utf8) == json.text)
    }

    @Test func `a transaction is the same text in pieces as at once`() throws {
        func row(_ byte: UInt8) -> Mvccpb.KeyValue { .with { ($0.key, $0.value) = ([byte], [UInt8](repeating: byte, count: 50)) } }
        let range = Kv.RangeResponse.with { ($0.header, $0.kvs, $0.count) = (.with { $0.revision = 3 }, [row(1), row(2)], 2) }
        let deletion = Kv.DeleteRangeResponse.with { ($0.deleted, $0.prevKvs) = (2, [row(3), row(4)]) }
        var answer = Kv.TxnResponse.with { $0.header = .with { $0.revision = 4 } }
        for depth in 0..<3 {
            let inner = answer
            answer = .with {
                ($0.header, $0.succeeded) = (.with { $0.revision = 5 }, depth == 1)
                $0.responses = [
                    .with { $0.response = .responseRange(range) }, .with { $0.response = .responsePut(.with { $0.prevKv = row(5) }) },
                    .with { $0.response = .responseRange(Kv.RangeResponse()) }, .with { $0.response = .responseTxn(inner) },
                    .with { $0.response = .responseDeleteRange(deletion) },
                ]
            }
        }
        for pieceBytes in [1, 60, 400] {
            let fixture = try Fixture { $0.translatedAtOnceBytes = pieceBytes }
            fixture.post("/v3/kv/txn", "{}")
            #expect(fixture.run { fixture.service.calls.count == 1 })
            fixture.server.respond(fixture.service.calls[0].stream, message: answer.encoded())
            #expect(fixture.run { fixture.client.text.hasSuffix("0\r\n\r\n") })
            #expect(fixture.chunks.joined() == String(decoding: answer.json(), as: UTF8.self))
        }
    }

    @Test func `the parts of a transaction's answer are put together`() throws {
        let fixture = try Fixture()
        fixture.post("/v3/kv/txn", "{}")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let range = Kv.RangeResponse.with { $0.kvs = [.with { $0.value = [UInt8](repeating: 0, count: 300_000) }] }
        let message = Kv.TxnResponse.with { ($0.succeeded, $0.responses) = (true, [.with { $0.response = .responseRange(range) }]) }.encoded()
        let stream = fixture.service.calls[0].stream
        #expect(fixture.server.beginResponse(stream, length: message.count, message.slice(0, count: 7)) == 0)
        #expect(fixture.server.continueResponse(stream, message.slice(7, count: message.count - 7), isLast: true) != nil)
        #expect(fixture.run { fixture.client.text.hasSuffix("0\r\n\r\n") })
        let body = fixture.chunks.joined()
        #expect(body.utf8.count > 400_000 && body.hasPrefix(#"{"succeeded":true,"responses":[{"response_range":{"kvs":[{"value":"AAAA"#))
    }

    @Test func `a value that does not fit is named with its field`() throws {
        for (body, expected) in [
            (#"{"lease":"x7"}"#, #"field lease at byte 9: "x7": expected a 64-bit integer"#),
            (#"{"key":"Z"}"#, #"field key at byte 7: "Z": expected base64 text"#),
            (#"{"lease":NaN}"#, "invalid character 'N' looking for beginning of value"), (#"{"lease":1,"lease":2}"#, #"duplicate field "lease""#),
            (#"{"x":"# + String(repeating: "[", count: 200), "nested more than 100 deep"),
        ] {
            #expect(throws: JSONError.self) { try Kv.PutRequest(json: Array(body.utf8)) }
            do { _ = try Kv.PutRequest(json: Array(body.utf8)) } catch { #expect("\(error)".contains(expected), "\(error)") }
        }
    }
}
