import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import Storage
import Testing

@testable import Replica

/// What a member keeps in memory and how often it commits when little is going on.
@Suite struct OrdinaryCostTests {
    private static let kept = 2000

    private func cluster() throws -> TestCluster {
        var configuration = ReplicaConfiguration()
        configuration.sharedLogBytes = Self.kept
        return try TestCluster(3, configuration)
    }

    private func logBytes(_ member: TestMember) -> Int { member.replica?.raft.logBytes ?? 0 }

    @Test func `entries that all members have leave memory`() throws {
        let cluster = try cluster()
        try cluster.write(200, through: cluster.elect())
        cluster.advance(.seconds(1))
        for member in cluster.members { #expect((Self.kept..<Self.kept + 200).contains(logBytes(member))) }
    }

    @Test func `all members keep the entries that one lacks, so that it needs no snapshot from the next leader`() throws {
        let cluster = try cluster()
        let leader = cluster.elect()
        let (laggard, successor) = (cluster.followers[0], cluster.followers[1])
        try cluster.write(100, through: leader)
        cluster.cutOff = [laggard.id]
        try cluster.write(200, through: leader, key: "missed")
        cluster.advance(.seconds(1))
        #expect(logBytes(successor) > 5 * Self.kept)
        cluster.crash(leader)
        cluster.cutOff = []
        #expect(cluster.wait { successor.status.isLeader })
        let value = try cluster.value("missed", at: laggard)
        let installed = laggard.replica?.counters.snapshotsInstalled
        #expect(value == "199" && installed == 0)
    }

    @Test func `entries that have left memory still count for the next snapshot`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.sharedLogBytes, configuration.logBytesMax) = (Self.kept, 5 * Self.kept)
        let cluster = try TestCluster(3, configuration)
        try cluster.write(300, through: cluster.elect())
        #expect(cluster.members.allSatisfy { $0.snapshot != nil })
    }

    @Test func `a small batch waits longer for its commit than a large one`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.smallCommitInterval, configuration.smallCommitBytes) = (.seconds(1), 1000)
        let cluster = try TestCluster(1, configuration)
        let member = cluster.elect()
        func isOpen() -> Bool { (member.replica?.state.store.backend.openOperations ?? 0) > 0 }
        func write(_ bytes: Int) { cluster.send(member, .put, put("key", String(repeating: "v", count: bytes))) }
        cluster.advance(.seconds(3))
        write(10)
        #expect(!isOpen())
        write(10)
        cluster.advance(.milliseconds(800))
        #expect(isOpen())
        cluster.advance(.milliseconds(250))
        #expect(!isOpen())
        write(1000)
        cluster.advance(.milliseconds(150))
        #expect(!isOpen())
    }
}
