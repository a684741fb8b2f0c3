import CommandLine
import EtcdClientCore
import EtcdWire
import KeyTools

enum MemberPromote {
    static var command: Command {
        Command(
            "promote <memberID>", "Give a learner its vote",
            text: "The promotion is rejected until the learner answers and has nearly all of the leader's log: try again later.",
            examples: "etcdctl member promote 8211f1d0f64f3269"
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.count == 1 else { throw .arguments("member ID is not provided") }
            let id = try MemberCommand.id(context.arguments[0])
            let client = try context.client()
            let response = try attempt { () throws(ClientError) in try client.memberPromote(id) }
            try context.output.print(response, simple: { MemberCommand.sentence(id, "promoted in", response.header) })
        }
    }
}
