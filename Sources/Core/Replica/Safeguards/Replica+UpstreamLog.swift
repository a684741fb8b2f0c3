import Auth
import EtcdBase
import EtcdWire
import MVCC
import Raft
import Safeguards
import StateMachine

/// Keeps the log such that upstream etcd derives the same state from it, as another member or after a rollback.
///
/// Where no client waits for a transaction, etcd skips its ranges. So it misses that one of them is denied or fails, and applies the puts (etcd #18667).
/// It panics if a put keeps the value or the lease of a key that the transaction has just deleted.
extension Replica {
    /// The error of the transaction in `state.plan` if it were applied now, and upstream etcd might not come to the same.
    mutating func failureToKeepOutOfLog(_ request: Request, _ batch: RequestBatch, isPermitted: Bool) throws(CallError) -> CallError? {
        guard !isPermitted || Self.mayFailDifferently(state.plan), rollback.upstreamMayReadLog(of: state.membership), !isLeaderless else {
            return nil
        }
        let message: RawSpan = batch.block.span.subscripted(request.range)
        if isPermitted { return state.foreseeFailure(in: message) }
        let access: AuthStore.KeyAccess = state.auth.access(try user(of: request, batch))
        do throws(CallError) { try state.checkTxn(access, in: message) } catch { return error }
        return nil
    }

    private static func mayFailDifferently(_ plan: borrowing TxnPlan) -> Bool {
        plan.operations.contains { operation in
            switch operation {
            case .range(let range): range.revision != 0
            case .put(let put): put.ignoreValue || put.ignoreLease
            case .none, .deleteRange, .txn: false
            }
        }
    }

    /// etcd's `--force-new-cluster` drops the entries behind the stored commit index. The entries of a single voter are committed once they are durable,
    /// so the record that follows them in the same write may say so.
    func commitAhead(in write: inout LogWrite) {
        guard raft.isLeader, raft.isOnlyVoter, raft.confState.voters.count == 1 else { return }
        write.hardState = raft.hardState
        write.hardState?.commit = raft.lastIndex
    }
}
