import EtcdBase
import EtcdWire
import Raft
import Replica
import Safeguards
import Testing

/// Earlier releases have logged requests as their clients encoded them.
@Suite struct AmbiguousEntryTests {
    /// An InternalRaftRequest that deletes the key "a", with an explicit empty range_end.
    private static let ambiguousDeletion: [UInt8] = [0x2A, 5, 0x0A, 1, 0x61, 0x12, 0]
    private static let notPossible = 2
    private static let canonicalDeletion: [UInt8] = [0x2A, 3, 0x0A, 1, 0x61]

    private func start(after deletion: [UInt8], turns: Int) throws -> SingleMember {
        var earlier = try SingleMember.start()
        for key: UInt8 in [0x61, 0x62] { earlier.send(.put, Etcdserverpb.PutRequest.with { $0.key = [key] }) }
        let last = try #require(earlier.log.last)
        let entry = Entry(term: last.term, index: last.index.next, kind: .normal, data: Bytes(deletion))
        var configuration = ReplicaConfiguration()
        configuration.bbolt = .kept
        return try SingleMember.start(configuration, log: earlier.log + [entry], state: earlier.state, turns: turns)
    }

    @Test(arguments: [false, true])
    func `such an entry keeps its meaning, and leaves the log before a rollback is called possible`(isAmbiguous: Bool) throws {
        var member = try start(after: isAmbiguous ? Self.ambiguousDeletion : Self.canonicalDeletion, turns: 0)
        let atStart = member.replica.counters.rollbackRisk
        #expect((atStart == Self.notPossible) == isAmbiguous)
        member.savesSnapshots = true
        member.advance(.seconds(2))
        let later = member.replica.counters.rollbackRisk
        #expect(later == 0)
        let ticket = member.send(.range, Etcdserverpb.RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) })
        #expect(try member.answer(ticket, Etcdserverpb.RangeResponse.self)?.kvs.map(\.key) == [[0x62]])
    }
}
