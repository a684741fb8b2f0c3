import EtcdBase
import Testing

@testable import Raft
@testable import Replica

/// A follower takes its ticks in the turns of the leader's heartbeats.
@Suite struct FollowerTickTests {
    @Test func `an idle follower needs no turn between two heartbeats`() throws {
        let cluster = try TestCluster(3)
        cluster.elect()
        cluster.advance(.seconds(2))
        for _ in 0..<100 {
            cluster.advance(.milliseconds(10))
            let heartbeat = cluster.leader?.replica?.nextDeadline ?? .distantFuture
            let deadlines = cluster.followers.compactMap { $0.replica?.nextDeadline }
            #expect(deadlines.count == 2 && deadlines.allSatisfy { $0 > heartbeat })
        }
    }

    @Test func `a tick that has waited for a heartbeat does not count as silence, and the wait is no pause`() throws {
        let cluster = try TestCluster(3)
        let leader = cluster.elect()
        cluster.advance(.seconds(2))
        let follower = cluster.followers[0]
        var now = cluster.now
        let term = follower.status.term
        for _ in 0..<20 {
            now = now + .milliseconds(100)
            follower.step(.peer([Message(.heartbeat, from: leader.id, to: follower.id, term: term)]), now: now)
            _ = follower.turn(now: now)
        }
        let silentTicks = follower.replica?.raft.electionElapsed
        #expect(silentTicks == 0)
        let deadline = follower.replica?.nextDeadline ?? .distantFuture
        #expect(deadline > now + .milliseconds(100) && deadline < now + .milliseconds(200))
        _ = follower.turn(now: deadline)
        let ticksLater = follower.replica?.raft.electionElapsed
        #expect(ticksLater == 1)
    }

    @Test(arguments: [3, 5])
    func `followers whose election timers expire in the same tick elect a leader in the next term`(size: Int) throws {
        let cluster = try TestCluster(size)
        let old = cluster.elect()
        cluster.advance(.milliseconds(330))
        let term = old.status.term.rawValue
        for follower in cluster.followers { follower.replica?.raft.electionTimeout = 10 }
        cluster.paused = [old.id]
        #expect(try cluster.time { cluster.leader != nil } <= .milliseconds(1060))
        #expect(cluster.leader?.status.term.rawValue == term + 1)
    }
}
