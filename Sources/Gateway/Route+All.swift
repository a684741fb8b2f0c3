import EtcdBase
import EtcdHTTP
import EtcdWire

extension Route {
    /// All of gateway.tsv, and those of our own calls.
    static func all() -> [Route] {
        let fields = ResponseFields([("Content-Type", "application/json"), ("Grpc-Metadata-Content-Type", "application/grpc")])
        func route<Request: WireMessage, Response: WireMessage>(
            _ path: String, _ call: String, _ request: Request.Type, _ response: Response.Type, _ shape: Shape = .unary
        ) -> Route {
            Route(path: path, call: Bytes("/" + call), shape: shape, codec: Codec(request, response), fields: fields)
        }
        return [
            route("kv/range", "etcdserverpb.KV/Range", Etcdserverpb.RangeRequest.self, Etcdserverpb.RangeResponse.self),
            route("kv/put", "etcdserverpb.KV/Put", Etcdserverpb.PutRequest.self, Etcdserverpb.PutResponse.self),
            route("kv/deleterange", "etcdserverpb.KV/DeleteRange", Etcdserverpb.DeleteRangeRequest.self, Etcdserverpb.DeleteRangeResponse.self),
            route("kv/txn", "etcdserverpb.KV/Txn", Etcdserverpb.TxnRequest.self, Etcdserverpb.TxnResponse.self),
            route("kv/compaction", "etcdserverpb.KV/Compact", Etcdserverpb.CompactionRequest.self, Etcdserverpb.CompactionResponse.self),
            route("watch", "etcdserverpb.Watch/Watch", Etcdserverpb.WatchRequest.self, Etcdserverpb.WatchResponse.self, .bidirectional),
            route("lease/grant", "etcdserverpb.Lease/LeaseGrant", Etcdserverpb.LeaseGrantRequest.self, Etcdserverpb.LeaseGrantResponse.self),
            route("lease/revoke", "etcdserverpb.Lease/LeaseRevoke", Etcdserverpb.LeaseRevokeRequest.self, Etcdserverpb.LeaseRevokeResponse.self),
            route("kv/lease/revoke", "etcdserverpb.Lease/LeaseRevoke", Etcdserverpb.LeaseRevokeRequest.self, Etcdserverpb.LeaseRevokeResponse.self),
            route(
                "lease/keepalive", "etcdserverpb.Lease/LeaseKeepAlive", Etcdserverpb.LeaseKeepAliveRequest.self,
                Etcdserverpb.LeaseKeepAliveResponse.self, .bidirectional),
            route(
                "lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive", Etcdserverpb.LeaseTimeToLiveRequest.self,
                Etcdserverpb.LeaseTimeToLiveResponse.self),
            route(
                "kv/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive", Etcdserverpb.LeaseTimeToLiveRequest.self,
                Etcdserverpb.LeaseTimeToLiveResponse.self),
            route("lease/leases", "etcdserverpb.Lease/LeaseLeases", Etcdserverpb.LeaseLeasesRequest.self, Etcdserverpb.LeaseLeasesResponse.self),
            route("kv/lease/leases", "etcdserverpb.Lease/LeaseLeases", Etcdserverpb.LeaseLeasesRequest.self, Etcdserverpb.LeaseLeasesResponse.self),
            route("cluster/member/add", "etcdserverpb.Cluster/MemberAdd", Etcdserverpb.MemberAddRequest.self, Etcdserverpb.MemberAddResponse.self),
            route(
                "cluster/member/remove", "etcdserverpb.Cluster/MemberRemove", Etcdserverpb.MemberRemoveRequest.self,
                Etcdserverpb.MemberRemoveResponse.self),
            route(
                "cluster/member/update", "etcdserverpb.Cluster/MemberUpdate", Etcdserverpb.MemberUpdateRequest.self,
                Etcdserverpb.MemberUpdateResponse.self),
            route(
                "cluster/member/list", "etcdserverpb.Cluster/MemberList", Etcdserverpb.MemberListRequest.self, Etcdserverpb.MemberListResponse.self),
            route(
                "cluster/member/promote", "etcdserverpb.Cluster/MemberPromote", Etcdserverpb.MemberPromoteRequest.self,
                Etcdserverpb.MemberPromoteResponse.self),
            route("maintenance/alarm", "etcdserverpb.Maintenance/Alarm", Etcdserverpb.AlarmRequest.self, Etcdserverpb.AlarmResponse.self),
            route("maintenance/status", "etcdserverpb.Maintenance/Status", Etcdserverpb.StatusRequest.self, Etcdserverpb.StatusResponse.self),
            route(
                "maintenance/defragment", "etcdserverpb.Maintenance/Defragment", Etcdserverpb.DefragmentRequest.self,
                Etcdserverpb.DefragmentResponse.self),
            route("maintenance/hash", "etcdserverpb.Maintenance/Hash", Etcdserverpb.HashRequest.self, Etcdserverpb.HashResponse.self),
            route("maintenance/hashkv", "etcdserverpb.Maintenance/HashKV", Etcdserverpb.HashKVRequest.self, Etcdserverpb.HashKVResponse.self),
            route(
                "maintenance/snapshot", "etcdserverpb.Maintenance/Snapshot", Etcdserverpb.SnapshotRequest.self, Etcdserverpb.SnapshotResponse.self,
                .serverStream),
            route(
                "maintenance/transfer-leadership", "etcdserverpb.Maintenance/MoveLeader", Etcdserverpb.MoveLeaderRequest.self,
                Etcdserverpb.MoveLeaderResponse.self),
            route(
                "maintenance/downgrade", "etcdserverpb.Maintenance/Downgrade", Etcdserverpb.DowngradeRequest.self, Etcdserverpb.DowngradeResponse.self
            ),
            route("auth/enable", "etcdserverpb.Auth/AuthEnable", Etcdserverpb.AuthEnableRequest.self, Etcdserverpb.AuthEnableResponse.self),
            route("auth/disable", "etcdserverpb.Auth/AuthDisable", Etcdserverpb.AuthDisableRequest.self, Etcdserverpb.AuthDisableResponse.self),
            route("auth/status", "etcdserverpb.Auth/AuthStatus", Etcdserverpb.AuthStatusRequest.self, Etcdserverpb.AuthStatusResponse.self),
            route(
                "auth/authenticate", "etcdserverpb.Auth/Authenticate", Etcdserverpb.AuthenticateRequest.self, Etcdserverpb.AuthenticateResponse.self),
            route("auth/user/add", "etcdserverpb.Auth/UserAdd", Etcdserverpb.AuthUserAddRequest.self, Etcdserverpb.AuthUserAddResponse.self),
            route("auth/user/get", "etcdserverpb.Auth/UserGet", Etcdserverpb.AuthUserGetRequest.self, Etcdserverpb.AuthUserGetResponse.self),
            route("auth/user/list", "etcdserverpb.Auth/UserList", Etcdserverpb.AuthUserListRequest.self, Etcdserverpb.AuthUserListResponse.self),
            route(
                "auth/user/delete", "etcdserverpb.Auth/UserDelete", Etcdserverpb.AuthUserDeleteRequest.self, Etcdserverpb.AuthUserDeleteResponse.self),
            route(
                "auth/user/changepw", "etcdserverpb.Auth/UserChangePassword", Etcdserverpb.AuthUserChangePasswordRequest.self,
                Etcdserverpb.AuthUserChangePasswordResponse.self),
            route(
                "auth/user/grant", "etcdserverpb.Auth/UserGrantRole", Etcdserverpb.AuthUserGrantRoleRequest.self,
                Etcdserverpb.AuthUserGrantRoleResponse.self),
            route(
                "auth/user/revoke", "etcdserverpb.Auth/UserRevokeRole", Etcdserverpb.AuthUserRevokeRoleRequest.self,
                Etcdserverpb.AuthUserRevokeRoleResponse.self),
            route("auth/role/add", "etcdserverpb.Auth/RoleAdd", Etcdserverpb.AuthRoleAddRequest.self, Etcdserverpb.AuthRoleAddResponse.self),
            route("auth/role/get", "etcdserverpb.Auth/RoleGet", Etcdserverpb.AuthRoleGetRequest.self, Etcdserverpb.AuthRoleGetResponse.self),
            route("auth/role/list", "etcdserverpb.Auth/RoleList", Etcdserverpb.AuthRoleListRequest.self, Etcdserverpb.AuthRoleListResponse.self),
            route(
                "auth/role/delete", "etcdserverpb.Auth/RoleDelete", Etcdserverpb.AuthRoleDeleteRequest.self, Etcdserverpb.AuthRoleDeleteResponse.self),
            route(
                "auth/role/grant", "etcdserverpb.Auth/RoleGrantPermission", Etcdserverpb.AuthRoleGrantPermissionRequest.self,
                Etcdserverpb.AuthRoleGrantPermissionResponse.self),
            route(
                "auth/role/revoke", "etcdserverpb.Auth/RoleRevokePermission", Etcdserverpb.AuthRoleRevokePermissionRequest.self,
                Etcdserverpb.AuthRoleRevokePermissionResponse.self),
            route("usage/children", "usagepb.Usage/Children", Usagepb.ChildrenRequest.self, Usagepb.ChildrenResponse.self),
            route("usage/search", "usagepb.Usage/Search", Usagepb.SearchRequest.self, Usagepb.SearchResponse.self),
            route("usage/top", "usagepb.Usage/Top", Usagepb.TopRequest.self, Usagepb.TopResponse.self),
            route("lock/lock", "v3lockpb.Lock/Lock", V3lockpb.LockRequest.self, V3lockpb.LockResponse.self),
            route("lock/unlock", "v3lockpb.Lock/Unlock", V3lockpb.UnlockRequest.self, V3lockpb.UnlockResponse.self),
            route("election/campaign", "v3electionpb.Election/Campaign", V3electionpb.CampaignRequest.self, V3electionpb.CampaignResponse.self),
            route("election/proclaim", "v3electionpb.Election/Proclaim", V3electionpb.ProclaimRequest.self, V3electionpb.ProclaimResponse.self),
            route("election/leader", "v3electionpb.Election/Leader", V3electionpb.LeaderRequest.self, V3electionpb.LeaderResponse.self),
            route(
                "election/observe", "v3electionpb.Election/Observe", V3electionpb.LeaderRequest.self, V3electionpb.LeaderResponse.self, .serverStream),
            route("election/resign", "v3electionpb.Election/Resign", V3electionpb.ResignRequest.self, V3electionpb.ResignResponse.self),
        ]
    }
}
