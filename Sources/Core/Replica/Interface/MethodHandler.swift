import EtcdWire

/// Who answers a gRPC method in a member.
package enum MethodHandler: Equatable {
    case replica(RequestMethod)
    case coordination(CoordinationMethod)
    case health(GRPCMethod)
}

extension GRPCMethod {
    package var handler: MethodHandler {
        switch self {
        case .range: .replica(.range)
        case .put: .replica(.put)
        case .deleteRange: .replica(.deleteRange)
        case .txn: .replica(.txn)
        case .compact: .replica(.compact)
        case .rangeStream: .replica(.rangeStream)
        case .watch: .replica(.watch)
        case .leaseGrant: .replica(.leaseGrant)
        case .leaseRevoke: .replica(.leaseRevoke)
        case .leaseTimeToLive: .replica(.leaseTimeToLive)
        case .leaseLeases: .replica(.leaseLeases)
        case .leaseKeepAlive: .replica(.leaseKeepAlive)
        case .alarm: .replica(.alarm)
        case .status: .replica(.status)
        case .defragment: .replica(.defragment)
        case .hash: .replica(.hash)
        case .hashKV: .replica(.hashKV)
        case .moveLeader: .replica(.moveLeader)
        case .downgrade: .replica(.downgrade)
        case .snapshot: .replica(.snapshot)
        case .memberList: .replica(.memberList)
        case .memberAdd: .replica(.memberAdd)
        case .memberRemove: .replica(.memberRemove)
        case .memberUpdate: .replica(.memberUpdate)
        case .memberPromote: .replica(.memberPromote)
        case .authEnable: .replica(.authEnable)
        case .authDisable: .replica(.authDisable)
        case .authStatus: .replica(.authStatus)
        case .authenticate: .replica(.authenticate)
        case .userAdd: .replica(.userAdd)
        case .userGet: .replica(.userGet)
        case .userList: .replica(.userList)
        case .userDelete: .replica(.userDelete)
        case .userChangePassword: .replica(.userChangePassword)
        case .userGrantRole: .replica(.userGrantRole)
        case .userRevokeRole: .replica(.userRevokeRole)
        case .roleAdd: .replica(.roleAdd)
        case .roleGet: .replica(.roleGet)
        case .roleList: .replica(.roleList)
        case .roleDelete: .replica(.roleDelete)
        case .roleGrantPermission: .replica(.roleGrantPermission)
        case .roleRevokePermission: .replica(.roleRevokePermission)
        case .children: .replica(.children)
        case .search: .replica(.search)
        case .top: .replica(.top)
        case .siteState: .replica(.siteState)
        case .siteMove: .replica(.siteMove)
        case .siteTakeOver: .replica(.siteTakeOver)
        case .siteLost: .replica(.siteLost)
        case .siteRejoin: .replica(.siteRejoin)
        case .siteKeep: .replica(.siteKeep)
        case .healthCheck, .healthList, .healthWatch: .health(self)
        case .lock: .coordination(.lock)
        case .unlock: .coordination(.unlock)
        case .campaign: .coordination(.campaign)
        case .proclaim: .coordination(.proclaim)
        case .leader: .coordination(.leader)
        case .resign: .coordination(.resign)
        case .observe: .coordination(.observe)
        }
    }
}

extension RequestMethod {
    /// Nil: no gRPC call stands behind it.
    package var served: GRPCMethod? { Self.grpcMethods[Int(rawValue)] }

    package var isTrackable: Bool { Self.trackable[Int(rawValue)] }

    private static let grpcMethods = allCases.map { method in GRPCMethod.allCases.first { $0.handler == .replica(method) } }
    /// Asked for each write that a proxy sends.
    private static let trackable = grpcMethods.map { $0?.isTrackable ?? false }
}
