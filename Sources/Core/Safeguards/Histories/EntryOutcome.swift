import EtcdBase
import EtcdWire
import StateMachine
import StoreV2

/// What became of a committed entry, as far as it can confirm a provisional history.
package enum EntryOutcome: Sendable {
    /// It has failed, or says nothing about the history.
    case ignored
    /// It is a barrier entry that the database did not hold yet.
    case barrier
    /// It is a request whose effect the database held already. Another program may have acknowledged it.
    case replayed
    /// It is a request that has succeeded. No client of this member waits for it, or it is a v2 request.
    case applied
    /// It is a request that has succeeded for a client of this member.
    case answered
    /// It is a change of the members that has succeeded.
    case membershipChanged

    /// `hasChangedKeys`: the history has a revision of its own.
    func isClientWrite(_ entry: Entry, hasChangedKeys: Bool) -> Bool {
        switch self {
        case .ignored, .barrier: return false
        case .membershipChanged: return true
        case .replayed, .applied, .answered: break
        }
        let data: RawSpan = entry.data.span
        guard let request = CommittedRequest(decoding: data) else { return isClientWrite(v2: data) }
        if request.kind == .v2 { return isClientWrite(v2: data.subscripted(request.body)) }
        return request.kind.isClientWrite(isAwaited: self == .answered, hasChangedKeys: hasChangedKeys)
    }

    private func isClientWrite(v2 data: RawSpan) -> Bool { self != .replayed && (try? V2Request(decoding: data))?.isClientWrite == true }
}

extension CommittedRequest.Kind {
    /// Members propose some kinds by themselves too. Those count at the member where a client waits for the answer.
    fileprivate func isClientWrite(isAwaited: Bool, hasChangedKeys: Bool) -> Bool {
        switch self {
        case .put, .leaseGrant: true
        case .deleteRange, .txn: hasChangedKeys
        case .leaseRevoke, .authEnable, .authDisable, .authUserAdd, .authUserDelete, .authUserChangePassword, .authUserGrantRole,
            .authUserRevokeRole, .authRoleAdd, .authRoleDelete, .authRoleGrantPermission, .authRoleRevokePermission:
            isAwaited
        case .none, .v2, .range, .alarm, .leaseCheckpoint, .authenticate, .authStatus, .authUserGet, .authUserList, .authRoleGet, .authRoleList,
            .compaction, .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet, .downgradeVersionTest:
            false
        }
    }
}

extension V2Request {
    /// Members describe themselves and the cluster's version below `/0`.
    fileprivate var isClientWrite: Bool { [.put, .post, .delete].contains(method) && !V2Path(path).isInside(V2Path("/0")) }
}
