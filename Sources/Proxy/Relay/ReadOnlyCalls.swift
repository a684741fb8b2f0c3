import EtcdBase
import EtcdWire

/// Which calls a read-only proxy lets pass: those that change neither keys nor leases, users, members or alarms.
enum ReadOnlyCalls {
    static let reads: Set<String> = [
        "/etcdserverpb.KV/Range", "/etcdserverpb.KV/RangeStream", "/etcdserverpb.Watch/Watch",
        "/etcdserverpb.Lease/LeaseTimeToLive", "/etcdserverpb.Lease/LeaseLeases",
        "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Hash", "/etcdserverpb.Maintenance/HashKV",
        "/etcdserverpb.Maintenance/Snapshot", "/etcdserverpb.Cluster/MemberList",
        // A login makes a token, and reads need one when authentication is on.
        "/etcdserverpb.Auth/Authenticate", "/etcdserverpb.Auth/AuthStatus",
        "/etcdserverpb.Auth/UserGet", "/etcdserverpb.Auth/UserList", "/etcdserverpb.Auth/RoleGet", "/etcdserverpb.Auth/RoleList",
        "/v3electionpb.Election/Leader", "/v3electionpb.Election/Observe",
        "/usagepb.Usage/Children", "/usagepb.Usage/Search", "/usagepb.Usage/Top",
        "/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/List", "/grpc.health.v1.Health/Watch",
    ]

    /// `message` is the call's first one. One that cannot be decoded does not pass.
    static func permits(_ path: String, _ message: RawSpan) -> Bool {
        switch path {
        case "/etcdserverpb.KV/Txn":
            guard let request = try? Etcdserverpb.TxnRequest(decoding: message) else { return false }
            return isRead(request)
        case "/etcdserverpb.Maintenance/Alarm":
            guard let request = try? Etcdserverpb.AlarmRequest(decoding: message) else { return false }
            return request.action == .get
        default: return reads.contains(path)
        }
    }

    private static func isRead(_ transaction: Etcdserverpb.TxnRequest) -> Bool {
        (transaction.success + transaction.failure).allSatisfy { operation in
            switch operation.request {
            case .requestRange?, nil: true
            case .requestTxn(let inner)?: isRead(inner)
            case .requestPut?, .requestDeleteRange?: false
            }
        }
    }
}
