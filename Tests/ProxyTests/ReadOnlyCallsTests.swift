import EtcdBase
import EtcdWire
import Testing

@testable import Proxy

@Suite struct ReadOnlyCallsTests {
    private func permits(_ path: String, _ message: some WireMessage) -> Bool {
        ReadOnlyCalls.permits("/etcdserverpb." + path, message.encoded().span)
    }

    @Test func `a transaction passes only if no branch writes, however deep`() {
        let read = Etcdserverpb.RequestOp.with { $0.request = .requestRange(.with { $0.key = [1] }) }
        let write = Etcdserverpb.RequestOp.with { $0.request = .requestPut(.with { $0.key = [1] }) }
        let deletion = Etcdserverpb.RequestOp.with { $0.request = .requestDeleteRange(.with { $0.key = [1] }) }
        #expect(
            permits(
                "KV/Txn",
                Etcdserverpb.TxnRequest.with {
                    $0.success = [read]; $0.failure = [read]
                }))
        #expect(
            !permits(
                "KV/Txn",
                Etcdserverpb.TxnRequest.with {
                    $0.success = [read]; $0.failure = [write]
                }))
        for inner in [write, deletion] {
            let nested = Etcdserverpb.RequestOp.with { $0.request = .requestTxn(.with { $0.failure = [inner] }) }
            #expect(!permits("KV/Txn", Etcdserverpb.TxnRequest.with { $0.success = [read, nested] }))
        }
    }

    @Test func `alarms may be listed, not raised or ended`() {
        #expect(permits("Maintenance/Alarm", Etcdserverpb.AlarmRequest()))
        #expect(!permits("Maintenance/Alarm", Etcdserverpb.AlarmRequest.with { $0.action = .activate }))
        #expect(!permits("Maintenance/Alarm", Etcdserverpb.AlarmRequest.with { $0.action = .deactivate }))
    }

    @Test func `a keep-alive and a compaction are changes, and unknown calls do not pass`() {
        #expect(permits("KV/Range", Etcdserverpb.RangeRequest()))
        #expect(!permits("Lease/LeaseKeepAlive", Etcdserverpb.LeaseKeepAliveRequest()))
        #expect(!permits("KV/Compact", Etcdserverpb.CompactionRequest()))
        #expect(!permits("KV/Whatever", Etcdserverpb.RangeRequest()))
    }
}
