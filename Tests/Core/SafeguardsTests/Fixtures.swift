import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine
import Storage

/// The inputs that the parts need, for member 1 of a cluster of three voters.
enum Fixtures {
    static let me: MemberID = MemberID(1)
    static let peers: [MemberID] = [MemberID(2), MemberID(3)]
    static let start: Instant = Instant(nanoseconds: 1_000_000_000)
    static let patience: Interval = .seconds(3)

    static var membership: Membership {
        let members: [MemberRecord] = ([me] + peers).map { id in
            var member = MemberRecord(id: id, name: "m\(id)", peerURLs: ["http://m\(id):2380"])
            member.clientURLs = ["http://m\(id):2379"]
            return member
        }
        return Membership(clusterID: ClusterID(1), members: members)
    }

    static func follower() throws -> RaftNode {
        let recovered = RecoveredState(hardState: HardState(), confState: ConfState(voters: [me] + peers), entries: [], applied: .zero)
        return try RaftNode(configuration: RaftConfiguration(id: me), recovered: recovered, random: RandomSource(seed: 1))
    }

    static func emptyState(quotaBytes: Int64 = 0) throws -> ReplicatedState {
        var configuration = ReplicatedState.Configuration()
        configuration.memberID = me
        configuration.quotaBytes = quotaBytes
        let backend = try Backend(.memory(MemoryDisk()))
        return try ReplicatedState(configuration, consuming: backend, after: nil, hashSeed: 1, now: start)
    }

    /// An entry whose InternalRaftRequest has these bytes.
    static func entry(_ data: [UInt8], term: UInt64 = 2, index: UInt64 = 10) -> Entry {
        Entry(term: Term(term), index: LogIndex(index), kind: .normal, data: Bytes(data))
    }
}
