import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import MemberFlags
import Membership
import Safeguards
import Service
import StateMachine
import Storage

/// The start of a member that has heard of another history.
extension Bootstrap {
    func siteMemory(_ directory: DataDirectory) throws -> Sitepb.Memory {
        guard let memory = try directory.readSiteMemory() else {
            throw StartError(
                "\(directory.siteMemoryFile) is damaged. It records whether another site has taken over. Remove it only while this member can "
                    + "reach the site that runs the cluster, from which it gets that information again")
        }
        return memory
    }

    /// `etcdctl site rejoin` has saved this member's writes. It keeps its id, and begins without data like a new member.
    func rejoin(_ memory: Sitepb.Memory, _ directory: DataDirectory) throws -> Bootstrapped {
        let kept: [String] = try directory.putAside(as: "shut-out-" + LogFormat.folderTime(seconds: memory.rejoinSeconds))
        logger.warn("this member rejoins its cluster without data. Its earlier data is kept until you remove it", ["kept": .strings(kept)])
        let log: FoundLog = FoundLog(
            memberID: MemberID(memory.memberID), clusterID: ClusterID(memory.clusterID), remotes: memory.members.map(MemberRecord.init))
        let wal: WALWriter = try WALWriter.create(
            directory.log, metadata: WALMetadata(memberID: log.memberID, clusterID: log.clusterID), unsafeNoSync: flags.unsafeNoFsync)
        let engine: Engine = try openEngine(directory)
        try directory.write(memory.rejoined)
        return try decidingOnBbolt(directory).assemble(directory, log, wal, engine, try storedOrigin(directory))
    }
}
