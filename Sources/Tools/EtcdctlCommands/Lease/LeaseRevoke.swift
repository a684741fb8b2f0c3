import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum LeaseRevoke {
    static var command: Command {
        Command(
            "revoke <leaseID>", "End a lease now, and delete its keys", examples: "etcdctl lease revoke 694d818416078d06"
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.count == 1 else { throw .arguments("lease revoke command needs 1 argument") }
            let id = try LeaseCommand.id(context.arguments[0])
            let client = try context.client()
            let response = try attempt({ "failed to revoke lease (\($0))" }) { () throws(ClientError) in try client.leaseRevoke(id) }
            try context.output.print(
                response, simple: { Array("lease \(LeaseCommand.hex(id)) revoked\n".utf8) }, fields: { Output.fields(response.header) })
        }
    }
}
