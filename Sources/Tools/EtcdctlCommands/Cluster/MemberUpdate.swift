import CommandLine
import EtcdClientCore
import EtcdWire
import KeyTools

enum MemberUpdate {
    static var command: Command {
        Command(
            "update <memberID> [options]", "Change a member's peer URLs",
            text: "Then restart the member, so that it listens on the new URLs.",
            examples: "etcdctl member update 8211f1d0f64f3269 --peer-urls=http://10.0.0.9:2380",
            flags: [.string("peer-urls", "complete list of the member's new peer URLs, separated by commas")]
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.count == 1 else { throw .arguments("member ID is not provided") }
            let id = try MemberCommand.id(context.arguments[0])
            guard !context.text("peer-urls").isEmpty else { throw .arguments("member peer urls not provided") }
            let client = try context.client()
            let urls = try MemberCommand.urls(context.text("peer-urls"))
            let response = try attempt { () throws(ClientError) in try client.memberUpdate(id, urls) }
            try context.output.print(response, simple: { MemberCommand.sentence(id, "updated in", response.header) })
        }
    }
}
