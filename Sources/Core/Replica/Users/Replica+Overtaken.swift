import Auth
import EtcdBase
import EtcdWire

/// A change of one user or role fails no write of another.
///
/// Every member, Go's too, refuses an entry that names an earlier auth revision than the present one. That stops a write with a login that had ended,
/// which a member that lags may have accepted. It also stops all others that a change has overtaken. So the member that has the client looks at the
/// login again, and proposes the write once more if it holds.
///
/// The second entry names the greatest revision, so that no further change can overtake it. That is safe: the login held at the first entry, which is
/// a point between the request and its answer. Permissions are still those of the state in which the second entry is applied.
extension Replica {
    /// To be called for an entry that was refused for its auth revision, and so had no effect. False: its client is to be told.
    mutating func proposeAgain(overtaken request: CommittedRequest, in data: RawSpan, for client: WaitingClient) -> Bool {
        let user = data.subscripted(request.caller.user)
        guard state.auth.holdsLogin(of: user, revision: request.caller.authRevision) else { return false }
        let id = proposals.nextID
        do throws(CallError) {
            try proposals.add(data.subscripted(request.body), field: Int(request.kind.rawValue), by: user, authRevision: .max, for: client)
        } catch { return false }
        quotas.reserve(for: id, asFor: request.id)
        return true
    }
}
