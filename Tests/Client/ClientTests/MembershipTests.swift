import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Testing

@testable import EtcdClientCore

/// A channel whose members come and go.
@Suite struct MembershipTests {
    private final class Recorder: GRPCClientCallHandler {
        var status: GRPCStatus?
        func received(_ message: Bytes, on call: GRPCClientCall) {}
        func ended(_ status: GRPCStatus, on call: GRPCClientCall) { self.status = status }
    }

    private func range(_ fixture: ClientFixture, _ count: Int = 1) throws { for _ in 0..<count { _ = try fixture.client.get([1]) } }

    @Test func `calls go to members that are listed, and those that run at others may finish`() throws {
        let fixture = try ClientFixture(members: 2)
        let (first, second) = (fixture.members[0], fixture.members[1])
        let endpoints = fixture.client.configuration.endpoints
        fixture.client.channel.setEndpoints([endpoints[0]])
        try range(fixture, 4)
        #expect(first.calls.count == 4 && second.calls.isEmpty)
        let recorder = Recorder()
        let stream = GRPCClientCall("/etcdserverpb.Watch/Watch", recorder)
        fixture.client.channel.start(stream)
        #expect(fixture.run { first.streams.count == 1 })
        var isAskedToMove = false
        fixture.client.channel.onLeftOut = { isAskedToMove = true }
        fixture.client.channel.setEndpoints([endpoints[1]])
        try range(fixture, 4)
        #expect(first.calls.count == 4 && second.calls.count == 4 && recorder.status == nil)
        // A watch would stay for ever, and nobody looks after a member that is not listed.
        #expect(isAskedToMove && fixture.client.channel.hasBetterMember(than: stream.connection))
        first.server.finish(first.streams[0])
        #expect(fixture.run { recorder.status?.isOK == true })
        // The connection ends with its last call.
        #expect(fixture.run { first.server.connectionCount == 0 })
    }

    @Test func `a member that is left out gets calls only when there is no other`() throws {
        let fixture = try ClientFixture(members: 2)
        let endpoints = fixture.client.configuration.endpoints
        let channel = fixture.client.channel
        // Both connections are there once each has had a call.
        #expect(fixture.run { (try? range(fixture)) != nil && fixture.members.allSatisfy { !$0.calls.isEmpty } })
        channel.leaveOut(endpoints[0], true)
        let before = fixture.members[0].calls.count
        try range(fixture, 6)
        #expect(fixture.members[0].calls.count == before)
        channel.leaveOut(endpoints[1], true)
        try range(fixture, 6)
        #expect(fixture.members[0].calls.count > before)
    }

    @Test func `while no member can be reached, calls wait a bounded time, and then fail at once`() throws {
        let loop = try EventLoop()
        var configuration = ClientConfiguration(endpoints: [Endpoint("unix:///tmp/etcd-client-test-nobody")])
        var bound = CallQueueBound()
        bound.patience = .milliseconds(300)
        bound.callsMax = 2
        configuration.queueBound = bound
        let channel = Channel(loop, configuration)
        let recorders = (0..<4).map { _ in Recorder() }
        let began = Clock.now
        for recorder in recorders.prefix(3) { channel.start(GRPCClientCall("/etcdserverpb.KV/Put", recorder)) }
        #expect(recorders[0].status == nil && recorders[1].status == nil)
        #expect(recorders[2].status?.code == GRPCCode.unavailable, "there is room for two")
        while recorders[0].status == nil, Clock.now < began + .seconds(60) { loop.turn(until: Clock.now + .milliseconds(5)) }
        #expect(Clock.now >= began + bound.patience && recorders[1].status != nil)
        channel.start(GRPCClientCall("/etcdserverpb.KV/Put", recorders[3]))
        for recorder in recorders {
            #expect(recorder.status?.code == GRPCCode.unavailable && recorder.status?.mayHaveRun == false)
            #expect(recorder.status?.message.hasPrefix("no member can be reached: ") == true, "\(String(describing: recorder.status))")
        }
        channel.close()
    }
}
