import DataFiles
import EtcdBase
import EtcdSystem
import MemberFlags
import Membership
import StateMachine
import Storage

extension Bootstrap {
    /// For a copy of a running member, whose files are of different moments, and for a forced start on a log whose synced end is lost. Makes the log
    /// continue the database, if it does not.
    func alignLog(_ directory: DataDirectory) throws {
        let isCopy: Bool = SyncedEnd.isCopy(in: directory.log)
        guard isCopy || forces, let applied = directory.currentDatabase.flatMap(DatabaseChoice.appliedIndex) else { return }
        let recovered: WALReader.Recovered = try readLog(directory, use: .trial)
        let log: RecoveredLog = recovered.log
        guard isCopy || SyncedEnd.read(in: directory.log)?.isBeyond(log) == true else { return }
        if isCopy {
            logger.warn(
                "this data directory is a copy of a member that had not stopped, and may lack writes that were acknowledged during and after the copy",
                ["last-index": .uint(max(applied, log.lastIndex).rawValue)])
        }
        let names: [SnapName] = try directory.snapshots.names()
        if applied < log.snapshot.index, WALReader.lastIndex(directory.log, after: names.last { $0.index <= applied }) == log.lastIndex {
            try directory.snapshots.remove(names.filter { $0.index > applied })
        }
        guard applied > log.lastIndex else { return }
        // The database has the missing entries, so a snapshot takes their place.
        let database: Backend = try Backend(openEngine(directory))
        let (index, term): (LogIndex, Term) = (database.appliedIndex, database.appliedTerm)
        guard try Membership(clusterID: log.metadata.clusterID, from: database)[log.metadata.memberID] != nil else { return }
        let snapshot: RaftSnapshot = try RaftSnapshot(at: index, term: term, describing: database)
        var wal: WALWriter = try WALWriter(recovered, unsafeNoSync: flags.unsafeNoFsync)
        try directory.snapshots.save(snapshot)
        try wal.save(
            snapshot.record, HardState(term: max(term, log.state.term), vote: term > log.state.term ? .zero : log.state.vote, commit: index))
        logger.warn(
            "the log ends before the database does, so this member continues from the database; later writes are lost",
            ["log-index": .uint(log.lastIndex.rawValue), "database-index": .uint(index.rawValue)])
    }
}
