import EtcdBase
import EtcdWire
import Replica
import Testing

/// The memory for a member's own work.
@Suite struct OwnMemoryTests {
    private static let value = String(repeating: "v", count: 100_000)

    private static func rewrite(_ key: String) -> Etcdserverpb.PutRequest { .with { ($0.key, $0.ignoreValue) = (Array(key.utf8), true) } }

    private static func nested(_ operations: [Etcdserverpb.RequestOp], times: Int) -> Etcdserverpb.TxnRequest {
        let inner = Etcdserverpb.RequestOp.with { $0.request = .requestTxn(.with { $0.success = operations }) }
        return .with { $0.success = Array(repeating: inner, count: times) }
    }

    @Test func `applying waits for the database when short entries have changed much`() throws {
        var configuration = ReplicaConfiguration()
        configuration.overlayBytesMax = 250_000
        var member = try SingleMember.start(configuration)
        member.send(.put, put("a", Self.value))
        member.advance(.seconds(2))
        member.isPrompt = false
        let tickets = (0..<10).map { _ in member.send(.put, Self.rewrite("a")) }
        member.sync()
        let early = member.answers.count { tickets.contains($0.ticket) }
        #expect(early < tickets.count)
        member.isPrompt = true
        try member.commitBatches()
        let revisions = try tickets.map { try member.answer($0, Etcdserverpb.PutResponse.self)?.header?.revision }
        #expect(revisions == (3...12).map { $0 })
    }

    @Test func `a transaction that would write too many old values again stays out of the log`() throws {
        var configuration = ReplicaConfiguration()
        configuration.freeMemory.fitsWork = { $0 < 4_000_000 }
        var member = try SingleMember.start(configuration)
        for number in 0..<20 { member.send(.put, put("k\(number)", Self.value)) }
        member.advance(.seconds(10))
        for (count, isRefused) in [(20, true), (5, false)] {
            let entries = member.log.count
            let operations = (0..<count).map { number in Etcdserverpb.RequestOp.with { $0.request = .requestPut(Self.rewrite("k\(number)")) } }
            let ticket = member.send(.txn, Self.nested(operations, times: 1))
            let (text, added) = (member.failure(ticket)?.text ?? "", member.log.count - entries)
            #expect(text.contains("use ignore_value on fewer keys") == isRefused && added == (isRefused ? 0 : 1))
        }
    }

    /// The length of the key decides whether the request is counted before it is decoded.
    @Test(arguments: [1, 2000])
    func `the limit of operations is the same for short and long transactions`(keyBytes: Int) throws {
        var member = try SingleMember.start()
        let read = Etcdserverpb.RequestOp.with { $0.request = .requestRange(.with { $0.key = Array(repeating: 107, count: keyBytes) }) }
        for (inner, outer, isAllowed) in [(126, 2, true), (127, 2, false), (1, 127, true), (1, 128, false)] {
            let ticket = member.send(.txn, Self.nested(Array(repeating: read, count: inner), times: outer))
            let failure = member.failure(ticket)?.text
            #expect(failure == (isAllowed ? nil : "etcdserver: too many operations in txn request"), "\(inner), \(outer)")
        }
    }

    @Test func `without a reserve, deletions stop until a compaction, and a large lease is not revoked`() throws {
        var configuration = ReplicaConfiguration()
        configuration.freeMemory.fitsWork = { $0 < 1_100_000 }
        var member = try SingleMember.start(configuration)
        member.send(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 600) })
        for round in 0..<160 {
            let puts = (0..<128).map { number in Etcdserverpb.RequestOp.with { $0.request = .requestPut(put("\(round % 2)/\(number)", "")) } }
            member.send(.txn, Etcdserverpb.TxnRequest.with { $0.success = puts })
        }
        for number in 0..<6 { member.send(.put, Etcdserverpb.PutRequest.with { ($0.key, $0.lease) = (Array("l\(number)\(Self.value)".utf8), 7) }) }
        func delete(_ number: Int) -> String {
            let keys = (Array("l\(number)".utf8), Array("l\(number + 1)".utf8))
            let ticket = member.send(.deleteRange, Etcdserverpb.DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = keys })
            return member.failure(ticket)?.text ?? ""
        }
        let revocation = member.send(.leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = 7 })
        let refusal = member.failure(revocation)?.text ?? ""
        #expect(refusal.contains("delete the lease's keys first"))
        let refused = (0..<6).map { delete($0).contains("compact, and then delete") }
        #expect(refused == [false, false, false, false, true, true])
        member.send(.compact, Etcdserverpb.CompactionRequest.with { $0.revision = 171 })
        member.advance(.seconds(2))
        let again = delete(4)
        #expect(again == "")
    }

    @Test func `keys are refused before the end of their lease would not fit, and accepted again after it`() throws {
        var configuration = ReplicaConfiguration()
        configuration.freeMemory.roomBeside = { 4_000_000 - $0 }
        var member = try SingleMember.start(configuration)
        member.send(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 600) })
        func leased(_ number: Int) -> Etcdserverpb.PutRequest { .with { ($0.key, $0.lease) = (Array("\(number)\(Self.value)".utf8), 7) } }
        var refusals: [String] = []
        for number in 0..<20 {
            let ticket = member.send(.put, leased(number))
            if let text = member.failure(ticket)?.text { refusals.append(text) }
        }
        #expect((5...11).contains(refusals.count) && refusals.allSatisfy { $0.contains("no memory for more keys or leases") })
        let revocation = member.send(.leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = 7 })
        member.advance(.seconds(1))
        let again = member.send(.put, put("a", "v"))
        let failures = [member.failure(revocation)?.text, member.failure(again)?.text]
        #expect(failures == [nil, nil])
    }
}
