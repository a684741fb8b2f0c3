import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum LeaseGrant {
    static var command: Command {
        Command.v3(
            "grant <ttl>", "Create a lease that lasts for the given number of seconds",
            text: """
                `etcdctl put --lease` attaches keys to the lease. Unless the lease is renewed in time, it expires and its keys are
                deleted. A very short TTL is raised to the cluster's minimum; the response shows the granted TTL.
                """, examples: "etcdctl lease grant 60"
        ) { context throws(ExitError) in
            guard context.arguments.count == 1 else { throw .arguments("lease grant command needs TTL argument") }
            let seconds: Int64
            do throws(GoTextError) { seconds = try GoText.int(context.arguments[0], radix: 10) } catch { throw .arguments("bad TTL (\(error))") }
            let client = try context.client()
            let response = try attempt({ "failed to grant lease (\($0))" }) { () throws(ClientError) in try client.leaseGrant(seconds) }
            try context.output.print(
                response,
                simple: { Array("lease \(LeaseCommand.hex(response.id)) granted with TTL(\(response.ttl)s)\n".utf8) },
                fields: { Output.fields(response.header) + "\"ID\" : \(response.id)\n\"TTL\" : \(response.ttl)\n" },
                json: {
                    Output.json { json in
                        json.open()
                        Output.members(response.header, &json)
                        json.field("ID", always: response.id)
                        json.field("TTL", always: response.ttl)
                        json.field("Error", always: response.error)
                        json.close()
                    }
                },
                // In the response type of Go's client, only the embedded header is a protobuf message.
                protobuf: { (response.header ?? .init()).encoded().array }, ids: .leases)
        }
    }
}
