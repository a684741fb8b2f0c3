import Cluster
import DataFiles
import EtcdPlatform
import MemberFlags
import Replica

/// A recipe that wipes a member by the names of etcd's files leaves our database behind. That looks the same as a lost log, so the member needs
/// another sign that the wipe was meant.
extension Bootstrap {
    /// Requires that there is no log. The database is renamed, not deleted.
    func putAsideDatabaseIfWiped(_ directory: DataDirectory) throws {
        guard Files.stamp(directory.database) != nil, Files.stamp(directory.goDatabase) == nil, !flags.forceNewCluster else { return }
        guard isAddedAnew else { return }
        let aside: String = try Files.unusedName(directory.database + ".before-wipe")
        try Files.rename(directory.database, to: aside)
        try Files.syncDirectory(directory.snap)
        logger.warn("this member was wiped, and starts without data. Its earlier database is kept until you remove it", ["kept": .string(aside)])
    }

    /// The running cluster lists a member at this address that has never started.
    private var isAddedAnew: Bool {
        guard flags.initialClusterState == .existing, let listed = try? InitialCluster(flags) else { return false }
        let cluster: RemoteCluster? = try? RemoteCluster.fetch(from: listed.otherURLs, through: peers, timeout: flags.peerDialTimeout, logger: nil)
        return cluster?.members.contains { !$0.isStarted && !Set($0.peerURLs).isDisjoint(with: listed.me.peerURLs) } == true
    }
}
