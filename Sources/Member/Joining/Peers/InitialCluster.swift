import EtcdBase
import MemberFlags
import Membership
import Service
import StateMachine

/// The cluster that `--initial-cluster` describes, with the identities that follow from it (formats.md §9).
///
/// Decides the entries that every founder writes by itself (formats.md §2.7): they must be the same bytes on all of them, and
/// therefore contain nothing of this machine. Used once, at the first start.
package struct InitialCluster: Equatable {
    /// Ascending by id.
    let members: [MemberRecord]
    package let me: MemberRecord
    package let id: ClusterID

    package init(_ flags: EtcdConfiguration) throws(StartError) {
        var members: [MemberRecord] = []
        for founder in flags.initialCluster {
            let urls = founder.peerURLs.map(\.text).ordered()
            let member = MemberRecord(
                id: Identity.member(peerURLs: urls, token: flags.initialClusterToken), name: founder.name, peerURLs: urls)
            if let twin = members.first(where: { $0.id == member.id }) {
                throw StartError("member exists with identical ID \(member.id.hex): \"\(twin.name)\" and \"\(member.name)\" of --initial-cluster")
            }
            members.append(member)
        }
        guard let me = members.first(where: { $0.name == flags.name }) else {
            throw StartError(
                "couldn't find local name \"\(flags.name)\" in the initial cluster configuration; add it to --initial-cluster or change --name")
        }
        self.members = members.ordered { $0.id < $1.id }
        self.me = me
        id = Identity.cluster(founders: members.map(\.id))
    }

    /// What every founder writes by itself, as the first of its log. Members found through DNS do not know each other's names, so each leaves
    /// out its own too.
    package var log: FoundLog {
        var founders = members
        if founders.contains(where: \.name.isEmpty) { for index in founders.indices { founders[index].name = "" } }
        return FoundLog(founders: founders, me: me.id)
    }

    var others: [MemberRecord] { members.filter { $0.id != me.id } }

    /// The others' addresses, in the order in which they are asked.
    package var otherURLs: [String] { others.flatMap(\.peerURLs).ordered() }
}
