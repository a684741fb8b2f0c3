import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum MoveLeaderCommand {
    static var command: Command {
        Command.v3(
            "move-leader <memberID>", "Transfer leadership to another member",
            text: "The current leader must be among the endpoints.",
            examples: "etcdctl --endpoints=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 move-leader 8211f1d0f64f3269"
        ) { context throws(ExitError) in
            guard context.arguments.count == 1 else { throw .arguments("move-leader command needs 1 argument") }
            let target: UInt64
            do throws(GoTextError) { target = try GoText.uint(context.arguments[0], radix: 16) } catch { throw .arguments("\(error)") }
            let client = try context.client()
            let (leader, endpoint) = try leader(context, client)
            try attempt { () throws(ClientError) in try client.moveLeader(to: target, through: endpoint) }
            try context.output.print(
                Etcdserverpb.MoveLeaderResponse(),
                simple: { Array("Leadership transferred from \(GoText.hex(leader)) to \(GoText.hex(target))\n".utf8) })
        }
    }

    /// The leader and its endpoint: only the leader itself can transfer its leadership.
    private static func leader(_ context: CommandContext, _ client: BlockingClient) throws(ExitError) -> (UInt64, Endpoint) {
        // An endpoint that is down must not keep the leadership from being moved.
        let answers = EndpointPoll.ask(client, isEnough: \.leads)
        let leaders = answers.filter(\.leads)
        if let found = leaders.max(by: { ($0.status?.raftTerm ?? 0) < ($1.status?.raftTerm ?? 0) }), let status = found.status {
            return (status.leader, found.endpoint)
        }
        if let silent = answers.first(where: { $0.status == nil }) {
            throw silent.failure?.exit ?? ExitError(ExitError.Status.error, "context deadline exceeded")
        }
        throw .arguments("no leader endpoint given at [\(context.endpoints.map(\.text).joined(separator: " "))]")
    }
}
