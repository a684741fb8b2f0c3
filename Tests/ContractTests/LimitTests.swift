import EtcdBase
import EtcdHTTP
import EtcdSystem
import Lease
import MVCC
import MemberFlags
import Peer
import Raft
import Replica
import Storage
import Testing

@testable import Member

/// The constants of ours that have a row in limits.tsv.
@Suite struct LimitTests {
    private enum Value: Equatable, ExpressibleByIntegerLiteral {
        case count(Int64)
        case time(Interval)

        init(integerLiteral value: Int64) { self = .count(value) }
        init(_ count: some BinaryInteger) { self = .count(Int64(count)) }
        init(_ time: Interval) { self = .time(time) }

        /// The number that a row begins with, and its unit if it is one of time: `1572864 (1.5 MiB)`, `every 5 min to …`.
        init?(text: String) {
            guard let match = text.firstMatch(of: #/(\d+) ?(ms|s|min|h)?\b/#), let number = Int64(match.1) else { return nil }
            switch match.2 {
            case "ms": self = .time(.milliseconds(number))
            case "s": self = .time(.seconds(number))
            case "min": self = .time(.seconds(60 * number))
            case "h": self = .time(.seconds(3600 * number))
            default: self = .count(number)
            }
        }
    }

    private static var ours: [(name: String, value: Value)] {
        let replica = ReplicaConfiguration()
        let http = HTTPLimits()
        let peer = PeerLimits()
        let wal = WALLimits()
        let raft = RaftConfiguration(id: MemberID(1))
        return [
            ("max request bytes", Value(replica.maxRequestBytes)), ("max transaction operations", Value(replica.maxTxnOps)),
            ("max concurrent streams per connection", Value(http.concurrentStreamsMax)),
            ("keepalive min interval allowed from client", Value(http.keepaliveMinTime)),
            ("server keepalive interval", Value(http.keepaliveInterval)), ("server keepalive timeout", Value(http.keepaliveTimeout)),
            ("file descriptors kept back", Value(DescriptorBudget.keptBack)), ("backend quota, flag value 0", Value(replica.quotaBytes)),
            ("snapshot count", Value(replica.snapshotCount)), ("catch-up entries kept after compaction", Value(replica.catchUpEntries)),
            ("in-flight append messages per follower", Value(raft.inflightMessagesMax)), ("append message size", Value(raft.messageBytesMax)),
            ("heartbeat interval", Value(replica.tick)), ("election timeout", Value(replica.electionTimeout)),
            ("learners in the cluster", Value(replica.maxLearners)), ("stream read/write timeout", Value(peer.readTimeout)),
            ("stream read/write timeout", Value(peer.writeTimeout)), ("pipeline queue / workers", Value(peer.pipelineQueueMax)),
            ("message stream frame", Value(peer.codec.frameBytesMax)), ("/leases body", Value(peer.leaseRequestBytesMax)),
            ("downgrade check interval", Value(replica.downgradeCheckInterval)), ("maximum TTL", .time(.seconds(Lessor.maximumTTL))),
            ("expiry scan", Value(Lessor.expiryRound)), ("compaction batch", Value(EtcdConfiguration().compactionBatchLimit)),
            ("compaction hashes remembered", Value(CompactionHashes.countMax)), ("commit interval", Value(replica.commitInterval)),
            ("commit batch", Value(replica.commitOperations)), ("progress notification interval", Value(replica.progressInterval)),
            ("snapshot stream chunk", Value(SnapshotTransfer.chunkBytes)), ("WAL segment", Value(wal.segmentBytes)),
            ("max WAL files", Value(wal.segmentsKept)), ("max .snap files", Value(wal.snapshotsKept)),
        ]
    }

    @Test func `a limit that the contract names has the contract's value`() throws {
        let rows = try ContractTable("limits.tsv").rows
        for (name, value) in Self.ours {
            // A limit that changed between releases has a row for each value.
            let values = rows.filter { $0["name"] == name }.map { Value(text: $0["value"]) }
            #expect(values.contains(value), "\(name): \(value) is not among \(values)")
        }
    }

    @Test func `a message may be as much longer than the largest request as the contract says`() throws {
        let row = try #require(try ContractTable("limits.tsv").rows.first { $0["name"] == "gRPC receive limit" })
        #expect(row["value"].contains("max-request-bytes + \(HTTPLimits().messageBytesMax - ReplicaConfiguration().maxRequestBytes) "))
    }
}
