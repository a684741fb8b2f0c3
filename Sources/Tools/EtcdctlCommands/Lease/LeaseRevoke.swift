import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum LeaseRevoke {
    static var command: Command {
        Command.v3(
            "revoke <leaseID>", "End a lease now, and delete its keys", examples: "etcdctl lease revoke 694d818416078d06"
        ) { context throws(ExitError) in
            let id = try LeaseCommand.id(context.argument(or: "lease revoke command needs 1 argument"))
            let response = try context.call({ "failed to revoke lease (\($0))" }) { client throws(ClientError) in try client.leaseRevoke(id) }
            try context.output.print(
                response, simple: { Array("lease \(LeaseCommand.hex(id)) revoked\n".utf8) }, fields: { Output.fields(response.header) })
        }
    }
}
