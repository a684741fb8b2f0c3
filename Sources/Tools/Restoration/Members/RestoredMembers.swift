import EtcdBase
import MemberFlags
import Membership
import Offline

/// The voters and learners of a cluster that `etcd-admin restore` creates.
package struct RestoredMembers {
    package var voters: [EtcdConfiguration.Member] = []
    package var learners: [EtcdConfiguration.Member] = []

    package init(voters: [EtcdConfiguration.Member], learners: [EtcdConfiguration.Member] = []) {
        self.voters = voters
        self.learners = learners
    }

    /// The founders vote, and the joiners that are running become learners.
    package init(
        founders: [EtcdConfiguration.Member], joiners: [EtcdConfiguration.Member], replacement: DataReplacement
    ) throws(ToolError) {
        voters = founders
        for joiner in joiners where try replacement.isRunning(joiner.name) { learners.append(joiner) }
    }

    /// The current members with their roles. They are read from the logs, which needs neither a quorum nor a login. Nil if no log lists a member.
    package init?(
        currentIn directories: MemberDirectories, founders: [EtcdConfiguration.Member], joiners: [EtcdConfiguration.Member]
    ) throws(ToolError) {
        guard var unmatched = directories.newestMembers else { return nil }
        for member in founders + joiners where directories.names.contains(member.name) {
            let urls: [String] = member.peerURLs.map(\.text)
            guard let position = unmatched.firstIndex(where: { $0.name == member.name || $0.peerURLs.contains(where: urls.contains) }) else {
                continue
            }
            if unmatched.remove(at: position).isLearner { learners.append(member) } else { voters.append(member) }
        }
        let alternative: String = "or omit --keep-members to make --founders the voters. Nothing was changed"
        if let unknown = unmatched.first {
            throw ToolError(
                "the cluster has a member at \(unknown.peerURLs.joined(separator: ",")) that cannot be restored from here. Add it to --joiners and "
                    + "mount its data directory in \(directories.root), \(alternative)")
        }
        // Founders that are left without data would bootstrap a second cluster if they were a majority of the founders.
        let removed: [String] = founders.map(\.name).filter { [names] in !names.contains($0) }
        guard 2 * removed.count <= founders.count else {
            throw ToolError(
                "\(removed.joined(separator: ", ")) no longer belong to the cluster. List the current members in --founders, \(alternative)")
        }
    }

    package var names: [String] { (voters + learners).map(\.name) }
}
