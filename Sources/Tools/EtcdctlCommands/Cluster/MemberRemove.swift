import CommandLine
import EtcdClientCore
import EtcdWire
import KeyTools

enum MemberRemove {
    static var command: Command {
        Command(
            "remove <memberID>", "Take a member out of the cluster",
            text: """
                The removed member exits automatically. It can rejoin only as a new member, with `etcdctl member add` and an empty data
                directory. A removal that would leave the cluster without a quorum is rejected.
                """, examples: "etcdctl member remove 8211f1d0f64f3269"
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.count == 1 else { throw .arguments("member ID is not provided") }
            let id = try MemberCommand.id(context.arguments[0])
            let client = try context.client()
            let response = try attempt { () throws(ClientError) in try client.memberRemove(id) }
            try context.output.print(response, simple: { MemberCommand.sentence(id, "removed from", response.header) })
        }
    }
}
