import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Testing

/// Calls whose messages the client does not interpret, as a proxy makes them.
@Suite struct ForwardingTests {
    private final class Recorder: GRPCClientCallHandler {
        var messages: [[UInt8]] = []
        var status: GRPCStatus?

        func received(_ message: Bytes, on call: GRPCClientCall) { messages.append(message.array) }
        func ended(_ status: GRPCStatus, on call: GRPCClientCall) { self.status = status }
    }

    private static let watch = "/etcdserverpb.Watch/Watch"
    private static let put = "/etcdserverpb.KV/Put"

    @Test func `messages of a stream pass as bytes, and those from before there was a connection too`() throws {
        let fixture = try ClientFixture()
        let member = fixture.members[0]
        var received: [[UInt8]] = []
        member.onMessage = { stream, message in
            received.append(message)
            _ = member.server.send(stream, message: Bytes(message.reversed()))
        }
        let recorder = Recorder()
        let call = GRPCClientCall(Self.watch, recorder)
        call.send(Bytes([1, 2]))
        fixture.client.channel.start(call)
        call.send(Bytes([]))
        #expect(call.connection == nil)
        #expect(fixture.run { recorder.messages.count == 2 })
        call.send(Bytes([3, 4, 5]))
        #expect(fixture.run { recorder.messages.count == 3 })
        #expect(received == [[1, 2], [], [3, 4, 5]] && recorder.messages == [[2, 1], [], [5, 4, 3]])
        member.server.finish(member.streams[0], code: 7, message: "no")
        #expect(fixture.run { recorder.status == GRPCStatus(code: 7, message: "no") })
    }

    @Test func `a forwarded call carries its caller's login and not the client's own`() throws {
        let fixture = try ClientFixture()
        fixture.client.channel.login.token = "own"
        let recorder = Recorder()
        for metadata: GRPCMetadata in [["token": "caller's"], [:]] {
            let call = GRPCClientCall(Self.put, metadata: metadata, recorder)
            call.send(Bytes([]))
            call.closeSend()
            recorder.status = nil
            fixture.client.channel.start(call)
            #expect(fixture.run { recorder.status?.isOK == true })
        }
        try fixture.client.put([1], [2])
        #expect(fixture.members[0].tokens == ["caller's", nil, "own"])
    }

    @Test func `calls that wait for a member end at their deadline, when cancelled, and with the client`() throws {
        let loop = try EventLoop()
        let channel = Channel(loop, ClientConfiguration(endpoints: [Endpoint("unix:///tmp/etcd-client-test-nobody")]))
        let late = Recorder()
        let cancelled = Recorder()
        let last = Recorder()
        channel.start(GRPCClientCall(Self.put, deadline: Clock.now + .milliseconds(50), late))
        let call = GRPCClientCall(Self.put, cancelled)
        channel.start(call)
        call.cancel()
        channel.start(GRPCClientCall(Self.put, last))
        let limit = Clock.now + .seconds(60)
        while late.status == nil, Clock.now < limit { loop.turn(until: Clock.now + .milliseconds(5)) }
        #expect(late.status?.code == GRPCCode.deadlineExceeded && late.status?.mayHaveRun == false)
        #expect(late.status?.message.contains("no such file") == true, "\(String(describing: late.status))")
        #expect(last.status == nil)
        channel.close()
        #expect(last.status?.code == GRPCCode.cancelled && cancelled.status == nil)
    }

    @Test func `metadata of the client goes with every typed call`() throws {
        let fixture = try ClientFixture()
        fixture.client.metadata = ["Authorization": "of this program"]
        try fixture.client.put([1], [2])
        _ = try fixture.client.status(of: fixture.client.configuration.endpoints[0])
        fixture.client.metadata = [:]
        try fixture.client.put([1], [2])
        #expect(fixture.members[0].tokens == ["of this program", "of this program", nil])
    }

    /// What the dialer of the next test opens. Used on one thread.
    private final class Doors: @unchecked Sendable {
        var server: HTTPServer?
        var targets: [Dialer.Target] = []
    }

    @Test func `a dialer of one's own decides how members are reached`() throws {
        let fixture = try ClientFixture()
        let doors = Doors()
        var configuration = ClientConfiguration(endpoints: [Endpoint("http://10.1.2.3:2379")])
        configuration.dialer = Dialer { target, loop throws(SystemError) in
            let (near, far) = try Socket.pair()
            doors.targets.append(target)
            doors.server?.adopt(far)
            return ByteStream(near, loop: loop)
        }
        // The scripted member answers on its own loop, which has to be the client's.
        let channel = Channel(fixture.client.loop, configuration)
        doors.server = fixture.members[0].server
        var outcome: Result<Bytes, GRPCStatus>?
        channel.unary(.put, Bytes(), deadline: Clock.now + .seconds(60)) { outcome = $0 }
        #expect(fixture.run { outcome != nil })
        #expect((try? outcome?.get()) != nil && doors.targets.count == 1)
        #expect(doors.targets[0].host == "10.1.2.3" && !doors.targets[0].isSecure)
        channel.close()
    }
}
