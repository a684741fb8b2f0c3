import Auth
import EtcdBase
import EtcdWire
import MVCC
import Membership

/// Queries, answered from what is applied. Whether that is recent enough is decided before, by a read barrier.
extension ReplicatedState {
    /// Returns what the budget has left for later (`Store.range`).
    package mutating func range(
        _ range: Etcdserverpb.RangeRequest.View, _ access: AuthStore.KeyAccess, in message: RawSpan, stamp: ResponseStamp,
        _ budget: inout AnswerBudget, into out: inout ByteBuffer
    ) throws(CallError) -> RangeCursor? {
        try checkRead(access, message.subscripted(range.key), message.subscripted(range.rangeEnd))
        let start = out.count
        counted.ranges += 1
        isBroad = !range.rangeEnd.isEmpty
        do throws(StoreError) {
            return try store.range(range, in: message, stamp: stamp, &budget, into: &out)
        } catch {
            out.truncate(to: start)
            throw CallError(error)
        }
    }

    /// Answers the read-only transaction that `plan` holds. `Store.takeGaps` tells what the budget has left for later.
    package mutating func readTxn(
        _ message: RawSpan, _ access: AuthStore.KeyAccess, stamp: ResponseStamp, _ budget: AnswerBudget, into out: inout ByteBuffer
    ) throws(CallError) {
        precondition(plan.isReadOnly)
        try checkTxn(access, in: message)
        let start = out.count
        let isAnswered: Bool
        do throws(StoreError) {
            isAnswered = try store.txn(
                &plan, in: message, stamp: stamp, leaseExists: { _ in false }, budget: budget, changes: &changes, into: &out)
        } catch {
            out.truncate(to: start)
            throw CallError(error)
        }
        let work = plan.work
        counted.add(work)
        isBroad = work.isBroad
        if !isAnswered { throw .transactionTooCostly }
    }

    /// Nil unless the read-only transaction that `plan` holds compares ranges of more than `keysMin` keys.
    package mutating func longCompares(_ message: RawSpan, _ access: AuthStore.KeyAccess, keysMin: Int) throws(CallError) -> LongCompares? {
        guard store.keysAtOnce(plan, in: message) - plan.operations.count > keysMin else { return nil }
        try checkTxn(access, in: message)
        do throws(WireError) { return try LongCompares(Bytes(copying: message), at: store.currentRevision) } catch { throw .malformed(error) }
    }

    package func advance(_ txn: LongCompares, keysMax: Int) throws(CallError) -> RowJob? {
        do throws(StoreError) { return try txn.advance(in: store, keysMax: keysMax) } catch { throw CallError(error) }
    }

    package mutating func answer(_ txn: LongCompares, stamp: ResponseStamp, _ budget: AnswerBudget, into out: inout ByteBuffer) throws(CallError) {
        let isAnswered: Bool
        do throws(StoreError) { isAnswered = try store.answer(txn, stamp: stamp, budget: budget, into: &out) } catch { throw CallError(error) }
        counted.add(txn.plan.work)
        if !isAnswered { throw .transactionTooCostly }
    }

    // MARK: - Headers and shared answers

    /// A response header at the current revision.
    package func header(_ stamp: ResponseStamp) -> Etcdserverpb.ResponseHeader {
        var header = membershipHeader(stamp)
        header.revision = store.currentRevision
        return header
    }

    /// etcd leaves the revision out of membership answers.
    package func membershipHeader(_ stamp: ResponseStamp) -> Etcdserverpb.ResponseHeader {
        var header = Etcdserverpb.ResponseHeader()
        header.clusterID = stamp.clusterID.rawValue
        header.memberID = stamp.memberID.rawValue
        header.raftTerm = stamp.raftTerm.rawValue
        return header
    }

    package func downgradeResponse(_ stamp: ResponseStamp) -> Etcdserverpb.DowngradeResponse {
        var response = Etcdserverpb.DowngradeResponse()
        response.header = header(stamp)
        response.version = membership.version?.description ?? ""
        return response
    }
}
