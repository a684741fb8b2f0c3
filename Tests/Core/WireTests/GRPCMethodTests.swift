import EtcdBase
import EtcdWire
import Testing

@Suite struct GRPCMethodTests {
    private func isRead(_ method: GRPCMethod, _ message: some WireMessage) -> Bool { method.isRead(message.encoded().span) }

    @Test func `a transaction is a read only if no branch writes, however deep`() {
        let read = Etcdserverpb.RequestOp.with { $0.request = .requestRange(.with { $0.key = [1] }) }
        let write = Etcdserverpb.RequestOp.with { $0.request = .requestPut(.with { $0.key = [1] }) }
        let deletion = Etcdserverpb.RequestOp.with { $0.request = .requestDeleteRange(.with { $0.key = [1] }) }
        #expect(
            isRead(
                .txn,
                Etcdserverpb.TxnRequest.with {
                    $0.success = [read]; $0.failure = [read]
                }))
        #expect(
            !isRead(
                .txn,
                Etcdserverpb.TxnRequest.with {
                    $0.success = [read]; $0.failure = [write]
                }))
        for inner in [write, deletion] {
            let nested = Etcdserverpb.RequestOp.with { $0.request = .requestTxn(.with { $0.failure = [inner] }) }
            #expect(!isRead(.txn, Etcdserverpb.TxnRequest.with { $0.success = [read, nested] }))
        }
    }

    @Test func `listing alarms is a read, and raising or ending one is not`() {
        #expect(isRead(.alarm, Etcdserverpb.AlarmRequest()))
        #expect(!isRead(.alarm, Etcdserverpb.AlarmRequest.with { $0.action = .activate }))
        #expect(!isRead(.alarm, Etcdserverpb.AlarmRequest.with { $0.action = .deactivate }))
    }

    @Test func `a keep-alive and a compaction are changes`() {
        #expect(isRead(.range, Etcdserverpb.RangeRequest()))
        #expect(!isRead(.leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest()))
        #expect(!isRead(.compact, Etcdserverpb.CompactionRequest()))
    }

    @Test(arguments: [GRPCMethod.txn, .alarm])
    func `a request that decides and cannot be decoded is no read`(method: GRPCMethod) {
        let isRead = method.isRead(Bytes([0xFF]).span)
        #expect(!isRead)
    }

    @Test func `no two methods have one path or one route`() {
        let paths = GRPCMethod.allCases.flatMap { [$0.path] + $0.jsonPaths }
        #expect(Set(paths).count == paths.count)
    }

    @Test(arguments: GRPCMethod.allCases)
    func `a method of a service with keys says where they are`(method: GRPCMethod) {
        let hasKeys = [.kv, .watch, .lock, .election, .usage].contains(method.service) && method != .compact
        #expect((method.keys.request != nil) == hasKeys)
    }
}
