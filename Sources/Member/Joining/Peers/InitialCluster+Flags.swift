import EtcdBase
import MemberFlags
import Membership
import Service
import Startup
import StateMachine

extension InitialCluster {
    package init(_ flags: EtcdConfiguration) throws(StartError) {
        try self.init(flags.initialCluster, token: flags.initialClusterToken, name: flags.name)
    }

    init(_ listed: [EtcdConfiguration.Member], token: String, name: String) throws(StartError) {
        var members: [MemberRecord] = []
        for founder in listed {
            let urls = founder.peerURLs.map(\.text).ordered()
            let member = MemberRecord(id: Identity.member(peerURLs: urls, token: token), name: founder.name, peerURLs: urls)
            if let twin = members.first(where: { $0.id == member.id }) {
                throw StartError("member exists with identical ID \(member.id.hex): \"\(twin.name)\" and \"\(member.name)\" of --initial-cluster")
            }
            members.append(member)
        }
        guard let me = members.first(where: { $0.name == name }) else {
            throw StartError(
                "couldn't find local name \"\(name)\" in the initial cluster configuration; add it to --initial-cluster or change --name")
        }
        self.init(members, me: me)
    }

    /// What every founder writes by itself, as the first of its log (formats.md §2.7). It must be the same bytes on all of them. Members
    /// found through DNS do not know each other's names, so each leaves out its own too.
    package var log: FoundLog {
        var founders = members
        if founders.contains(where: \.name.isEmpty) { for index in founders.indices { founders[index].name = "" } }
        return FoundLog(founders: founders, me: me.id)
    }
}
