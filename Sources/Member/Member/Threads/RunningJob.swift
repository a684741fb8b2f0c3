import DataFiles
import EtcdBase
import EtcdSystem
import MVCC
import MemberData
import Replica
import Storage

/// A job of the background thread under way: which one, and how far it has come.
enum RunningJob {
    /// `hasDeleted`: in its last slice. `awaitsRoom`: a snapshot could not keep more of its rows.
    case compaction(BackendCompaction, remembersHash: Bool, hasDeleted: Bool = false, awaitsRoom: Bool = false)
    case hashRows(HashRows)
    case hashBuckets(HashBuckets)
    case snapshot(SnapshotBuild)
    case defragment(Defragmentation)
    case install(InstallJob)

    init(_ job: BackgroundWork.Job, directory: String, version: String, mapBytes: Int, logger: Logger) throws(BackendError) {
        if job.copiesDatabase, let bytes = Files.stamp(DataPaths.database(in: directory))?.bytes {
            // A lost database must not be in the way of backups, or of followers that have lost theirs.
            try? LostDatabaseFiles.giveWay(to: 2 * bytes, in: directory, for: "a copy of the present one", logger)
        }
        switch job {
        case .compact(let job):
            let compaction = BackendCompaction(
                revision: job.revision, previous: job.previous, dropped: job.sortedDropped(), keepsNothing: job.keepsNothing)
            self = .compaction(compaction, remembersHash: job.remembersHash)
        case .hashKV(let inputs):
            self = .hashRows(HashRows(revision: inputs.revision, skipped: inputs.sortedSkipped(), readsValues: inputs.readsValues))
        case .hash: self = .hashBuckets(HashBuckets(leavingOutLogPosition: true))
        case .snapshot: self = .snapshot(SnapshotBuild(in: directory, version: version, isForClients: true))
        case .defragment: self = .defragment(Defragmentation(.polite))
        case .exportForPeer(_, let hasV2Keys):
            self = .snapshot(SnapshotBuild(in: directory, version: version, hasV2Keys: hasV2Keys))
        case .install(let file, _, let loader):
            self = .install(try InstallJob(file, loader, directory: directory, mapBytes: mapBytes, logger: logger))
        }
    }

    /// The least time from one slice to the next. A compaction that has written leaves the disk to others for `compactionPause`. The first
    /// one after a start visits all rows for its hash, and in a large database most of its slices remove nothing.
    func pause(compactionPause: Interval) -> Interval {
        switch self {
        case .compaction(_, _, let hasDeleted, let awaitsRoom): awaitsRoom ? .milliseconds(10) : hasDeleted ? compactionPause : .zero
        case .snapshot(let build): build.pause
        case .hashRows, .hashBuckets, .defragment, .install: .zero
        }
    }

    /// The rows that the last slice has deleted.
    var lastDeleted: [Revision] { if case .compaction(let compaction, _, true, _) = self { compaction.lastDeleted } else { [] } }

    var awaitsSnapshot: Bool { if case .compaction(_, _, _, true) = self { true } else { false } }

    var snapshot: SnapshotBuild? { if case .snapshot(let build) = self { build } else { nil } }

    /// Does one slice. `snapshots`: those that are being written.
    mutating func step(_ writer: BackendWriter, rows: Int, beside snapshots: [SnapshotBuild] = []) throws(BackendError) -> JobStep {
        if case .snapshot(let build) = self { return try build.step(writer) }
        return try lastResult(writer, rows, snapshots).map { .last($0) } ?? .more
    }

    /// Does one slice. The result when it was the last.
    private mutating func lastResult(_ writer: BackendWriter, _ rows: Int, _ snapshots: [SnapshotBuild]) throws(BackendError) -> JobResult? {
        switch self {
        case .compaction(var compaction, let remembersHash, _, _):
            guard snapshots.allSatisfy(\.hasRoomForCompaction) else {
                self = .compaction(compaction, remembersHash: remembersHash, awaitsRoom: true)
                return nil
            }
            let deletedBefore = compaction.deletedRows
            let progress = try compaction.step(writer, budgetRows: rows, keepingFor: snapshots.map(\.compacted))
            self = .compaction(compaction, remembersHash: remembersHash, hasDeleted: compaction.deletedRows > deletedBefore)
            return progress == .done ? .compacted(hash: remembersHash ? compaction.hash : nil) : nil
        case .hashRows(var sum):
            let progress = try sum.step(writer)
            self = .hashRows(sum)
            return progress == .done ? .hash(sum.hash) : nil
        case .hashBuckets(var sum):
            let progress = try sum.step(writer)
            self = .hashBuckets(sum)
            return progress == .done ? .hash(sum.hash) : nil
        case .snapshot: preconditionFailure("a snapshot has a result before its last slice")
        case .defragment(let defragmentation):
            return try defragmentation.step(writer) == .done ? .defragmented : nil
        case .install(let install):
            return try install.step()
        }
    }
}

/// What a slice of a job has led to.
enum JobStep {
    case more
    /// The result can be used while the job goes on.
    case early(JobResult)
    /// Nil: there was a result before.
    case last(JobResult?)
}
