/// A method of etcd's services: its path, and whether it may be called twice.
package struct GRPCMethod: Sendable {
    package let path: String
    /// True for reads, and for writes that change nothing the second time: they are sent again whenever a server is unavailable. Other
    /// requests are sent again only when the first certainly had no effect.
    package let isRepeatable: Bool
    /// False for the login itself, which would be refused for an old token.
    let carriesToken: Bool
    /// False if the answer is the same for every user. A member in trouble must be able to give it, and cannot carry out a login.
    let needsUser: Bool
    /// The request's stream ends only after the response. At an earlier end, etcd's `grpc-proxy` drops the request.
    let staysOpen: Bool

    private init(
        _ service: String, _ name: String, in package: String = "etcdserverpb", repeatable: Bool, carriesToken: Bool = true, needsUser: Bool = true,
        staysOpen: Bool = false
    ) {
        self.staysOpen = staysOpen
        path = "/\(package).\(service)/\(name)"
        isRepeatable = repeatable
        self.carriesToken = carriesToken
        self.needsUser = carriesToken && needsUser
    }

    package static let range = GRPCMethod("KV", "Range", repeatable: true)
    package static let rangeStream = GRPCMethod("KV", "RangeStream", repeatable: true)
    package static let put = GRPCMethod("KV", "Put", repeatable: false)
    package static let deleteRange = GRPCMethod("KV", "DeleteRange", repeatable: false)
    package static let txn = GRPCMethod("KV", "Txn", repeatable: false)
    /// For transactions that have the same result the second time.
    package static let repeatableTxn = GRPCMethod("KV", "Txn", repeatable: true)
    package static let compact = GRPCMethod("KV", "Compact", repeatable: false)
    package static let watch = GRPCMethod("Watch", "Watch", repeatable: true)
    package static let leaseGrant = GRPCMethod("Lease", "LeaseGrant", repeatable: false)
    /// For callers that choose the lease's id, and so recognize their own lease in a refusal.
    package static let repeatableLeaseGrant = GRPCMethod("Lease", "LeaseGrant", repeatable: true)
    package static let leaseRevoke = GRPCMethod("Lease", "LeaseRevoke", repeatable: false)
    /// For callers to whom a lease that is gone is as good as a revoked one.
    package static let repeatableLeaseRevoke = GRPCMethod("Lease", "LeaseRevoke", repeatable: true)
    package static let leaseKeepAlive = GRPCMethod("Lease", "LeaseKeepAlive", repeatable: true, staysOpen: true)
    package static let leaseTimeToLive = GRPCMethod("Lease", "LeaseTimeToLive", repeatable: true)
    package static let leaseLeases = GRPCMethod("Lease", "LeaseLeases", repeatable: true)
    package static let children = GRPCMethod("Usage", "Children", in: "usagepb", repeatable: true)
    package static let search = GRPCMethod("Usage", "Search", in: "usagepb", repeatable: true)
    package static let top = GRPCMethod("Usage", "Top", in: "usagepb", repeatable: true)
    package static let memberAdd = GRPCMethod("Cluster", "MemberAdd", repeatable: false)
    package static let memberRemove = GRPCMethod("Cluster", "MemberRemove", repeatable: false)
    package static let memberUpdate = GRPCMethod("Cluster", "MemberUpdate", repeatable: false)
    package static let memberList = GRPCMethod("Cluster", "MemberList", repeatable: true)
    package static let memberPromote = GRPCMethod("Cluster", "MemberPromote", repeatable: false)
    package static let alarm = GRPCMethod("Maintenance", "Alarm", repeatable: false)
    package static let alarmList = GRPCMethod("Maintenance", "Alarm", repeatable: true)
    package static let status = GRPCMethod("Maintenance", "Status", repeatable: true, needsUser: false)
    package static let defragment = GRPCMethod("Maintenance", "Defragment", repeatable: false)
    package static let hash = GRPCMethod("Maintenance", "Hash", repeatable: true)
    package static let hashKV = GRPCMethod("Maintenance", "HashKV", repeatable: true)
    package static let snapshot = GRPCMethod("Maintenance", "Snapshot", repeatable: true)
    package static let moveLeader = GRPCMethod("Maintenance", "MoveLeader", repeatable: false)
    package static let downgrade = GRPCMethod("Maintenance", "Downgrade", repeatable: false)
    package static let authenticate = GRPCMethod("Auth", "Authenticate", repeatable: true, carriesToken: false)
    package static let authEnable = GRPCMethod("Auth", "AuthEnable", repeatable: false)
    package static let authDisable = GRPCMethod("Auth", "AuthDisable", repeatable: false)
    package static let authStatus = GRPCMethod("Auth", "AuthStatus", repeatable: true)
    package static let userAdd = GRPCMethod("Auth", "UserAdd", repeatable: false)
    package static let userGet = GRPCMethod("Auth", "UserGet", repeatable: true)
    package static let userList = GRPCMethod("Auth", "UserList", repeatable: true)
    package static let userDelete = GRPCMethod("Auth", "UserDelete", repeatable: false)
    package static let userChangePassword = GRPCMethod("Auth", "UserChangePassword", repeatable: false)
    package static let userGrantRole = GRPCMethod("Auth", "UserGrantRole", repeatable: false)
    package static let userRevokeRole = GRPCMethod("Auth", "UserRevokeRole", repeatable: false)
    package static let roleAdd = GRPCMethod("Auth", "RoleAdd", repeatable: false)
    package static let roleGet = GRPCMethod("Auth", "RoleGet", repeatable: true)
    package static let roleList = GRPCMethod("Auth", "RoleList", repeatable: true)
    package static let roleDelete = GRPCMethod("Auth", "RoleDelete", repeatable: false)
    package static let roleGrantPermission = GRPCMethod("Auth", "RoleGrantPermission", repeatable: false)
    package static let roleRevokePermission = GRPCMethod("Auth", "RoleRevokePermission", repeatable: false)
}
