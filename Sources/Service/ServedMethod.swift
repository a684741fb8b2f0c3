/// A gRPC method that members and proxies serve. Its raw value is the number by which a server knows it.
package enum ServedMethod: UInt8, CaseIterable, Sendable {
    case range, put, deleteRange, txn, compact, rangeStream
    case watch
    case leaseGrant, leaseRevoke, leaseTimeToLive, leaseLeases, leaseKeepAlive
    case alarm, status, defragment, hash, hashKV, moveLeader, downgrade, snapshot
    case memberList, memberAdd, memberRemove, memberUpdate, memberPromote
    case authEnable, authDisable, authStatus, authenticate, userAdd, userGet, userList, userDelete, userChangePassword, userGrantRole
    case userRevokeRole, roleAdd, roleGet, roleList, roleDelete, roleGrantPermission, roleRevokePermission
    case healthCheck, healthList, healthWatch
    case lock, unlock
    case campaign, proclaim, leader, resign, observe
    case children, search, top

    /// Who may send more than one message, in the words of gRPC's metrics.
    package enum Kind: String, Sendable {
        case unary
        case fromServer = "server_stream"
        case both = "bidi_stream"
    }

    package var kind: Kind {
        switch self {
        case .leaseKeepAlive, .watch: .both
        case .snapshot, .rangeStream, .healthWatch, .observe: .fromServer
        default: .unary
        }
    }

    /// Whether a proxy may send it as a `TrackedCall`.
    package var isTrackable: Bool {
        switch self {
        case .put, .deleteRange, .txn, .compact, .leaseGrant, .leaseRevoke, .alarm, .authEnable, .authDisable, .userAdd, .userDelete,
            .userChangePassword, .userGrantRole, .userRevokeRole, .roleAdd, .roleDelete, .roleGrantPermission, .roleRevokePermission:
            true
        default: false
        }
    }

    package var service: String { String(path.dropFirst().prefix { $0 != "/" }) }

    /// Without its service, such as `Put`.
    package var name: String { String(path.dropFirst().drop { $0 != "/" }.dropFirst()) }

    /// "/service/method"
    package var path: String {
        switch self {
        case .range: "/etcdserverpb.KV/Range"
        case .put: "/etcdserverpb.KV/Put"
        case .deleteRange: "/etcdserverpb.KV/DeleteRange"
        case .txn: "/etcdserverpb.KV/Txn"
        case .compact: "/etcdserverpb.KV/Compact"
        case .rangeStream: "/etcdserverpb.KV/RangeStream"
        case .watch: "/etcdserverpb.Watch/Watch"
        case .leaseGrant: "/etcdserverpb.Lease/LeaseGrant"
        case .leaseRevoke: "/etcdserverpb.Lease/LeaseRevoke"
        case .leaseTimeToLive: "/etcdserverpb.Lease/LeaseTimeToLive"
        case .leaseLeases: "/etcdserverpb.Lease/LeaseLeases"
        case .leaseKeepAlive: "/etcdserverpb.Lease/LeaseKeepAlive"
        case .alarm: "/etcdserverpb.Maintenance/Alarm"
        case .status: "/etcdserverpb.Maintenance/Status"
        case .defragment: "/etcdserverpb.Maintenance/Defragment"
        case .hash: "/etcdserverpb.Maintenance/Hash"
        case .hashKV: "/etcdserverpb.Maintenance/HashKV"
        case .moveLeader: "/etcdserverpb.Maintenance/MoveLeader"
        case .downgrade: "/etcdserverpb.Maintenance/Downgrade"
        case .snapshot: "/etcdserverpb.Maintenance/Snapshot"
        case .memberList: "/etcdserverpb.Cluster/MemberList"
        case .memberAdd: "/etcdserverpb.Cluster/MemberAdd"
        case .memberRemove: "/etcdserverpb.Cluster/MemberRemove"
        case .memberUpdate: "/etcdserverpb.Cluster/MemberUpdate"
        case .memberPromote: "/etcdserverpb.Cluster/MemberPromote"
        case .authEnable: "/etcdserverpb.Auth/AuthEnable"
        case .authDisable: "/etcdserverpb.Auth/AuthDisable"
        case .authStatus: "/etcdserverpb.Auth/AuthStatus"
        case .authenticate: "/etcdserverpb.Auth/Authenticate"
        case .userAdd: "/etcdserverpb.Auth/UserAdd"
        case .userGet: "/etcdserverpb.Auth/UserGet"
        case .userList: "/etcdserverpb.Auth/UserList"
        case .userDelete: "/etcdserverpb.Auth/UserDelete"
        case .userChangePassword: "/etcdserverpb.Auth/UserChangePassword"
        case .userGrantRole: "/etcdserverpb.Auth/UserGrantRole"
        case .userRevokeRole: "/etcdserverpb.Auth/UserRevokeRole"
        case .roleAdd: "/etcdserverpb.Auth/RoleAdd"
        case .roleGet: "/etcdserverpb.Auth/RoleGet"
        case .roleList: "/etcdserverpb.Auth/RoleList"
        case .roleDelete: "/etcdserverpb.Auth/RoleDelete"
        case .roleGrantPermission: "/etcdserverpb.Auth/RoleGrantPermission"
        case .roleRevokePermission: "/etcdserverpb.Auth/RoleRevokePermission"
        case .healthCheck: "/grpc.health.v1.Health/Check"
        case .healthList: "/grpc.health.v1.Health/List"
        case .healthWatch: "/grpc.health.v1.Health/Watch"
        case .lock: "/v3lockpb.Lock/Lock"
        case .unlock: "/v3lockpb.Lock/Unlock"
        case .campaign: "/v3electionpb.Election/Campaign"
        case .proclaim: "/v3electionpb.Election/Proclaim"
        case .leader: "/v3electionpb.Election/Leader"
        case .resign: "/v3electionpb.Election/Resign"
        case .observe: "/v3electionpb.Election/Observe"
        case .children: "/usagepb.Usage/Children"
        case .search: "/usagepb.Usage/Search"
        case .top: "/usagepb.Usage/Top"
        }
    }
}
