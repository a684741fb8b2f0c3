import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum LeaseList {
    static var command: Command {
        Command.v3("list", "List the leases that have not ended") { context throws(ExitError) in
            let response = try context.call { client throws(ClientError) in try client.leaseLeases() }
            try context.output.print(
                response,
                simple: {
                    let ids = response.leases.map { LeaseCommand.hex($0.id) + "\n" }
                    return Array("found \(response.leases.count) leases\n\(ids.joined())".utf8)
                },
                fields: { Output.fields(response.header) + response.leases.map { "\"ID\" : \($0.id)\n" }.joined() },
                json: {
                    Output.json { json in
                        json.open()
                        Output.members(response.header, &json)
                        json.list("leases", response.leases) { $1.field("id", always: $0.id) }
                        json.close()
                    }
                }, protobuf: { (response.header ?? .init()).encoded().array }, ids: .leases)
        }
    }
}
