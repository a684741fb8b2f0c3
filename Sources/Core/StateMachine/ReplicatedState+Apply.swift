import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import Raft
import Storage

/// Committed requests become state. Nothing here may depend on what differs between members, such as a clock, a random number or a
/// setting: `now` only starts the time of leases, which their leader keeps, and `stamp` only names the member in the answer.
extension ReplicatedState {
    /// Applies a request and writes its answer, as far as `budget` allows: `Store.takeGaps` tells what it has left for later. Nothing is written
    /// if the result is a failure. The budget has no influence on what the request changes.
    ///
    /// Permissions are checked here, for `request.user`, and not where the request was proposed: a role that an earlier entry revoked
    /// then counts, and all members decide alike.
    package mutating func apply(
        _ request: CommittedRequest, in data: RawSpan, now: Instant, stamp: ResponseStamp, budget: AnswerBudget, into out: inout ByteBuffer
    ) -> AppliedRequest {
        assert(notices.isEmpty)
        let start = out.count
        var result = AppliedRequest.Result.answered
        if request.isAmbiguous(in: data) { notices.insert(.ambiguous) }
        do throws(CallError) {
            let body = data.subscripted(request.body)
            if alarms.isRaised(Alarms.corrupt) { try checkAllowedUnderCorruptAlarm(request.kind) }
            let user = data.subscripted(request.user)
            let access = auth.isEnabled ? auth.access(user, authRevision: request.authRevision) : .unlimited
            switch request.kind {
            case .put: try put(body, access, now, stamp, budget, &out)
            case .deleteRange: try deleteRange(body, access, stamp, budget, &out)
            case .txn: try txn(body, access, stamp, budget, &out)
            case .compaction: result = try compact(body, stamp, &out)
            case .leaseGrant: try grantLease(body, now, stamp, &out)
            case .leaseRevoke: try revokeLease(body, auth.leaseAccess(user, access), stamp, &out)
            case .leaseCheckpoint: try checkpointLeases(body, now, stamp, &out)
            case .alarm: try changeAlarm(body, now, stamp, &out)
            case .clusterVersionSet: try setClusterVersion(body)
            case .clusterMemberAttrSet: try setAttributes(body)
            case .downgradeInfoSet: try setDowngrade(body, stamp, &out)
            case .authEnable, .authDisable, .authenticate, .authUserAdd, .authUserDelete, .authUserChangePassword, .authUserGrantRole,
                .authUserRevokeRole, .authRoleAdd, .authRoleDelete, .authRoleGrantPermission, .authRoleRevokePermission:
                try changeUsers(request.kind, body, by: user, now: now, stamp, &out)
            // Other members put reads into the log, to answer them in its order.
            case .none, .v2, .range, .authStatus, .authUserGet, .authUserList, .authRoleGet, .authRoleList, .downgradeVersionTest: break
            }
        } catch {
            out.truncate(to: start)
            _ = store.takeGaps()
            if request.kind == .txn, error.mayDifferUpstream { notices.insert(.unsafeToReplay) }
            result = .failed(error)
        }
        assert(leasesSeen == changes.changes.count || store.backend.isDamaged, "every change must reach the lessor")
        return AppliedRequest(result: result, notices: takeNotices())
    }

    mutating func takeNotices() -> AppliedRequest.Notices {
        defer { notices = [] }
        return notices
    }

    /// Under the corruption alarm no data may change. Other entries are applied, as on Go members.
    private func checkAllowedUnderCorruptAlarm(_ kind: CommittedRequest.Kind) throws(CallError) {
        switch kind {
        case .put, .deleteRange, .txn, .compaction, .leaseGrant, .leaseRevoke: throw .corrupt
        default: return
        }
    }

    // MARK: - Keys

    private mutating func put(
        _ body: RawSpan, _ access: AuthStore.KeyAccess, _ now: Instant, _ stamp: ResponseStamp, _ budget: AnswerBudget, _ out: inout ByteBuffer
    ) throws(CallError) {
        let put: Etcdserverpb.PutRequest.View
        do throws(WireError) { put = try .init(decoding: body) } catch { throw .malformed(error) }
        try checkPut(access, put, in: body)
        try checkSpace(cost: Quota.cost(ofPut: put))
        #if PLANTED_BUGS
            let status = try? lessor.timeToLive(LeaseID(put.lease), now: now)
            if PlantedBug.isActive(.applyByLocalClock), status?.ttl == 0 { throw .grpc(.leaseNotFound) }
        #endif
        let leaseExists = put.lease == 0 || lessor.contains(LeaseID(put.lease))
        // It returns one row at most.
        let budget = budget.leavesGaps ? .message : budget
        let isAnswered: Bool
        do throws(StoreError) {
            isAnswered = try store.put(
                put, in: body, stamp: stamp, leaseExists: { _ in leaseExists }, budget: budget, changes: &changes, into: &out)
        } catch {
            throw CallError(error)
        }
        counted.puts += 1
        counted.putBytes += UInt64(put.key.count + put.value.count)
        attachLeases()
        if notices.contains(.exceededQuota) { throw .noSpace }
        if !isAnswered { throw .answerTooLarge }
    }

    private mutating func deleteRange(
        _ body: RawSpan, _ access: AuthStore.KeyAccess, _ stamp: ResponseStamp, _ budget: AnswerBudget, _ out: inout ByteBuffer
    ) throws(CallError) {
        let delete: Etcdserverpb.DeleteRangeRequest.View
        do throws(WireError) { delete = try .init(decoding: body) } catch { throw .malformed(error) }
        try checkDelete(access, delete, in: body)
        let isAnswered: Bool
        do throws(StoreError) {
            isAnswered = try store.deleteRange(delete, in: body, stamp: stamp, budget: budget, changes: &changes, into: &out)
        } catch {
            throw CallError(error)
        }
        counted.deletes += 1
        isBroad = !delete.rangeEnd.isEmpty
        attachLeases()
        if !isAnswered { throw .answerTooLarge }
    }

    /// Those that the puts in `plan` name, and that do not exist.
    private static func unknownLeases(of plan: borrowing TxnPlan, _ lessor: borrowing Lessor) -> Set<LeaseID> {
        var unknown: Set<LeaseID> = []
        for operation in plan.operations {
            guard case .put(let put) = operation, put.lease != 0 else { continue }
            if !lessor.contains(LeaseID(put.lease)) { unknown.insert(LeaseID(put.lease)) }
        }
        return unknown
    }

    /// The error of the transaction in `plan` if it were applied now.
    package mutating func foreseeFailure(in message: RawSpan) -> CallError? {
        let unknown: Set<LeaseID> = Self.unknownLeases(of: plan, lessor)
        do throws(StoreError) { try store.check(&plan, in: message) { !unknown.contains($0) } } catch { return CallError(error) }
        return nil
    }

    private mutating func txn(
        _ body: RawSpan, _ access: AuthStore.KeyAccess, _ stamp: ResponseStamp, _ budget: AnswerBudget, _ out: inout ByteBuffer
    ) throws(CallError) {
        do throws(WireError) { try plan.decode(body) } catch { throw .malformed(error) }
        try checkTxn(access, in: body)
        let cost = Quota.cost(of: plan)
        if cost > 0 { try checkSpace(cost: cost) }
        if notices.contains(.exceededQuota), Quota.isCompactionClaim(plan, in: body) { notices.remove(.exceededQuota) }
        let unknown: Set<LeaseID> = Self.unknownLeases(of: plan, lessor)
        let isAnswered: Bool
        do throws(StoreError) {
            isAnswered = try store.txn(
                &plan, in: body, stamp: stamp, leaseExists: { !unknown.contains($0) }, budget: budget, changes: &changes, into: &out)
        } catch {
            throw CallError(error)
        }
        let work = plan.work
        counted.add(work)
        isBroad = work.isBroad
        attachLeases()
        if notices.contains(.exceededQuota) { throw .noSpace }
        if !isAnswered { throw .answerTooLarge }
    }

    private mutating func compact(
        _ body: RawSpan, _ stamp: ResponseStamp, _ out: inout ByteBuffer
    ) throws(CallError) -> AppliedRequest.Result {
        let request: Etcdserverpb.CompactionRequest.View
        do throws(WireError) { request = try .init(decoding: body) } catch { throw .malformed(error) }
        do throws(StoreError) { try store.compact(request, stamp: stamp, into: &out) } catch { throw CallError(error) }
        return request.physical ? .answeredAfterCompaction(request.revision) : .answered
    }

    /// Moves keys between leases as the changes since the last call say.
    private mutating func attachLeases() {
        for change in changes.changes[leasesSeen...] where change.oldLease != change.newLease {
            let key = Bytes(copying: changes.bytes.span.subscripted(change.key))
            // The store has accepted only leases that exist, so attaching cannot fail.
            if change.oldLease != .zero { lessor.detach(key.span, from: change.oldLease) }
            if change.newLease != .zero { try? lessor.attach(key.span, to: change.newLease) }
        }
        leasesSeen = changes.changes.count
    }

    /// The watches have been told of all changes.
    package mutating func forgetChanges() {
        assert(leasesSeen == changes.changes.count, "every change must reach the lessor")
        changes.removeAll()
        leasesSeen = 0
    }

    // MARK: - Space

    /// Under the alarm the write is refused. The write that exceeds the quota has its effect, which must not depend on the size of
    /// this member's database; its client is told nevertheless that there is no space.
    private mutating func checkSpace(cost: Int64) throws(CallError) {
        if alarms.isRaised(Alarms.noSpace) { throw .noSpace }
        if !fits(cost), !toleratesExcess(cost) { notices.insert(.exceededQuota) }
    }

    private mutating func changeAlarm(_ body: RawSpan, _ now: Instant, _ stamp: ResponseStamp, _ out: inout ByteBuffer) throws(CallError) {
        let request = try decoded(Etcdserverpb.AlarmRequest.self, body)
        let alarm = Alarms.Alarm(member: MemberID(request.memberID), kind: request.alarm.rawValue)
        var response = Etcdserverpb.AlarmResponse()
        let (note, held) = (MemberNote(in: body), heldAlarms)
        if request.action != .get { notices.insert(.alarmChanged) }
        switch request.action {
        case .get:
            if let note { space.turn.apply(note, of: alarm.member, now: now) }
            response.alarms = alarms.all(kind: alarm.kind).map(\.message)
        case .activate:
            // Raising no alarm is no alarm (etcd answers with nothing and stores nothing).
            guard alarm.kind != 0 else { break }
            raise(alarm)
            setHeldAlarms(note == .raisedByMember || held.contains(alarm) ? held : held + [alarm])
            response.alarms = [alarm.message]
        case .deactivate:
            if disarm(alarm) { response.alarms = [alarm.message] }
            setHeldAlarms(held.filter { $0 != alarm })
        default:
            break
        }
        response.header = header(stamp)
        response.encode(into: &out)
    }

    // MARK: - Leases

    private mutating func grantLease(
        _ body: RawSpan, _ now: Instant, _ stamp: ResponseStamp, _ out: inout ByteBuffer
    ) throws(CallError) {
        let request = try decoded(Etcdserverpb.LeaseGrantRequest.self, body)
        try checkSpace(cost: Quota.leaseGrantCost)
        var response = Etcdserverpb.LeaseGrantResponse()
        do throws(LeaseError) {
            let row = try lessor.grant(LeaseID(request.id), ttl: request.ttl, now: now)
            store.backend.put(.lease, key: Bytes(LeaseRow.key(row.id)).span, value: Bytes(row.value).span)
            response.id = row.id.rawValue
            response.ttl = row.ttl
        } catch {
            throw CallError(error)
        }
        counted.leaseGrants += 1
        counted.leaseTTLs.add(Double(response.ttl))
        if notices.contains(.exceededQuota) { throw .noSpace }
        response.header = header(stamp)
        response.encode(into: &out)
    }

    private mutating func revokeLease(
        _ body: RawSpan, _ access: AuthStore.KeyAccess, _ stamp: ResponseStamp, _ out: inout ByteBuffer
    ) throws(CallError) {
        let request = try decoded(Etcdserverpb.LeaseRevokeRequest.self, body)
        #if PLANTED_BUGS
            let access = PlantedBug.isActive(.revocationUnchecked) ? .unlimited : access
        #endif
        try checkLeaseKeys(LeaseID(request.id), .write, access)
        let keys: [Bytes]
        do throws(LeaseError) { keys = try lessor.revoke(LeaseID(request.id)) } catch { throw CallError(error) }
        // One transaction, with the keys in order, so that every member gives the deletions the same revisions.
        do throws(StoreError) { try store.delete(keys: keys, changes: &changes) } catch { throw CallError(error) }
        leasesSeen = changes.changes.count
        counted.leaseRevocations += 1
        isBroad = true
        store.backend.delete(.lease, key: Bytes(LeaseRow.key(LeaseID(request.id))).span)
        Etcdserverpb.LeaseRevokeResponse.with { $0.header = header(stamp) }.encode(into: &out)
    }

    private mutating func checkpointLeases(
        _ body: RawSpan, _ now: Instant, _ stamp: ResponseStamp, _ out: inout ByteBuffer
    ) throws(CallError) {
        let request = try decoded(Etcdserverpb.LeaseCheckpointRequest.self, body)
        // Up to 3.5 a checkpoint is lost with the process, unless the operator asked otherwise.
        let isStored = configuration.storesLeaseCheckpoints || membership.version.map { $0 >= Version(3, 6) } == true
        for checkpoint in request.checkpoints {
            guard let row = lessor.checkpoint(LeaseID(checkpoint.id), remainingTTL: checkpoint.remainingTTL, now: now), isStored else { continue }
            store.backend.put(.lease, key: Bytes(LeaseRow.key(row.id)).span, value: Bytes(row.value).span)
        }
        Etcdserverpb.LeaseCheckpointResponse.with { $0.header = header(stamp) }.encode(into: &out)
    }

    // MARK: - The cluster

    private mutating func setClusterVersion(_ body: RawSpan) throws(CallError) {
        let request = try decoded(Membershippb.ClusterVersionSetRequest.self, body)
        if let version = Version(request.ver) { setClusterVersion(version) }
    }

    private mutating func setAttributes(_ body: RawSpan) throws(CallError) {
        let request = try decoded(Membershippb.ClusterMemberAttrSetRequest.self, body)
        guard let attributes = request.memberAttributes else { return }
        setSite(of: MemberID(request.memberID), request.site, neverLeads: request.neverLeads)
        setAttributes(of: MemberID(request.memberID), name: attributes.name, clientURLs: attributes.clientURLs, endsOnV2: !request.hasV2)
    }

    private mutating func setDowngrade(_ body: RawSpan, _ stamp: ResponseStamp, _ out: inout ByteBuffer) throws(CallError) {
        let request = try decoded(Membershippb.DowngradeInfoSetRequest.self, body)
        setDowngradeTarget(request.enabled ? Version(request.ver)?.minorRelease : nil)
        downgradeResponse(stamp).encode(into: &out)
    }
}

extension CallError {
    /// Of a transaction that another write has overtaken on its way into the log, or that another program has proposed.
    fileprivate var mayDifferUpstream: Bool { [.compacted, .futureRev, .keyNotFound, .permissionDenied].contains { self == .grpc($0) } }
}
