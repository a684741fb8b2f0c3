import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import EtcdutlCommands
import Offline

enum DefragCommand {
    static var command: Command {
        Command(
            "defrag", "Give unused room in the members' databases back to the disk",
            text: """
                One endpoint after the other. A Go member serves nothing meanwhile; ours do.
                With --data-dir it works on the files of a stopped member, as `etcdutl defrag` does.
                """,
            examples: "etcdctl defrag --cluster", flags: [.string("data-dir", "data directory of a member that does not run")],
            persistentFlags: [.bool("cluster", "all members of the cluster")]
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.text("data-dir").isEmpty else {
                do throws(ToolError) { return try OfflineCommands.defragment(context.text("data-dir")) } catch {
                    throw ExitError(error.status, error.description)
                }
            }
            let client = try context.client()
            var failures = 0
            for endpoint in try context.endpointsOrCluster() {
                do throws(ClientError) {
                    try client.defragment(endpoint)
                    Terminal.print("Finished defragmenting etcd member[\(endpoint)]\n")
                } catch {
                    Terminal.error("Failed to defragment etcd member[\(endpoint)] (\(error))\n")
                    failures += 1
                }
            }
            if failures > 0 { throw .status(ExitError.Status.error) }
        }
    }
}

extension CommandContext {
    /// The given endpoints, or with `--cluster` the client URLs of all members.
    func endpointsOrCluster() throws(ExitError) -> [Endpoint] {
        let client = try client()
        guard bool("cluster") else { return endpoints }
        let members = try attempt({ "failed to fetch endpoints from etcd cluster member list: \($0)" }) { () throws(ClientError) in
            try client.memberList()
        }
        var found: [Endpoint] = []
        for url in members.members.flatMap(\.clientURLs) where !found.contains(Endpoint(url)) { found.append(Endpoint(url)) }
        return found
    }
}
