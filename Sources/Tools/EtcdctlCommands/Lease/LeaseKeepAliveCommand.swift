import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools

/// Exit status 2 (`etcdctl lease keep-alive --once`): The lease was not renewed.
enum LeaseKeepAliveCommand {
    static var command: Command {
        Command.v3(
            "keep-alive [options] <leaseID>", "Renew a lease continuously until interrupted",
            text: "Stops with exit status 1 if the lease has expired or was revoked, or if no member has renewed it in time.",
            examples: "etcdctl lease keep-alive 694d818416078d06",
            flags: [.bool("once", "renew it one time only")]
        ) { context throws(ExitError) in
            let id = try LeaseCommand.id(context.argument(or: "lease keep-alive command needs lease ID as argument"))
            let client = try context.lastingClient()
            if context.bool("once") {
                let response: Etcdserverpb.LeaseKeepAliveResponse
                do throws(ClientError) { response = try client.leaseKeepAliveOnce(id) } catch {
                    throw ExitError(ExitError.Status.badConnection, error.description)
                }
                return try print(response, context.output)
            }
            try keep(id, client, context.output)
        }
    }

    private static func keep(_ id: Int64, _ client: BlockingClient, _ output: Output) throws(ExitError) {
        var end: ExitError?
        var isOver = false
        let keeper = client.keepAlive(id) { outcome in
            switch outcome {
            case .alive(let response):
                do throws(ExitError) { try print(response, output) } catch {
                    end = error
                    isOver = true
                }
            case .expired: isOver = true
            case .failed(let error):
                end = ExitError(error.exit.status, "lease \(LeaseCommand.hex(id)) is not renewed: \(error)")
                isOver = true
            }
        }
        while !isOver { client.loop.turn() }
        keeper.cancel()
        if let end { throw end }
        if output.format == .simple { Terminal.print("lease \(LeaseCommand.hex(id)) expired or revoked.\n") }
        throw ExitError(
            ExitError.Status.error,
            "lease \(LeaseCommand.hex(id)) has ended, or no member has renewed it in time; `etcdctl lease timetolive` tells which")
    }

    private static func print(_ response: Etcdserverpb.LeaseKeepAliveResponse, _ output: Output) throws(ExitError) {
        try output.print(
            response, simple: { Array("lease \(LeaseCommand.hex(response.id)) keepalived with TTL(\(response.ttl))\n".utf8) },
            fields: { Output.fields(response.header) + "\"ID\" : \(response.id)\n\"TTL\" : \(response.ttl)\n" },
            json: {
                Output.json { json in
                    json.open()
                    Output.members(response.header, &json)
                    json.field("ID", always: response.id)
                    json.field("TTL", always: response.ttl)
                    json.close()
                }
            }, protobuf: { (response.header ?? .init()).encoded().array }, ids: .leases)
    }
}
