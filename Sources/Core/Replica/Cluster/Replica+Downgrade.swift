import EtcdBase
import EtcdWire
import Membership
import Safeguards
import StateMachine

/// Maintenance.Downgrade lowers the cluster's version by one minor release, so that members of that release can replace the present
/// ones. Requests are checked behind a read barrier, and enabled or cancelled through the log. `Replica+Version` does the rest.
extension Replica {
    /// Checks what does not depend on the state, before the barrier.
    mutating func downgrade(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = try decoded(Etcdserverpb.DowngradeRequest.self, batch.block.span.subscripted(request.range))
        switch message.action {
        case .validate, .enable:
            do throws(GRPCError) { _ = try DowngradeRules.target(message.version) } catch { throw .grpc(error) }
        case .cancel: break
        default: throw .other("etcdserver: unknown method")
        }
        try gather(request, batch)
    }

    mutating func downgradeBehindBarrier(_ read: WaitingRequest, _ responses: ResponseBuilder) throws(CallError) {
        let message = try decoded(Etcdserverpb.DowngradeRequest.self, read.block.span.subscripted(read.request.range))
        guard message.action != .cancel else {
            guard state.membership.downgradeTarget != nil else { throw .grpc(.noInflightDowngrade) }
            return proposeDowngrade(nil, for: read)
        }
        let target: Version
        do throws(GRPCError) {
            target = try DowngradeRules.target(message.version)
            // A script for a rollback lowers the version first, and need not know that it has never risen.
            if rollback.bbolt.isRollbackWanted, target == Version(3, 5), target == state.membership.version,
                state.membership.downgradeTarget == nil
            {
                return responses.answer(read.request.ticket, state.downgradeResponse(stamp))
            }
            try DowngradeRules.validate(target, cluster: state.membership.version, underWay: state.membership.downgradeTarget)
        } catch { throw .grpc(error) }
        if message.action == .enable { return proposeDowngrade(target, for: read) }
        responses.answer(read.request.ticket, state.downgradeResponse(stamp))
    }

    /// `target`: nil ends the downgrade. Without `read` the leader proposes it by itself.
    mutating func proposeDowngrade(_ target: Version?, for read: WaitingRequest? = nil) {
        var request = Membershippb.DowngradeInfoSetRequest()
        request.enabled = target != nil
        request.ver = target?.description ?? ""
        guard let read else {
            return proposeInternally(request, field: RequestField.downgradeInfoSet, .downgrade, asLeader: true)
        }
        // If it is refused, the client's time runs out.
        try? propose(request.encoded().span, field: RequestField.downgradeInfoSet, read)
    }
}
