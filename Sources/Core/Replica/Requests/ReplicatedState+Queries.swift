import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import StateMachine

/// The queries that read no keys.
extension ReplicatedState {
    /// Writes the answer to a request that passed its checks before. Nothing is written if it fails.
    ///
    /// The request is in `block`. The permissions of `user` are checked here, as of the state that is read.
    mutating func read(
        _ request: Request, by user: AuthenticatedUser?, in block: RawSpan, stamp: ResponseStamp, into out: inout ByteBuffer
    ) throws(CallError) {
        let message = block.subscripted(request.range)
        switch request.method {
        case .memberList:
            try requireUser(user)
            let (header, members) = (membershipHeader(stamp), membership.sorted.map(\.message))
            Etcdserverpb.MemberListResponse.with { ($0.header, $0.members) = (header, members) }.encode(into: &out)
        case .leaseLeases:
            try requireUser(user)
            let (header, leases) = (header(stamp), lessor.list())
            let access = auth.leaseAccess(user)
            for lease in leases { try checkLeaseKeys(lease, .read, access) }
            Etcdserverpb.LeaseLeasesResponse.with { $0.header = header }.encode(into: &out)
            // The list is the last field. Its elements are encoded one by one, because all of them together take several times the memory.
            for id in leases {
                out.append(0x12)
                out.append(varint: UInt64(FieldSize.of(0x08, int64: id.rawValue)))
                out.field(0x08, int64: id.rawValue)
            }
        case .peerDowngradeEnabled:
            out.append(membership.downgradeTarget != nil ? "true" : "false")
        case .probeLinearizable, .probeSerializable:
            break
        case .authStatus, .userGet, .userList, .roleGet, .roleList:
            try auth.tellUsers(request.method, message, to: user, header: header(stamp), into: &out)
        default:
            preconditionFailure("\(request.method) is no query")
        }
    }
}
