import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Storage
import Testing

/// A transaction of 12 kB with thousands of nested ranges was proposed, and every member built its answer of 3 GiB while it applied the
/// entry, again at each start.
@Suite struct TxnCostTests {
    typealias Operation = Etcdserverpb.RequestOp

    static let refusal = "etcdserver: the transaction reads too much; nothing was changed"
    static let lostAnswer = "etcdserver: the changes were made, but the answer is too large"

    private static let everything = Operation.with { $0.request = .requestRange(.with { ($0.key, $0.rangeEnd) = ([0], [0]) }) }

    private static func write(_ key: String, _ value: String) -> Operation { .with { $0.request = .requestPut(put(key, value)) } }

    /// 400 ranges over everything, at the bottom of `depth` nested transactions.
    private static func ranges(depth: Int) -> [Operation] {
        var operations = (0..<4).map { _ in
            Operation.with { $0.request = .requestTxn(.with { $0.success = Array(repeating: everything, count: 100) }) }
        }
        for _ in 1..<depth { operations = [.with { $0.request = .requestTxn(.with { $0.success = operations }) }] }
        return operations
    }

    /// Writes 3 MiB.
    private func fill(_ member: inout SingleMember) {
        for number in 0..<3 { member.send(.put, put("large\(number)", String(repeating: "x", count: 1 << 20))) }
    }

    @Test(arguments: [1, 2, 5, 20]) func `a nested transaction that only reads stays out of the log`(depth: Int) throws {
        var member = try SingleMember.start()
        member.send(.put, put("a", "1"))
        let entries = member.log.count
        let ticket = member.send(.txn, Etcdserverpb.TxnRequest.with { $0.success = Self.ranges(depth: depth) })
        let answer = try member.answer(ticket, Etcdserverpb.TxnResponse.self)
        #expect(answer?.succeeded == true && answer?.header?.revision == 2)
        let count = member.log.count
        #expect(count == entries)
    }

    @Test(arguments: [1, 2, 5, 20]) func `a transaction that reads too much is refused before it is proposed`(depth: Int) throws {
        var member = try SingleMember.start()
        fill(&member)
        let entries = member.log.count
        let ranges = Self.ranges(depth: depth)
        for operations in [ranges, ranges + [Self.write("a", "1")]] {
            let ticket = member.send(.txn, Etcdserverpb.TxnRequest.with { $0.success = operations })
            let failure = member.failure(ticket)
            #expect(failure?.text == Self.refusal && failure?.code == 8)
        }
        let count = member.log.count
        #expect(count == entries)
    }

    @Test func `a transaction may return as much as its operations can hold by default`() throws {
        var member = try SingleMember.start()
        fill(&member)
        let request = Etcdserverpb.TxnRequest.with { $0.success = Array(repeating: Self.everything, count: 60) + [Self.write("a", "1")] }
        let ticket = member.send(.txn, request)
        let answer = try member.whole(ticket, Etcdserverpb.TxnResponse.self)
        #expect(answer?.responses.count == 61)
    }

    @Test func `a transaction whose answer has grown too large meanwhile makes its changes all the same`() throws {
        var member = try SingleMember.start()
        member.isPrompt = false
        fill(&member)
        // Nothing of this is applied yet, so that the transaction seems cheap.
        let operations = [Self.write("a", "1")] + Self.ranges(depth: 2) + [Self.write("b", "2")]
        let ticket = member.send(.txn, Etcdserverpb.TxnRequest.with { $0.success = operations })
        for _ in 0..<5 { member.sync() }
        let failure = member.failure(ticket)
        #expect(failure?.text == Self.lostAnswer && failure?.code == 8)
        let read = member.send(.range, range("b", serializable: true))
        let value = try member.answer(read, Etcdserverpb.RangeResponse.self)?.kvs.first
        #expect(value?.value == Array("2".utf8) && value?.modRevision == 5)
    }

    /// As a Go member or an older release would propose it.
    @Test func `all members make the changes of a transaction that they would not have proposed`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        for number in 0..<3 {
            _ = try cluster.call(
                leader, .put, put("large\(number)", String(repeating: "x", count: 1 << 20)), Etcdserverpb.PutResponse.self)
        }
        let entry = Etcdserverpb.InternalRaftRequest.with {
            $0.header = .with { $0.id = 12345 }
            $0.txn = .with { $0.success = [Self.write("a", "1")] + Self.ranges(depth: 3) + [Self.write("b", "2")] }
        }
        let proposal = Entry(term: .zero, index: .zero, kind: .normal, data: entry.encoded())
        leader.step(.peer([Message(.proposal, from: cluster.followers[0].id, to: leader.id, entries: [proposal])]), now: cluster.now)
        cluster.advance(.seconds(1))
        try cluster.restart(cluster.followers[0])
        cluster.advance(.seconds(1))
        for member in cluster.members {
            let value = try cluster.value("b", at: member)
            #expect(value == "2")
        }
    }
}
