import EtcdBase
import EtcdWire
import Raft
import Replica
import Testing

/// The driver calls an idle member only when `nextDeadline` has come. A deadline that is missing there is noticed with the next tick, up
/// to 100 ms late.
@Suite struct DeadlineTests {
    private static let requests: [(method: RequestMethod, bytes: Bytes)] = [
        (.put, Etcdserverpb.PutRequest.with { $0.key = [1] }.encoded()),
        (.range, Etcdserverpb.RangeRequest.with { $0.key = [1] }.encoded()),
        (.leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 1 }.encoded()),
        (.memberPromote, Etcdserverpb.MemberPromoteRequest.with { $0.id = 1 }.encoded()),
    ]

    @Test(arguments: requests.indices)
    func `on an idle member a client that waits in vain is answered exactly when its time is over`(_ position: Int) throws {
        let cluster = try TestCluster(3)
        cluster.elect()
        let member = cluster.followers[0]
        cluster.cutOff = [member.id]
        // The leader is lost, but not for so long that requests are rejected at once.
        cluster.advance(.milliseconds(2100))
        let (method, bytes) = Self.requests[position]
        let sentAt = cluster.now + .milliseconds(37)
        let ticket = member.send(method, bytes, loop: 0, now: sentAt)
        var now = sentAt
        while member.failure(ticket) == nil, now < sentAt + .seconds(10) {
            _ = member.turn(now: now)
            if member.failure(ticket) == nil { now = member.replica?.nextDeadline ?? .distantFuture }
        }
        #expect(now == sentAt + member.configuration.requestTimeout)
    }

    @Test func `a renewal that did not reach the leader is forwarded again after 50 ms`() throws {
        let cluster = try TestCluster(3)
        cluster.elect()
        let member = cluster.followers[0]
        let sentAt = cluster.now + .milliseconds(7)
        _ = member.send(.leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 1 }.encoded(), loop: 0, now: sentAt)
        _ = member.turn(now: sentAt)
        let call = try #require(member.takeCalls().first)
        member.step(.callAnswered(call.id, .unreachable("no route")), now: sentAt)
        var now = sentAt
        while member.calls.isEmpty, now < sentAt + .seconds(1) {
            _ = member.turn(now: now)
            if member.calls.isEmpty { now = member.replica?.nextDeadline ?? .distantFuture }
        }
        #expect(now == sentAt + .milliseconds(50))
    }
}
