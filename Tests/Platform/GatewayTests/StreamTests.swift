import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway
import TestSupport
import Testing

@Suite struct StreamTests {
    private func event(_ id: Int64) -> Bytes { Etcdserverpb.WatchResponse.with { $0.watchID = id }.encoded() }

    @Test func `requests are served while the body arrives, and answers are lines`() throws {
        let fixture = try Fixture()
        fixture.client.send("POST /v3/watch HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
        func chunk(_ text: String) { fixture.client.send(String(text.utf8.count, radix: 16) + "\r\n" + text + "\r\n") }
        chunk(#"{"create_request":{"#)
        chunk(#""key":"Zm9v"}} "#)
        #expect(fixture.run { fixture.service.calls.first?.messages.count == 1 })
        let stream = fixture.service.calls[0].stream
        let request = try Etcdserverpb.WatchRequest(decoding: fixture.service.calls[0].messages[0])
        #expect(request.requestUnion == .createRequest(.with { $0.key = Array("foo".utf8) }))
        fixture.server.send(stream, message: event(1))
        #expect(fixture.run { fixture.client.text.contains("{\"result\":{\"watch_id\":\"1\"}}\n") })
        chunk(#"{"progress_request":{}}{"cancel_request":{"watch_id":"1"}}"#)
        #expect(fixture.run { fixture.service.calls[0].messages.count == 3 })

        fixture.client.send("0\r\n\r\n")
        #expect(fixture.run { fixture.service.calls[0].isHalfClosed })
        let whole = event(300)
        fixture.server.send(stream, head: whole.slice(0, count: 1), shared: whole.slice(1, count: whole.count - 1))
        #expect(fixture.run { fixture.client.text.contains("{\"result\":{\"watch_id\":\"300\"}}\n") })
        fixture.server.finish(stream, code: GRPCCode.unavailable, message: "etcdserver: server stopped")
        #expect(
            fixture.run {
                fixture.client.text.hasSuffix(
                    "{\"error\":{\"code\":14,\"message\":\"etcdserver: server stopped\",\"grpc_code\":14,\"http_code\":503,\"http_status\":\"Service Unavailable\"}}\n\r\n0\r\n\r\n"
                )
            })
        #expect(!fixture.service.calls[0].isClosed && fixture.server.streamCount == 0)
    }

    /// Clients such as etcd3gw and APISIX read a chunk and take it for a message.
    @Test func `each message is one chunk, also those that come together and those that are long`() throws {
        let fixture = try Fixture()
        fixture.post("/v3/watch", #"{"create_request":{}}"#)
        #expect(fixture.run { fixture.service.calls.count == 1 })
        let stream = fixture.service.calls[0].stream
        let long = Etcdserverpb.WatchResponse.with { $0.cancelReason = String(repeating: "x", count: 300_000) }.encoded()
        for message in [event(1), event(2), long, event(3)] { fixture.server.send(stream, message: message) }
        fixture.server.finish(stream)
        #expect(fixture.run { fixture.client.text.hasSuffix("\r\n0\r\n\r\n") })
        #expect(fixture.chunks.count == 5 && fixture.chunks.dropLast().allSatisfy { $0.hasPrefix("{\"result\":") && $0.hasSuffix("}}\n") })
    }

    @Test func `a stream that fails before its first answer has a status`() throws {
        let fixture = try Fixture()
        fixture.post("/v3/watch", #"{"create_request":{}}"#)
        #expect(fixture.run { fixture.service.calls.count == 1 })
        fixture.server.finish(fixture.service.calls[0].stream, code: GRPCCode.permissionDenied, message: "no")
        #expect(
            fixture.response() == (
                403, "{\"error\":{\"code\":7,\"message\":\"no\",\"grpc_code\":7,\"http_code\":403,\"http_status\":\"Forbidden\"}}\n"
            ))
    }

    @Test(arguments: ["", " \n", "{bad", #"{"create_request":"#, "x"])
    func `a watch without a request, or with one that cannot be read, is refused at once`(body: String) throws {
        let fixture = try Fixture()
        fixture.post("/v3/watch", body)
        #expect(fixture.response().status == 400)
        #expect(fixture.service.calls.isEmpty)
    }

    @Test func `a request that cannot be read ends the stream with an error, and the service is told`() throws {
        let fixture = try Fixture()
        fixture.client.send("POST /v3/lease/keepalive HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n{\"ID\":7}")
        #expect(fixture.run { fixture.service.calls.first?.messages.count == 1 })
        fixture.server.send(fixture.service.calls[0].stream, message: Etcdserverpb.LeaseKeepAliveResponse.with { $0.id = 7 }.encoded())
        fixture.client.send("{\"ID\":\"seven\"}")
        #expect(fixture.run { fixture.client.isClosed })
        #expect(fixture.client.text.contains("{\"result\":{\"ID\":\"7\"}}\n") && fixture.client.text.contains("field ID at byte 6: \\\"seven\\\""))
        #expect(fixture.service.calls[0].isClosed && fixture.server.streamCount == 0)
    }

    @Test(arguments: [true, false])
    func `what follows a request that was refused is not served`(isTogether: Bool) throws {
        let fixture = try Fixture()
        fixture.client.send("POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: 1021\r\n\r\n{\"create_request\":{}}")
        #expect(fixture.run { fixture.service.calls.count == 1 })
        // As long as the answer is not read, the response does not end.
        fixture.client.isStalled = true
        let large = Etcdserverpb.WatchResponse.with { $0.cancelReason = String(repeating: "x", count: 3_000_000) }.encoded()
        fixture.server.send(fixture.service.calls[0].stream, message: large)
        let rest = String(repeating: "x", count: 995)
        fixture.client.send("{bad}" + (isTogether ? rest : ""))
        #expect(fixture.run { fixture.service.calls[0].isClosed })
        if !isTogether { fixture.client.send(rest) }
        for _ in 1...10 { fixture.loop.turn(until: Clock.now + .milliseconds(1)) }
        fixture.client.isStalled = false
        #expect(fixture.run { fixture.client.isClosed })
        #expect(fixture.service.plain.isEmpty && fixture.client.text.contains("\"error\""))
    }

    @Test func `a snapshot takes one request, which may be empty`() throws {
        for body in ["", "{}", "{}{}"] {
            let fixture = try Fixture()
            fixture.post("/v3/maintenance/snapshot?text=1", body)
            #expect(fixture.run { fixture.service.calls.first?.isHalfClosed == true })
            #expect(fixture.service.calls[0].messages == [[]], "\(body)")
            let stream = fixture.service.calls[0].stream
            fixture.server.send(stream, message: Etcdserverpb.SnapshotResponse.with { $0.blob = Array("foo".utf8) }.encoded())
            fixture.server.finish(stream)
            #expect(fixture.run { fixture.client.text.hasSuffix("{\"result\":{\"blob\":\"Zm9v\"}}\n\r\n0\r\n\r\n") })
        }
    }

    @Test func `the service hears when a slow reader has room again, and when it has left`() throws {
        let fixture = try Fixture {
            $0.streamHighWater = 100_000
            $0.streamLowWater = 10_000
        }
        fixture.post("/v3/watch", #"{"create_request":{}}"#)
        #expect(fixture.run { fixture.service.calls.count == 1 })
        fixture.client.isStalled = true
        let stream = fixture.service.calls[0].stream
        let large = Etcdserverpb.WatchResponse.with { $0.cancelReason = String(repeating: "x", count: 50_000) }.encoded()
        #expect(fixture.run { fixture.server.send(stream, message: large) > 1_000_000 })
        #expect(fixture.service.writable == 0)
        fixture.client.isStalled = false
        #expect(fixture.run { fixture.service.writable == 1 })
        fixture.client.close()
        #expect(fixture.run { fixture.service.calls[0].isClosed })
    }
}
