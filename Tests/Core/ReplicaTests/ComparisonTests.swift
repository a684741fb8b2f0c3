import EtcdBase
import EtcdWire
import Replica
import Testing

@Suite struct ComparisonTests {
    private typealias Txn = Etcdserverpb.TxnRequest

    private static let check = Txn.with { $0.compare = [.with { $0.key = Array("owner".utf8) }] }
    private static let localRead = Etcdserverpb.RequestOp.with {
        $0.request = .requestRange(.with { ($0.key, $0.serializable) = (Array("owner".utf8), true) })
    }

    private func refusalWithoutQuorum(_ txn: Txn) throws -> String? {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        cluster.cutOff = [leader.id]
        return cluster.refusal(leader, .txn, txn)
    }

    @Test func `a transaction that only compares needs a quorum`() throws {
        #expect(try refusalWithoutQuorum(Self.check) != nil)
    }

    @Test func `a nested comparison needs a quorum even beside a serializable range`() throws {
        let nested = Etcdserverpb.RequestOp.with { $0.request = .requestTxn(Self.check) }
        #expect(try refusalWithoutQuorum(.with { $0.success = [Self.localRead, nested] }) != nil)
    }

    @Test func `a comparison with only serializable ranges is answered without a quorum`() throws {
        var txn = Self.check
        txn.success = [Self.localRead]
        #expect(try refusalWithoutQuorum(txn) == nil)
    }
}
