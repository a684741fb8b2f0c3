import Auth
import EtcdBase
import EtcdWire
import MVCC
import Safeguards
import StateMachine

/// A change of one user or role fails no write of another.
///
/// Every member, Go's too, refuses an entry that names an earlier auth revision than the present one. That stops a write with a login that had ended,
/// which a member that lags may have accepted. It also stops all others that a change has overtaken. So the member that has the client looks at the
/// login again, and proposes the write once more if it holds.
///
/// The second entry names the greatest revision, so that no further change can overtake it. That is safe: the login held at the first entry, which is
/// a point between the request and its answer. Permissions are still those of the state in which the second entry is applied.
extension Replica {
    /// To be called for an entry that was refused for its auth revision, and so had no effect. Throws what its client is to be told.
    mutating func proposeAgain(overtaken request: CommittedRequest, in data: RawSpan, for client: WaitingClient) throws(CallError) {
        let user = data.subscripted(request.user)
        let body: RawSpan = data.subscripted(request.body)
        guard state.auth.holdsLogin(of: user, revision: request.authRevision) else { throw .grpc(.authOldRevision) }
        var authRevision: UInt64 = .max
        if request.kind == .txn, rollback.upstreamMayReadLog(of: state.membership) {
            // It must not be denied once it is in the log. So it is judged now, and again after each further change.
            authRevision = state.auth.revision
            do throws(WireError) { try state.plan.decode(body) } catch { throw .malformed(error) }
            try state.checkTxn(state.auth.access(user, authRevision: authRevision), in: body)
        }
        let id = proposals.nextID
        do throws(CallError) {
            try proposals.add(body, field: Int(request.kind.rawValue), by: user, authRevision: authRevision, for: client)
        } catch { throw .grpc(.authOldRevision) }
        quotas.reserve(for: id, asFor: request.id)
    }
}
