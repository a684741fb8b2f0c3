import CommandLine
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

extension CommandContext {
    /// The given endpoints, or with `--cluster` the client URLs of all members.
    func endpointsOrCluster() throws(ExitError) -> [Endpoint] { try endpointsAndUnstarted().endpoints }

    /// For a command that addresses each endpoint separately, `--endpoints` takes precedence over DNS records, as in etcd's tool.
    var namedEndpoints: [Endpoint] { invocation.isGiven("endpoints") ? invocation.list("endpoints").map { Endpoint($0) } : endpoints }

    /// `endpointsOrCluster`, and how many members cannot be asked because they have never started. Each of those is named on standard error.
    func endpointsAndUnstarted() throws(ExitError) -> (endpoints: [Endpoint], unstarted: Int) {
        let client = try client()
        guard bool("cluster") else { return (namedEndpoints, 0) }
        let members = try attempt({ "failed to fetch endpoints from etcd cluster member list: \($0)" }) { () throws(ClientError) in
            try client.memberList()
        }.members
        let unstarted = members.filter(\.clientURLs.isEmpty)
        for member in unstarted {
            let urls = member.peerURLs.joined(separator: ",")
            Terminal.error("member \(GoText.hex(member.id)) at \(urls) was added and has not started, so it is not asked\n")
        }
        var found: [Endpoint] = []
        for url in members.flatMap(\.clientURLs) where !found.contains(Endpoint(url)) { found.append(Endpoint(url)) }
        return (found, unstarted.count)
    }
}
