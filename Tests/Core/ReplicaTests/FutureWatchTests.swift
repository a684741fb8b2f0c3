import EtcdBase
import EtcdWire
import Histories
import Replica
import Storage
import Testing

/// A watch that starts beyond the present revision either waits for it, or comes from data that the cluster no longer has.
@Suite struct FutureWatchTests {
    private func isCancelled(from start: Int64, _ configuration: ReplicaConfiguration = ReplicaConfiguration()) throws -> Bool {
        let cluster = try TestCluster(3, configuration)
        cluster.elect()
        cluster.advance(.seconds(10))
        let member = cluster.followers[0]
        let ticket = cluster.send(member, .watch, watchRequest("k", from: start))
        cluster.advance(.seconds(1))
        let responses = try member.stream(ticket, Etcdserverpb.WatchResponse.self)
        #expect(responses.first?.created == true)
        return responses.contains { $0.canceled && $0.compactRevision == 1 }
    }

    @Test(
        arguments: [
            (3, false), (500_000_001, false), (500_000_002, true), ((1 << 62) - 1, true), (1 << 62, false), (.max - 2, false), (.max, false),
        ] as [(Int64, Bool)])
    func `a watch that is far ahead is cancelled as compacted`(start: Int64, isExpected: Bool) throws {
        #expect(try isCancelled(from: start) == isExpected)
    }

    @Test(arguments: [(2, false), (3, true), (1 << 62, true), (.max - 2, false), (.max, true)] as [(Int64, Bool)])
    func `after a restore, every watch that is ahead is cancelled, except that of upstream's proxy`(start: Int64, isExpected: Bool) throws {
        var configuration = ReplicaConfiguration()
        configuration.origin = Origin(of: Backend.inMemory(), rewoundAt: 1)
        #expect(try isCancelled(from: start, configuration) == isExpected)
    }
}

func watchRequest(_ key: String, from start: Int64) -> Etcdserverpb.WatchRequest {
    .with { $0.requestUnion = .createRequest(.with { ($0.key, $0.startRevision) = (Array(key.utf8), start) }) }
}
