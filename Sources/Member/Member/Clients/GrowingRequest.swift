import EtcdBase
import EtcdPlatform
import EtcdWire
import Replica

/// The requests that a member rejects when its keys and leases nearly fill the memory. Deletions and compactions still pass, and so do reads.
enum GrowingRequest {
    static var refusal: String { "etcdserver: no memory for more keys or leases; \(MemoryLimit.ofProcess.shortageText)" }

    static func addsData(_ method: RequestMethod, _ message: RawSpan) -> Bool {
        if method == .txn { return (try? Etcdserverpb.TxnRequest(decoding: message)).map(hasPut) ?? false }
        if method == .v2 { return ["PUT", "POST"].contains((try? Etcdserverpb.Request(decoding: message))?.method) }
        return method == .put || method == .leaseGrant
    }

    private static func hasPut(_ txn: Etcdserverpb.TxnRequest) -> Bool {
        (txn.success + txn.failure).contains { operation in
            switch operation.request {
            case .requestPut: true
            case .requestTxn(let inner): hasPut(inner)
            default: false
            }
        }
    }
}
