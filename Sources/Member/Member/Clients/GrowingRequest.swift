import EtcdSystem
import EtcdWire
import MVCC
import Replica
import StateMachine

/// The requests that a member rejects when its keys and leases nearly fill the memory. Deletions and compactions still pass, and so do reads.
enum GrowingRequest {
    static var refusal: String { CallError.noMemoryForData(shortage: MemoryLimit.ofProcess.shortageText).text }

    static func addsData(_ method: RequestMethod, _ message: RawSpan) -> Bool {
        if method == .txn { return (try? TxnShape(message))?.hasPut ?? false }
        if method == .v2 { return ["PUT", "POST"].contains((try? Etcdserverpb.Request(decoding: message))?.method) }
        return [.put, .leaseGrant, .userAdd, .roleAdd, .roleGrantPermission].contains(method)
    }
}
