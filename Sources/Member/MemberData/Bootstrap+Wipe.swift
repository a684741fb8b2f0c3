import DataFiles
import EtcdSystem
import Joining
import MemberFlags

/// A recipe that wipes a member by the names of etcd's files leaves our database behind. That looks the same as a lost log, so the member needs
/// another sign that the wipe was meant.
extension Bootstrap {
    /// Requires that there is no log. The database is renamed, not deleted.
    func putAsideDatabaseIfWiped(_ directory: DataDirectory) throws {
        guard Files.stamp(directory.database) != nil, Files.stamp(directory.goDatabase) == nil, !flags.forceNewCluster else { return }
        guard RemoteCluster.awaiting(flags, peers) != nil else { return }
        let aside: String = try Files.unusedName(directory.database + ".before-wipe")
        try Files.rename(directory.database, to: aside)
        try Files.syncDirectory(directory.snap)
        logger.warn("this member was wiped, and starts without data. Its earlier database is kept until you remove it", ["kept": .string(aside)])
    }
}
