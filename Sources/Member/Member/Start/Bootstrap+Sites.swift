import Cluster
import DataFiles
import EtcdBase
import EtcdPlatform
import EtcdWire
import MemberFlags
import Replica
import Service
import Storage

/// The start of a member that has heard of another history, or is to begin one.
extension Bootstrap {
    func siteMemory(_ directory: DataDirectory) throws -> Sitepb.Memory {
        guard let memory = try directory.readSiteMemory() else {
            throw StartError(
                "\(directory.siteMemoryFile) is damaged. It says whether another site has taken over. Remove it only while this member can reach "
                    + "the site that runs the cluster, which tells it again")
        }
        return memory
    }

    /// `--force-new-cluster` has its effect once, however long it stays in the settings. A copy at another address can be forced again.
    func forcingOnce(_ memory: Sitepb.Memory, _ directory: DataDirectory) throws -> Bootstrap {
        var (start, memory): (Bootstrap, Sitepb.Memory) = (self, memory)
        guard exchange(&memory.forcedAt, with: []) == flags.advertisePeerURLs.map(\.text) else { return self }
        if exchange(&start.flags.forceNewCluster, with: false) {
            logger.warn(
                "--force-new-cluster is ignored, because it has had its effect at an earlier start. Remove it. To force another cluster, start this "
                    + "member once without it, and then with it")
        } else {
            // On a full disk the next start tries again.
            do throws(FileError) { try directory.write(memory) } catch { guard error.isDiskFull else { throw error } }
        }
        return start
    }

    /// A forced cluster owes nothing to another history.
    func noteForced(_ directory: DataDirectory, removing members: [ClusterMember]) throws {
        let memory: Sitepb.Memory = try siteMemory(directory)
        if memory.shutOut, let revision = memory.takeovers.last?.revision {
            logger.warn(
                "this member was shut out, and clients of the other site have seen later revisions than it has; restart them",
                ["revision-of-takeover": .int(revision)])
        }
        let ids: [UInt64] = Set(memory.forcedOut + members.map(\.id.rawValue)).ordered()
        try directory.write(Sitepb.Memory.with { ($0.forcedAt, $0.forcedOut) = (flags.advertisePeerURLs.map(\.text), ids) })
    }

    /// `etcdctl site rejoin` has saved this member's writes. It keeps its id, and begins without data like a new member.
    func rejoin(_ memory: Sitepb.Memory, _ directory: DataDirectory, _ walDirectory: String, now: Instant) throws -> Bootstrapped {
        let time: String = String(LogFormat.time(memory.rejoinSeconds &* 1_000_000).prefix(19).map { $0 == ":" ? "-" : $0 })
        let kept: [String] = try directory.putAside(as: "shut-out-" + time)
        logger.warn("this member rejoins its cluster without data. Its earlier data is kept until you remove it", ["kept": .strings(kept)])
        let log: FoundLog = FoundLog(
            memberID: MemberID(memory.memberID), clusterID: ClusterID(memory.clusterID), remotes: memory.members.map(ClusterMember.init))
        let wal: WALWriter = try WALWriter.create(
            walDirectory, metadata: WALMetadata(memberID: log.memberID, clusterID: log.clusterID), unsafeNoSync: flags.unsafeNoFsync)
        let engine: Engine = try openEngine(directory)
        try directory.write(memory.rejoined)
        return try decidingOnBbolt(directory).assemble(directory, walDirectory, log, wal, engine, try storedOrigin(directory), now: now)
    }
}
