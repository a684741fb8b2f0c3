import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import EtcdutlCommands
import KeyTools
import Offline

enum DefragCommand {
    static var command: Command {
        Command.v3(
            "defrag", "Release unused disk space in the members' databases",
            text: """
                Defragments one endpoint at a time. Upstream etcd serves nothing during defragmentation; etcd-swift keeps serving. The
                command waits as long as the member is alive, and says so on standard error. An explicit --command-timeout limits the
                wait, but does not cancel the defragmentation.
                With --data-dir, it works on the files of a stopped member, as `etcdutl defrag` does.
                """,
            examples: "etcdctl defrag --cluster", flags: [.string("data-dir", "data directory of a member that does not run")],
            persistentFlags: [.bool("cluster", "all members of the cluster")]
        ) { context throws(ExitError) in
            guard context.text("data-dir").isEmpty else {
                if context.bool("cluster") { throw .arguments("`--data-dir` and `--cluster` cannot be set at the same time, choose one") }
                return try offline { () throws(ToolError) in try OfflineCommands.defragment(context.text("data-dir")) }
            }
            let client = try context.client()
            let endpoints = try context.endpointsOrCluster()
            if !context.hasOwnTimeout { client.waitWhileMemberLives() }
            let failures = endpoints.count { !defragment($0, client) }
            if failures > 0 { throw .status(ExitError.Status.error) }
        }
    }

    /// Prints the outcome; true if it is done.
    private static func defragment(_ endpoint: Endpoint, _ client: BlockingClient) -> Bool {
        let progress = DefragProgress(endpoint, client)
        defer { progress.cancel() }
        let (begun, limit) = (Clock.now, client.deadline)
        var took: String { OutputVersion.current >= .v36 ? ". took \((Clock.now - begun).text)" : "" }
        do throws(ClientError) { try client.defragment(endpoint) } catch {
            // The member knows the deadline too, and may be the first to end the call.
            if error.mayHaveRun, error.isTimeout || Clock.now >= limit {
                Terminal.error(
                    "Stopped waiting for etcd member[\(endpoint)] (\(error)): the defragmentation goes on in the member, whose log reports "
                        + "when it finishes. Without --command-timeout and ETCDCTL_COMMAND_TIMEOUT this command waits for it\n")
            } else {
                Terminal.error("Failed to defragment etcd member[\(endpoint)]\(took.isEmpty ? "" : took + ".") (\(error))\n")
            }
            return false
        }
        Terminal.print("Finished defragmenting etcd member[\(endpoint)]\(took)\n")
        return true
    }
}
