import EtcdBase
import Membership
import Raft
import StateMachine
import Storage
import Testing

@testable import Replica

struct RecoveryTests {
    /// After a power loss the log's last record of the commit index was missing, since it was not synced, and the database was ahead of the
    /// log. The member became leader. The other member needed a snapshot, which could not be made while the store was ahead of the applied
    /// index, so that no quorum formed again (found by the simulator, seed 488148368).
    @Test func `everything in the database counts as committed, even if the log does not say so`() throws {
        let founders = [1, 2].map { MemberRecord(id: MemberID($0), name: "m\($0)", peerURLs: ["http://m\($0):2380"]) }
        var found = FoundLog(founders: founders, me: MemberID(1))
        #expect(found.state.commit == LogIndex(2))
        found.state.commit = LogIndex(1)
        let disk = MemoryDisk()
        var backend = Backend.inMemory(disk)
        backend.setAppliedIndex(LogIndex(2), term: Term(1))
        let sealed = backend.seal()
        let batch = try #require(sealed)
        try backend.makeWriter().commit(batch)

        let now = Instant(nanoseconds: 1_000_000_000)
        let recovered = try Replica.recover(
            ReplicaConfiguration(), from: found, engine: .memory(disk), places: .init(database: "database", log: "log"),
            wallMilliseconds: 0, random: RandomSource(seed: 1), now: now)
        var replica = recovered.takeReplica()
        var effects = Effects(loops: 2)
        replica.flush(now: now, into: &effects)
        #expect(replica.appliedIndex == LogIndex(2))
    }

    @Test func `a database counts as damaged only if no read has failed for another reason`() {
        let missing = RecoveryError("a row is missing")
        #expect(RecoveryError(inDatabase: missing, after: nil).isAboutDatabase)
        #expect(RecoveryError(inDatabase: missing, after: .corrupt(path: "lmdb", reason: "a wrong checksum")).isAboutDatabase)
        let failure = RecoveryError(inDatabase: missing, after: .system(path: "lmdb", operation: "reading", reason: "out of memory"))
        #expect(!failure.isAboutDatabase && failure.description.contains("out of memory"))
    }

    @Test func `a learner that the limit has rejected does not hide the member that later got its address`() {
        var found = FoundLog(founders: [MemberRecord(id: MemberID(1), name: "m1", peerURLs: ["http://m1:2380"])], me: MemberID(1))
        func adding(_ id: UInt64, at host: String) -> ConfigurationChange {
            .init([.init(.addLearner, MemberID(id))], context: Bytes(#"{"id":\#(id),"peerURLs":["http://\#(host):2380"],"isLearner":true}"#))
        }
        func promoting(_ id: UInt64) -> ConfigurationChange {
            .init([.init(.addVoter, MemberID(id))], context: Bytes(MembershipChange.promote(MemberID(id)).context ?? ""))
        }
        // Member 3 exceeds the limit, and member 6 has the address of member 5.
        let changes = [adding(2, at: "m2"), adding(3, at: "m3"), promoting(2), adding(4, at: "m3"), promoting(4)]
        for change in changes + [adding(5, at: "m4"), adding(6, at: "m4")] {
            let index = LogIndex(UInt64(found.entries.count + 1))
            found.entries.append(Entry(term: Term(2), index: index, kind: .configurationChange, data: change.encodedV1()))
        }
        #expect(found.members.map(\.id.rawValue) == [1, 2, 4, 5])
        #expect(found.members.map(\.isLearner) == [false, false, false, true])
    }

    @Test func `a member without its database keeps what binds it, and knows the others from its log`() throws {
        let founders = [1, 2].map { MemberRecord(id: MemberID($0), name: "m\($0)", peerURLs: ["http://m\($0):2380"]) }
        var found = FoundLog(founders: founders, me: MemberID(1))
        let third = MemberRecord(id: MemberID(3), name: "", peerURLs: ["http://m3:2380"])
        let change = ConfigurationChange([.init(.addVoter, third.id)], context: Bytes(third.json))
        found.entries.append(Entry(term: Term(5), index: LogIndex(3), kind: .configurationChange, data: change.encodedV1()))
        found.state = HardState(term: Term(4), vote: MemberID(2), commit: LogIndex(2))
        let log = found.withoutDatabase()
        #expect(log.remotes.map(\.peerURLs) == (founders + [third]).map(\.peerURLs))
        #expect(log.retained?.last == LogPosition(index: LogIndex(3), term: Term(5)) && log.entries.isEmpty && log.snapshot == nil)
        // The vote was in an earlier term than the last entry.
        #expect(log.state == HardState(term: Term(5)))
        found.state.term = Term(5)
        #expect(found.withoutDatabase().state == HardState(term: Term(5), vote: MemberID(2)))
    }
}
