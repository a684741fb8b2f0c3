import Auth
import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// Queries, answered from what is applied. Whether that is recent enough is decided before, by a read barrier.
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
            let statuses = leases.map { id in Etcdserverpb.LeaseStatus.with { $0.id = id.rawValue } }
            Etcdserverpb.LeaseLeasesResponse.with { ($0.header, $0.leases) = (header, statuses) }.encode(into: &out)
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

    /// Returns what the budget has left for later (`Store.range`).
    mutating func range(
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
    mutating func readTxn(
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
    mutating func longCompares(_ message: RawSpan, _ access: AuthStore.KeyAccess, keysMin: Int) throws(CallError) -> LongCompares? {
        guard store.keysAtOnce(plan, in: message) - plan.operations.count > keysMin else { return nil }
        try checkTxn(access, in: message)
        do throws(WireError) { return try LongCompares(Bytes(copying: message), at: store.currentRevision) } catch { throw .malformed(error) }
    }

    func advance(_ txn: LongCompares, keysMax: Int) throws(CallError) -> RowJob? {
        do throws(StoreError) { return try txn.advance(in: store, keysMax: keysMax) } catch { throw CallError(error) }
    }

    mutating func answer(_ txn: LongCompares, stamp: ResponseStamp, _ budget: AnswerBudget, into out: inout ByteBuffer) throws(CallError) {
        let isAnswered: Bool
        do throws(StoreError) { isAnswered = try store.answer(txn, stamp: stamp, budget: budget, into: &out) } catch { throw CallError(error) }
        counted.add(txn.plan.work)
        if !isAnswered { throw .transactionTooCostly }
    }

    // MARK: - Headers and shared answers

    /// A response header at the current revision.
    func header(_ stamp: ResponseStamp) -> Etcdserverpb.ResponseHeader {
        var header = membershipHeader(stamp)
        header.revision = store.currentRevision
        return header
    }

    /// etcd leaves the revision out of membership answers.
    func membershipHeader(_ stamp: ResponseStamp) -> Etcdserverpb.ResponseHeader {
        var header = Etcdserverpb.ResponseHeader()
        header.clusterID = stamp.clusterID.rawValue
        header.memberID = stamp.memberID.rawValue
        header.raftTerm = stamp.raftTerm.rawValue
        return header
    }

    func downgradeResponse(_ stamp: ResponseStamp) -> Etcdserverpb.DowngradeResponse {
        var response = Etcdserverpb.DowngradeResponse()
        response.header = header(stamp)
        response.version = membership.version?.description ?? ""
        return response
    }
}
