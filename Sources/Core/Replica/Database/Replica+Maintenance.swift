import Auth
import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import Storage

/// Jobs that the background thread does for a client or for the replica itself.
struct JobTracking {
    private(set) var waiters: [UInt64: (kind: Kind, waiter: WaitingClient?)] = [:]
    private var next: UInt64 = 1
    /// Earlier jobs belong to a database that has been replaced.
    private var firstOfStore: UInt64 = 1

    var isHashing: Bool { waiters.values.contains { if case .hashKV = $0.kind { true } else { false } } }

    var isDefragmenting: Bool { waiters.values.contains { if case .defragment = $0.kind { true } else { false } } }

    func isOfStore(_ job: UInt64) -> Bool { job >= firstOfStore }

    mutating func storeReplaced() { firstOfStore = next }

    enum Kind {
        case compact(Int64), hashKV(HashInputs), hash, snapshot, defragment, exportForPeer, install
        /// This member's hash, for a comparison with the other members.
        case comparison(UInt64, HashInputs)
    }

    @discardableResult
    mutating func start(_ job: BackgroundWork.Job, waiter: WaitingClient?, into effects: inout Effects) -> UInt64 {
        let kind: Kind =
            switch job {
            case .compact(let job): .compact(job.revision)
            case .hashKV(let inputs): .hashKV(inputs)
            case .hash: .hash
            case .snapshot: .snapshot
            case .defragment: .defragment
            case .exportForPeer: .exportForPeer
            case .install: .install
            }
        waiters[next] = (kind, waiter)
        effects.background.append(.start(job: next, job))
        defer { next += 1 }
        return next
    }

    /// Hashes this member's data for comparison `number`.
    mutating func start(comparison number: UInt64, _ inputs: HashInputs, into effects: inout Effects) {
        let job = start(.hashKV(inputs), waiter: nil, into: &effects)
        waiters[job] = (.comparison(number, inputs), nil)
    }

    mutating func finish(_ job: UInt64) -> (kind: Kind, waiter: WaitingClient?)? { waiters.removeValue(forKey: job) }
}

extension Replica {
    /// To be called last. Hands the open batch to the database, so that the next start has little to replay.
    package mutating func close(into effects: inout Effects) {
        commitNews.release(into: &effects.messages)
        guard !isInstalling else { return }
        sealOpenBatch(into: &effects)
    }
}

/// etcdserverpb.Maintenance.
extension Replica {
    mutating func statusCall(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) {
        var response = Etcdserverpb.StatusResponse()
        response.backups = exchangeBackupReports(request, batch)
        response.header = state.header(stamp)
        response.version = reportedVersion.description
        response.dbSize = state.store.backend.sizeBytes
        response.dbSizeInUse = state.store.backend.sizeInUseBytes
        response.dbSizeQuota = configuration.quotaBytes
        response.leader = raft.leader.rawValue
        response.raftIndex = raft.committed.rawValue
        response.raftTerm = raft.term.rawValue
        response.raftAppliedIndex = state.applied.rawValue
        response.isLearner = state.membership[configuration.memberID]?.isLearner ?? false
        var downgrade = Etcdserverpb.DowngradeInfo()
        downgrade.enabled = state.membership.downgradeTarget != nil
        downgrade.targetVersion = state.membership.downgradeTarget?.description ?? ""
        response.downgradeInfo = downgrade
        response.storageVersion = state.reportedStorageVersion?.description ?? ""
        response.rollback = rollbackOutlook?.text ?? ""
        response.standbys = standbys
        response.errors = state.alarms.all().map { alarm in
            (alarm.member == .zero ? "" : "memberID:\(alarm.member) ") + "alarm:\(alarm.name ?? String(alarm.kind)) "
        }
        if raft.leader == .zero { response.errors.append("etcdserver: no leader") }
        if disk.isStalled || disk.isDatabaseStalled { response.errors.append(CallError.diskStalled.text) }
        if raft.report.isDiskLow { response.errors.append(Etcdserverpb.StatusResponse.diskNearlyFull) }
        if let other = history.splitBrain { response.errors.append(Etcdserverpb.StatusResponse.splitBrain + other) }
        if isStuckBehindSnapshot { response.errors.append(CallError.notCaughtUp.text) }
        responses.answer(request.ticket, response)
    }

    /// Whoever may take snapshots may report on backups, and whoever may monitor the cluster may read the reports.
    private mutating func exchangeBackupReports(_ request: Request, _ batch: RequestBatch) -> [Etcdserverpb.BackupReport] {
        guard let asked = try? Etcdserverpb.StatusRequest(decoding: batch.block.span.subscripted(request.range)) else { return [] }
        if let report = asked.backup, (try? state.auth.requireAdmin(try user(of: request, batch), or: [.snapshot])) != nil {
            backupReports.note(report, now: now)
        }
        guard asked.wantsBackups, (try? state.auth.requireAdmin(try user(of: request, batch), or: [.monitor])) != nil else { return [] }
        return backupReports.all(now: now)
    }

    mutating func startJob(_ job: BackgroundWork.Job, for request: Request, _ loop: UInt8, into effects: inout Effects) {
        // The job must find everything that was written before.
        sealOpenBatch(into: &effects)
        let waiter = WaitingClient(
            ticket: request.ticket, loop: loop, method: request.method, deadline: .distantFuture)
        jobs.start(job, waiter: waiter, into: &effects)
    }

    mutating func startSnapshot(_ request: Request, _ loop: UInt8, into effects: inout Effects) {
        // Keys of a Go member's directory may not be in the database yet.
        state.keepV2()
        startJob(.snapshot(through: Revision(main: state.store.currentRevision, sub: .max)), for: request, loop, into: &effects)
    }

    mutating func hashKV(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let message = try decoded(Etcdserverpb.HashKVRequest.self, batch.block.span.subscripted(request.range))
        if let remembered = state.store.rememberedHash(of: message.revision) {
            return effects.responses[Int(batch.loop)].answer(
                request.ticket, hashKVResponse(remembered.hash, revision: remembered.revision, compactRevision: remembered.compactRevision))
        }
        do throws(StoreError) {
            startJob(.hashKV(try state.store.hashInputs(revision: message.revision)), for: request, batch.loop, into: &effects)
        } catch {
            throw CallError(error)
        }
    }

    private mutating func answerNextHashes(into effects: inout Effects) {
        while !jobs.isHashing, let next = waitingRoom.takeFirst(.hashing) { admitAgain(next.waiting, into: &effects) }
    }

    private func hashKVResponse(_ hash: UInt32, revision: Int64, compactRevision: Int64) -> Etcdserverpb.HashKVResponse {
        var response = Etcdserverpb.HashKVResponse()
        response.header = state.header(stamp)
        response.hash = hash
        response.compactRevision = compactRevision
        response.hashRevision = revision
        return response
    }

    mutating func jobFinished(_ job: UInt64, _ result: JobResult, into effects: inout Effects) {
        defer { answerNextHashes(into: &effects) }
        guard let (kind, waiter) = jobs.finish(job) else { return }
        switch kind {
        case .exportForPeer: return exportFinished(job, result, into: &effects)
        case .install: return installationFinished(job, result, into: &effects)
        case .comparison(let number, let inputs):
            let hash: UInt32? = if case .hash(let hash) = result { hash } else { nil }
            return corruption.hashed(number, hash, inputs)
        case .compact(let revision):
            // If the new database needs this compaction, it has a job of its own for it.
            guard jobs.isOfStore(job) else { return }
            compactionFinished(revision, result, into: &effects)
        case .hashKV, .hash, .snapshot, .defragment: break
        }
        switch result {
        // An older view would keep the free pages from being used.
        case .defragmented, .compacted: state.store.backend.renew()
        case .hash, .snapshot, .installed, .failed: break
        }
        if case .defragment = kind, waiter == nil { space.fileShrunk(state, isDiskLow: raft.report.isDiskLow, now: now) }
        guard let waiter, waiter.ticket != 0 else { return }
        let responses = effects.responses[Int(waiter.loop)]
        switch (result, kind) {
        case (.failed(let reason), _):
            responses.fail(waiter.ticket, waiter.method, .other(reason))
        case (.snapshot(var file), _):
            file.version = reportedVersion.description
            responses.send(file, to: waiter.ticket)
        case (.compacted, _), (.installed, _):
            break
        case (.defragmented, _):
            // etcd answers without a header.
            responses.answer(waiter.ticket, Etcdserverpb.DefragmentResponse())
        case (.hash(let hash), .hashKV(let inputs)) where waiter.method == .peerHashKV:
            let report = HashReport(
                hash: hash, compactRevision: inputs.compactRevision, revision: inputs.currentRevision, hashRevision: inputs.revision)
            responses.answer(waiter.ticket, text: report.json)
        case (.hash(let hash), .hashKV(let inputs)):
            responses.answer(waiter.ticket, hashKVResponse(hash, revision: inputs.revision, compactRevision: inputs.compactRevision))
        case (.hash(let hash), _):
            var response = Etcdserverpb.HashResponse()
            response.header = state.header(stamp)
            response.hash = hash
            responses.answer(waiter.ticket, response)
        }
    }
}
