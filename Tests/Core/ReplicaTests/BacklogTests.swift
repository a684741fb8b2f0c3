import EtcdBase
import EtcdWire
import Raft
import Synchronization
import Testing

@testable import Replica

/// The entries that wait for a member's disk take bounded memory, and the cluster continues.
@Suite struct BacklogTests {
    private static let value = String(repeating: "v", count: 1000)

    private func cluster(freeBytes: Int = 0) throws -> TestCluster {
        var configuration = ReplicaConfiguration()
        (configuration.backlogBytes, configuration.overlayBytesMax, configuration.messageBytesMax) = (5000, 2000, 2000)
        configuration.freeMemory.fitsBacklog = { $0 <= freeBytes }
        let cluster = try TestCluster(3, configuration)
        cluster.elect()
        cluster.advance(.seconds(2))
        return cluster
    }

    /// Returns how many of the puts are answered.
    @discardableResult
    private func write(_ count: Int, at member: TestMember, _ cluster: TestCluster) throws -> Int {
        let tickets = (0..<count).map { cluster.send(member, .put, put("k\($0)", Self.value)) }
        cluster.advance(.milliseconds(200))
        return try tickets.count { try member.answer($0, Etcdserverpb.PutResponse.self) != nil }
    }

    private func puts(in member: TestMember) -> Int { member.entries.count { $0.data.count > 1000 } }

    @Test(arguments: [true, false])
    func `a follower with a slow log or database falls behind, and catches up`(isLogSlow: Bool) throws {
        let cluster = try cluster()
        let (leader, slow) = (cluster.elect(), cluster.followers[0])
        if isLogSlow { slow.stallLog() } else { slow.doesCommits = false }
        #expect(try write(100, at: leader, cluster) == 100)
        let appends = cluster.messageCounts[.append, default: 0]
        cluster.advance(.seconds(2))
        #expect((5...15).contains(puts(in: slow)))
        #expect(slow.status.leader == leader.id)
        #expect(cluster.messageCounts[.append, default: 0] - appends <= 21, "one append for each heartbeat")
        slow.resumeLog(now: cluster.now)
        cluster.doJobs(slow)
        #expect(try cluster.value("k99", at: slow) == Self.value)
    }

    @Test func `a follower takes more entries while its memory is free`() throws {
        let cluster = try cluster(freeBytes: 100_000)
        let slow = cluster.followers[0]
        slow.stallLog()
        try write(100, at: cluster.elect(), cluster)
        #expect((45...80).contains(puts(in: slow)))
    }

    @Test func `entries that are durable and not committed hold nothing back`() throws {
        let cluster = try cluster()
        let leader = cluster.elect()
        cluster.lets = { $0.kind != .appendResponse }
        #expect(try write(100, at: leader, cluster) == 0)
        #expect(cluster.followers.map(puts) == [100, 100])
        cluster.kill(leader)
        cluster.lets = { _ in true }
        #expect(try cluster.value("k99", at: cluster.elect()) == Self.value)
    }

    @Test func `full followers elect a leader, and lose no acknowledged write`() throws {
        let cluster = try cluster()
        let (old, followers) = (cluster.elect(), cluster.followers)
        for follower in followers { follower.doesCommits = false }
        let answered = try write(100, at: old, cluster)
        #expect((5...15).contains(answered))
        cluster.kill(old)
        #expect(cluster.wait { cluster.leader != nil })
        for follower in followers { cluster.doJobs(follower) }
        for follower in followers { #expect(try cluster.value("k\(answered - 1)", at: follower) == Self.value) }
        #expect(try write(20, at: followers[0], cluster) == 20)
    }

    @Test func `a full follower accepts a snapshot`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.backlogBytes, configuration.snapshotCount, configuration.catchUpEntries) = (5000, 20, 5)
        configuration.freeMemory.fitsBacklog = { _ in false }
        let cluster = try TestCluster(3, configuration)
        let (leader, slow) = (cluster.elect(), cluster.followers[0])
        cluster.advance(.seconds(2))
        slow.stallLog()
        try write(15, at: leader, cluster)
        cluster.cutOff = [slow.id]
        try write(100, at: leader, cluster)
        leader.step(.unreachable(slow.id), now: cluster.now)
        cluster.cutOff = []
        #expect(cluster.wait { !slow.received.isEmpty })
        slow.resumeLog(now: cluster.now)
        #expect(try cluster.value("k99", at: slow) == Self.value)
    }

    @Test func `a leader drops the entries that it keeps for a follower before it refuses a write`() throws {
        let logBytes = Atomic(0)
        var configuration = ReplicaConfiguration()
        (configuration.logBytesMax, configuration.sharedLogBytes) = (500_000, 0)
        configuration.freeMemory.roomBeside = { _ in logBytes.exchange(0, ordering: .relaxed) > 3_000_000 ? -1 : 0 }
        let cluster = try TestCluster(3, configuration)
        let (leader, slow) = (cluster.elect(), cluster.followers[0])
        // Enough keys for a reserve, without which the memory is not measured.
        for round in 0..<250 {
            let puts = (0..<128).map { number in Etcdserverpb.RequestOp.with { $0.request = .requestPut(put("\(round)/\(number)", "")) } }
            cluster.send(leader, .txn, Etcdserverpb.TxnRequest.with { $0.success = puts })
        }
        (cluster.heldSnapshots, cluster.cutOff) = ([], [slow.id])
        for number in 0..<100 {
            if number == 20 { cluster.cutOff = [] }
            cluster.advance(.milliseconds(100))
            logBytes.store(leader.replica?.raft.logBytes ?? 0, ordering: .relaxed)
            #expect(try cluster.call(leader, .put, put("k", String(repeating: "v", count: 100_000)), Etcdserverpb.PutResponse.self) != nil)
        }
        #expect(cluster.heldSnapshots?.isEmpty == false)
    }

    @Test func `a leader with a slow database makes its followers' clients wait`() throws {
        let cluster = try cluster()
        let (leader, follower) = (cluster.elect(), cluster.followers[0])
        leader.doesCommits = false
        #expect((5...15).contains(try write(100, at: follower, cluster)))
        cluster.doJobs(leader)
        #expect(try cluster.value("k99", at: follower) == Self.value)
        #expect(leader.status.isLeader)
    }

    @Test func `a full leader whose database stalls hands over`() throws {
        let cluster = try cluster()
        let (leader, follower) = (cluster.elect(), cluster.followers[0])
        leader.doesCommits = false
        try write(100, at: follower, cluster)
        #expect(cluster.wait { cluster.leader.map { $0.id != leader.id } ?? false })
        #expect(try write(20, at: follower, cluster) == 20)
    }
}
