/// The table of gRPC methods. Members, proxies, the JSON gateway, the console and the client read here what a method is.
///
/// The raw value is the number by which a server knows a method. It is neither sent nor stored.
package enum GRPCMethod: UInt8, CaseIterable, Sendable {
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
    case siteState, siteMove, siteTakeOver, siteLost, siteRejoin, siteKeep

    /// Makes a row anew. `GRPCMethod+Row.swift` explains the columns, and keeps the rows.
    func makeRow() -> Row {
        switch self {
        case .range:
            Row(
                .kv, "Range", .unary, .reads, keys: (.rangeRequest, .rangeResponse), json: ["kv/range"],
                messages: (Etcdserverpb.RangeRequest.self, Etcdserverpb.RangeResponse.self))
        case .put:
            Row(
                .kv, "Put", .unary, .writes(isTrackable: true), keys: (.putRequest, .putResponse), json: ["kv/put"],
                messages: (Etcdserverpb.PutRequest.self, Etcdserverpb.PutResponse.self))
        case .deleteRange:
            Row(
                .kv, "DeleteRange", .unary, .writes(isTrackable: true), keys: (.deleteRequest, .deleteResponse), json: ["kv/deleterange"],
                messages: (Etcdserverpb.DeleteRangeRequest.self, Etcdserverpb.DeleteRangeResponse.self))
        case .txn:
            Row(
                .kv, "Txn", .unary, .readsOrWrites(isRead: Self.isReadingTxn), keys: (.txnRequest, .txnResponse), json: ["kv/txn"],
                messages: (Etcdserverpb.TxnRequest.self, Etcdserverpb.TxnResponse.self))
        case .compact:
            Row(
                .kv, "Compact", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["kv/compaction"],
                messages: (Etcdserverpb.CompactionRequest.self, Etcdserverpb.CompactionResponse.self))
        case .rangeStream:
            Row(
                .kv, "RangeStream", .serverStream(.range), .reads, keys: (.rangeRequest, .rangeStreamResponse), json: [],
                messages: (Etcdserverpb.RangeRequest.self, Etcdserverpb.RangeStreamResponse.self))
        case .watch:
            Row(
                .watch, "Watch", .bidirectional(.watch), .reads, keys: (.watchRequest, .watchResponse), json: ["watch"],
                messages: (Etcdserverpb.WatchRequest.self, Etcdserverpb.WatchResponse.self))
        case .leaseGrant:
            Row(
                .lease, "LeaseGrant", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["lease/grant"],
                messages: (Etcdserverpb.LeaseGrantRequest.self, Etcdserverpb.LeaseGrantResponse.self))
        case .leaseRevoke:
            Row(
                .lease, "LeaseRevoke", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["lease/revoke", "kv/lease/revoke"],
                messages: (Etcdserverpb.LeaseRevokeRequest.self, Etcdserverpb.LeaseRevokeResponse.self))
        case .leaseTimeToLive:
            Row(
                .lease, "LeaseTimeToLive", .unary, .reads, keys: (nil, .leaseResponse), json: ["lease/timetolive", "kv/lease/timetolive"],
                messages: (Etcdserverpb.LeaseTimeToLiveRequest.self, Etcdserverpb.LeaseTimeToLiveResponse.self))
        case .leaseLeases:
            Row(
                .lease, "LeaseLeases", .unary, .reads, keys: (nil, nil), json: ["lease/leases", "kv/lease/leases"],
                messages: (Etcdserverpb.LeaseLeasesRequest.self, Etcdserverpb.LeaseLeasesResponse.self))
        case .leaseKeepAlive:
            Row(
                .lease, "LeaseKeepAlive", .bidirectional(.keepAlive), .renews, keys: (nil, nil), json: ["lease/keepalive"],
                messages: (Etcdserverpb.LeaseKeepAliveRequest.self, Etcdserverpb.LeaseKeepAliveResponse.self))
        case .alarm:
            Row(
                .maintenance, "Alarm", .unary, .readsOrWrites(isRead: Self.isAlarmList), keys: (nil, nil), json: ["maintenance/alarm"],
                messages: (Etcdserverpb.AlarmRequest.self, Etcdserverpb.AlarmResponse.self))
        case .status:
            Row(
                .maintenance, "Status", .unary, .reads, keys: (nil, nil), json: ["maintenance/status"],
                messages: (Etcdserverpb.StatusRequest.self, Etcdserverpb.StatusResponse.self))
        case .defragment:
            Row(
                .maintenance, "Defragment", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["maintenance/defragment"],
                messages: (Etcdserverpb.DefragmentRequest.self, Etcdserverpb.DefragmentResponse.self))
        case .hash:
            Row(
                .maintenance, "Hash", .unary, .reads, keys: (nil, nil), json: ["maintenance/hash"],
                messages: (Etcdserverpb.HashRequest.self, Etcdserverpb.HashResponse.self))
        case .hashKV:
            Row(
                .maintenance, "HashKV", .unary, .reads, keys: (nil, nil), json: ["maintenance/hashkv"],
                messages: (Etcdserverpb.HashKVRequest.self, Etcdserverpb.HashKVResponse.self))
        case .moveLeader:
            Row(
                .maintenance, "MoveLeader", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["maintenance/transfer-leadership"],
                messages: (Etcdserverpb.MoveLeaderRequest.self, Etcdserverpb.MoveLeaderResponse.self))
        case .downgrade:
            Row(
                .maintenance, "Downgrade", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["maintenance/downgrade"],
                messages: (Etcdserverpb.DowngradeRequest.self, Etcdserverpb.DowngradeResponse.self))
        case .snapshot:
            Row(
                .maintenance, "Snapshot", .serverStream(.snapshot), .reads, keys: (nil, nil), json: ["maintenance/snapshot"],
                messages: (Etcdserverpb.SnapshotRequest.self, Etcdserverpb.SnapshotResponse.self))
        case .memberList:
            Row(
                .cluster, "MemberList", .unary, .reads, keys: (nil, nil), json: ["cluster/member/list"],
                messages: (Etcdserverpb.MemberListRequest.self, Etcdserverpb.MemberListResponse.self))
        case .memberAdd:
            Row(
                .cluster, "MemberAdd", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["cluster/member/add"],
                messages: (Etcdserverpb.MemberAddRequest.self, Etcdserverpb.MemberAddResponse.self))
        case .memberRemove:
            Row(
                .cluster, "MemberRemove", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["cluster/member/remove"],
                messages: (Etcdserverpb.MemberRemoveRequest.self, Etcdserverpb.MemberRemoveResponse.self))
        case .memberUpdate:
            Row(
                .cluster, "MemberUpdate", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["cluster/member/update"],
                messages: (Etcdserverpb.MemberUpdateRequest.self, Etcdserverpb.MemberUpdateResponse.self))
        case .memberPromote:
            Row(
                .cluster, "MemberPromote", .unary, .writes(isTrackable: false), keys: (nil, nil), json: ["cluster/member/promote"],
                messages: (Etcdserverpb.MemberPromoteRequest.self, Etcdserverpb.MemberPromoteResponse.self))
        case .authEnable:
            Row(
                .auth, "AuthEnable", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/enable"],
                messages: (Etcdserverpb.AuthEnableRequest.self, Etcdserverpb.AuthEnableResponse.self))
        case .authDisable:
            Row(
                .auth, "AuthDisable", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/disable"],
                messages: (Etcdserverpb.AuthDisableRequest.self, Etcdserverpb.AuthDisableResponse.self))
        case .authStatus:
            Row(
                .auth, "AuthStatus", .unary, .reads, keys: (nil, nil), json: ["auth/status"],
                messages: (Etcdserverpb.AuthStatusRequest.self, Etcdserverpb.AuthStatusResponse.self))
        // A login makes a token, but reads need one when authentication is on.
        case .authenticate:
            Row(
                .auth, "Authenticate", .unary, .reads, keys: (nil, nil), json: ["auth/authenticate"],
                messages: (Etcdserverpb.AuthenticateRequest.self, Etcdserverpb.AuthenticateResponse.self))
        case .userAdd:
            Row(
                .auth, "UserAdd", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/user/add"],
                messages: (Etcdserverpb.AuthUserAddRequest.self, Etcdserverpb.AuthUserAddResponse.self))
        case .userGet:
            Row(
                .auth, "UserGet", .unary, .reads, keys: (nil, nil), json: ["auth/user/get"],
                messages: (Etcdserverpb.AuthUserGetRequest.self, Etcdserverpb.AuthUserGetResponse.self))
        case .userList:
            Row(
                .auth, "UserList", .unary, .reads, keys: (nil, nil), json: ["auth/user/list"],
                messages: (Etcdserverpb.AuthUserListRequest.self, Etcdserverpb.AuthUserListResponse.self))
        case .userDelete:
            Row(
                .auth, "UserDelete", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/user/delete"],
                messages: (Etcdserverpb.AuthUserDeleteRequest.self, Etcdserverpb.AuthUserDeleteResponse.self))
        case .userChangePassword:
            Row(
                .auth, "UserChangePassword", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/user/changepw"],
                messages: (Etcdserverpb.AuthUserChangePasswordRequest.self, Etcdserverpb.AuthUserChangePasswordResponse.self))
        case .userGrantRole:
            Row(
                .auth, "UserGrantRole", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/user/grant"],
                messages: (Etcdserverpb.AuthUserGrantRoleRequest.self, Etcdserverpb.AuthUserGrantRoleResponse.self))
        case .userRevokeRole:
            Row(
                .auth, "UserRevokeRole", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/user/revoke"],
                messages: (Etcdserverpb.AuthUserRevokeRoleRequest.self, Etcdserverpb.AuthUserRevokeRoleResponse.self))
        case .roleAdd:
            Row(
                .auth, "RoleAdd", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/role/add"],
                messages: (Etcdserverpb.AuthRoleAddRequest.self, Etcdserverpb.AuthRoleAddResponse.self))
        case .roleGet:
            Row(
                .auth, "RoleGet", .unary, .reads, keys: (nil, nil), json: ["auth/role/get"],
                messages: (Etcdserverpb.AuthRoleGetRequest.self, Etcdserverpb.AuthRoleGetResponse.self))
        case .roleList:
            Row(
                .auth, "RoleList", .unary, .reads, keys: (nil, nil), json: ["auth/role/list"],
                messages: (Etcdserverpb.AuthRoleListRequest.self, Etcdserverpb.AuthRoleListResponse.self))
        case .roleDelete:
            Row(
                .auth, "RoleDelete", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/role/delete"],
                messages: (Etcdserverpb.AuthRoleDeleteRequest.self, Etcdserverpb.AuthRoleDeleteResponse.self))
        case .roleGrantPermission:
            Row(
                .auth, "RoleGrantPermission", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/role/grant"],
                messages: (Etcdserverpb.AuthRoleGrantPermissionRequest.self, Etcdserverpb.AuthRoleGrantPermissionResponse.self))
        case .roleRevokePermission:
            Row(
                .auth, "RoleRevokePermission", .unary, .writes(isTrackable: true), keys: (nil, nil), json: ["auth/role/revoke"],
                messages: (Etcdserverpb.AuthRoleRevokePermissionRequest.self, Etcdserverpb.AuthRoleRevokePermissionResponse.self))
        case .healthCheck:
            Row(
                .health, "Check", .unary, .reads, keys: (nil, nil), json: [],
                messages: (Grpchealth.HealthCheckRequest.self, Grpchealth.HealthCheckResponse.self))
        case .healthList:
            Row(
                .health, "List", .unary, .reads, keys: (nil, nil), json: [],
                messages: (Grpchealth.HealthListRequest.self, Grpchealth.HealthListResponse.self))
        case .healthWatch:
            Row(
                .health, "Watch", .serverStream(.health), .reads, keys: (nil, nil), json: [],
                messages: (Grpchealth.HealthCheckRequest.self, Grpchealth.HealthCheckResponse.self))
        case .lock:
            Row(
                .lock, "Lock", .unary, .waitsAndWrites, keys: (.namedRequest, .lockResponse), json: ["lock/lock"],
                messages: (V3lockpb.LockRequest.self, V3lockpb.LockResponse.self))
        case .unlock:
            Row(
                .lock, "Unlock", .unary, .writes(isTrackable: false), keys: (.unlockRequest, nil), json: ["lock/unlock"],
                messages: (V3lockpb.UnlockRequest.self, V3lockpb.UnlockResponse.self))
        case .campaign:
            Row(
                .election, "Campaign", .unary, .waitsAndWrites, keys: (.namedRequest, .leaderInSecond), json: ["election/campaign"],
                messages: (V3electionpb.CampaignRequest.self, V3electionpb.CampaignResponse.self))
        case .proclaim:
            Row(
                .election, "Proclaim", .unary, .writes(isTrackable: false), keys: (.leaderInFirst, nil), json: ["election/proclaim"],
                messages: (V3electionpb.ProclaimRequest.self, V3electionpb.ProclaimResponse.self))
        case .leader:
            Row(
                .election, "Leader", .unary, .reads, keys: (.namedRequest, .leaderResponse), json: ["election/leader"],
                messages: (V3electionpb.LeaderRequest.self, V3electionpb.LeaderResponse.self))
        case .resign:
            Row(
                .election, "Resign", .unary, .writes(isTrackable: false), keys: (.leaderInFirst, nil), json: ["election/resign"],
                messages: (V3electionpb.ResignRequest.self, V3electionpb.ResignResponse.self))
        case .observe:
            Row(
                .election, "Observe", .serverStream(.leaders), .reads, keys: (.namedRequest, .leaderResponse), json: ["election/observe"],
                messages: (V3electionpb.LeaderRequest.self, V3electionpb.LeaderResponse.self))
        // The first field of the usage calls is a namespace, which the member applies itself.
        case .children:
            Row(
                .usage, "Children", .unary, .reads, keys: (.namedRequest, nil), json: ["usage/children"],
                messages: (Usagepb.ChildrenRequest.self, Usagepb.ChildrenResponse.self))
        case .search:
            Row(
                .usage, "Search", .unary, .reads, keys: (.namedRequest, nil), json: ["usage/search"],
                messages: (Usagepb.SearchRequest.self, Usagepb.SearchResponse.self))
        case .top:
            Row(
                .usage, "Top", .unary, .reads, keys: (.namedRequest, nil), json: ["usage/top"],
                messages: (Usagepb.TopRequest.self, Usagepb.TopResponse.self))
        case .siteState: Self.siteRow("State", .reads)
        case .siteMove: Self.siteRow("Move", .writes(isTrackable: false))
        case .siteTakeOver: Self.siteRow("TakeOver", .writes(isTrackable: false))
        case .siteKeep: Self.siteRow("Keep", .writes(isTrackable: false))
        case .siteLost: Self.siteRow("Lost", .reads)
        case .siteRejoin: Self.siteRow("Rejoin", .writes(isTrackable: false))
        }
    }

    /// No JSON route: these calls are for `etcdctl site`, and a web page must not reach them.
    private static func siteRow(_ name: String, _ effect: Effect) -> Row {
        Row(.sites, name, .unary, effect, keys: (nil, nil), json: [], messages: (Sitepb.SiteRequest.self, Sitepb.SiteResponse.self))
    }
}
