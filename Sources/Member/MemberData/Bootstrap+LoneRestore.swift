import DataFiles
import EtcdBase
import EtcdWire
import Histories
import MemberFlags
import Membership
import Replica
import Service
import StateMachine

extension Bootstrap {
    /// A restore without `--initial-cluster` makes a cluster of one. If each member of a cluster is restored like that, each serves alone.
    func refuseLoneRestore(_ found: FoundLog, origin: Origin?, _ directory: DataDirectory) throws {
        let isListedWithOthers: Bool = replicaConfiguration.statedMembership?.members.count ?? 0 > 1
        guard isListedWithOthers, !forces, try siteMemory(directory).descent(of: origin).isProvisional else { return }
        let members: [MemberRecord] = found.membership.sorted
        guard members.map(\.peerURLs) == [["http://localhost:2380"]], try siteMemory(directory).forcedAt.isEmpty else { return }
        let urls: String = flags.advertisePeerURLs.map(\.text).joined(separator: ",")
        throw StartError(
            "\(directory.path) was restored without --initial-cluster, so it holds a cluster of one, but this member's --initial-cluster is "
                + "\(flags.initialClusterText). To restore that cluster, restore each member into a new directory: etcdutl snapshot restore FILE "
                + "--data-dir DIR --name \(flags.name) --initial-advertise-peer-urls \(urls) --initial-cluster \(flags.initialClusterText). "
                + "To run this member alone and add the others later, start it with --initial-cluster=\(flags.name)=\(urls)")
    }
}
