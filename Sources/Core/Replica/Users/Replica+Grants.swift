import Auth
import EtcdBase
import EtcdWire
import StateMachine

/// A grant sets what a role may do with a range, also if that is less than before.
///
/// etcd changes only the first entry with the same start key, and otherwise adds one beside the old (etcd #21845). All members must apply a grant alike.
/// So the member that has the client then proposes a revocation, which removes both entries, and the grant again. They enter the log as one batch.
extension Replica {
    /// The answer is in `responses` from `start` on.
    mutating func grantApplied(_ request: CommittedRequest, in data: RawSpan, _ client: WaitingClient, from start: Int, _ responses: ResponseBuilder)
    {
        let body: RawSpan = data.subscripted(request.body)
        guard let grant = try? Etcdserverpb.AuthRoleGrantPermissionRequest(decoding: body), let permission = grant.perm,
            state.auth.exceeds(permission, inRole: Array(grant.name.utf8))
        else { return responses.finishMessage(client.ticket, from: start) }
        responses.bytes.truncate(to: start)
        var revocation = Etcdserverpb.AuthRoleRevokePermissionRequest()
        revocation.role = grant.name
        revocation.key = permission.key
        revocation.rangeEnd = permission.rangeEnd
        let encoded: Bytes = revocation.encoded()
        let user: RawSpan = data.subscripted(request.user)
        let revision: UInt64 = request.authRevision
        let nobody = WaitingClient(ticket: 0, loop: 0, method: .roleRevokePermission, deadline: client.deadline)
        do throws(CallError) {
            let field = Int(CommittedRequest.Kind.authRoleRevokePermission.rawValue)
            try proposals.add(encoded.span, field: field, by: user, authRevision: revision, for: nobody)
            try proposals.add(body, field: Int(request.kind.rawValue), by: user, authRevision: revision, for: client)
        } catch {
            responses.fail(client.ticket, error)
        }
    }
}
