import Cluster
import DataFiles
import EtcdBase
import EtcdPlatform
import MemberFlags
import Replica
import Storage

extension Bootstrap {
    /// For a start that accepts a log whose synced end is lost. If the database has the missing entries, a snapshot takes their place.
    func continueFromDatabase(_ directory: DataDirectory, _ walDirectory: String) throws {
        let recovered: WALReader.Recovered = try readLog(walDirectory, directory, use: .trial)
        let log: RecoveredLog = recovered.log
        guard SyncedEnd.read(in: walDirectory)?.isBeyond(log) == true else { return }
        let database: Backend = try Backend(openEngine(directory))
        let (index, term): (LogIndex, Term) = (database.appliedIndex, database.appliedTerm)
        guard index > log.lastIndex, try Membership(clusterID: log.metadata.clusterID, from: database)[log.metadata.memberID] != nil else { return }
        let snapshot: RaftSnapshot = try RaftSnapshot(at: index, term: term, describing: database)
        var wal: WALWriter = try WALWriter(recovered, unsafeNoSync: flags.unsafeNoFsync)
        try directory.snapshots.save(snapshot)
        try wal.save(
            snapshot.record, WALHardState(term: max(term, log.state.term), vote: term > log.state.term ? .zero : log.state.vote, commit: index))
        logger.warn(
            "the log ends before the database, from which this member goes on; later writes are lost",
            ["log-index": .uint(log.lastIndex.rawValue), "database-index": .uint(index.rawValue)])
    }
}
