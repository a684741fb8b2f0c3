import EtcdBase
import EtcdWire
import Replica
import Storage
import TestSupport
import Testing

/// What the disk returns is not what was written. Nothing that was made of it may leave the member.
@Suite struct DamagedDatabaseTests {
    private typealias PB = Etcdserverpb

    /// Whoever reads the old row of a key.
    enum Reader: CaseIterable {
        case range, longRange, longComparison, sortedRange, pastRange, rangeStream, comparison, readOnlyComparison
        case put, putWithPrevious, putWithOldValue, deletion, deletionOfRange, revocation
        case watchFromHistory, watchWithPrevious
    }

    @Test(arguments: Reader.allCases)
    func `a read that meets damage ends the member, and the turn has no other effect`(reader: Reader) throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/lmdb"
        var member = try SingleMember.start(engine: Engine.open(path: path, mapBytes: 64 << 20))
        member.send(.leaseGrant, PB.LeaseGrantRequest.with { ($0.id, $0.ttl) = (5, 1000) })
        // With a lease, every write of the key needs the old row.
        member.send(.put, put("key", "as written", lease: reader == .watchWithPrevious || reader == .putWithPrevious ? 0 : 5))
        member.send(.put, put("other", "value"))
        if reader == .longRange || reader == .longComparison { for number in 0..<300 { member.send(.put, put("a\(number)", "")) } }
        if reader == .watchWithPrevious {
            member.send(.watch, PB.WatchRequest.with { $0.requestUnion = .createRequest(.with { ($0.key, $0.prevKv) = (Array("key".utf8), true) }) })
        }
        // The rows are in the database then, and not in memory.
        member.advance(.milliseconds(300))
        let (answers, fine) = (member.answers.count, member.fatal)
        #expect(fine == nil)
        try damage(path, replacing: "as written", by: "As written")

        ask(&member, as: reader)
        let (now, fatal) = (member.answers.count, member.fatal)
        #expect(now == answers)
        #expect(fatal?.hasPrefix("\(path) is damaged: the checksum of revision 2.0 in bucket key is wrong. The member ends now") == true)
    }

    private func ask(_ member: inout SingleMember, as reader: Reader) {
        let key = Array("key".utf8)
        var request = PB.RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
        switch reader {
        case .range: member.send(.range, range("key"))
        case .longRange: member.send(.range, request)
        case .longComparison:
            let compare = PB.Compare.with { ($0.key, $0.rangeEnd, $0.target, $0.result, $0.targetUnion) = ([0], [0], .value, .less, .value([255])) }
            member.send(.txn, PB.TxnRequest.with { $0.compare = [compare] })
        case .sortedRange:
            (request.sortTarget, request.sortOrder) = (.value, .descend)
            member.send(.range, request)
        case .pastRange:
            request.revision = 2
            member.send(.range, request)
        case .rangeStream: member.send(.rangeStream, request)
        case .comparison, .readOnlyComparison:
            let success = reader == .comparison ? PB.RequestOp.with { $0.request = .requestPut(put("new", "")) } : nil
            member.send(
                .txn,
                PB.TxnRequest.with {
                    $0.compare = [
                        .with { ($0.key, $0.target, $0.result, $0.targetUnion) = (key, .value, .notEqual, .value(Array("x".utf8))) }
                    ]
                    $0.success = success.map { [$0] } ?? []
                })
        case .put, .watchWithPrevious: member.send(.put, put("key", "new"))
        case .putWithPrevious:
            var put = put("key", "new")
            put.prevKv = true
            member.send(.put, put)
        case .putWithOldValue:
            var put = put("key", "")
            put.ignoreValue = true
            member.send(.put, put)
        case .deletion: member.send(.deleteRange, PB.DeleteRangeRequest.with { $0.key = key })
        case .deletionOfRange: member.send(.deleteRange, PB.DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) })
        case .revocation: member.send(.leaseRevoke, PB.LeaseRevokeRequest.with { $0.id = 5 })
        case .watchFromHistory:
            member.send(.watch, PB.WatchRequest.with { $0.requestUnion = .createRequest(.with { ($0.key, $0.startRevision) = (key, 1) }) })
        }
    }
}
