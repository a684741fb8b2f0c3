import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import EtcdctlCore

enum DelCommand {
    static var command: Command {
        Command(
            "del [options] <key> [range_end]", "Delete a key or a range of keys",
            text: """
                Prints how many keys were deleted. With range_end, deletes all keys from <key> up to, but not including, range_end.
                Deleted values can be read at an earlier revision until the next compaction.
                """,
            examples: """
                etcdctl del color
                etcdctl del --prefix /services/old/     # an empty prefix deletes everything
                """, flags: flags
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            let request = try parse(invocation)
            let client = try context.client()
            let response = try attempt { () throws(ClientError) in try client.delete(request.range, previous: request.previous) }
            try print(response.message, context.output)
        }.takingBytes
    }

    static let flags: [CommandFlag] = [
        .bool("prefix", "all keys that begin with <key>"),
        .bool("prev-kv", "also print what was deleted"),
        .bool("from-key", "<key> and all keys after it"),
        .bool("range", "confirms that a range is intended; not needed here"),
    ]

    struct Request {
        let range: KeyRange
        let previous: Bool
    }

    static func parse(_ invocation: Invocation) throws(ExitError) -> Request {
        let arguments = invocation.arguments
        guard (1...2).contains(arguments.count) else {
            throw .arguments("del command needs one argument as key and an optional argument as range_end")
        }
        try KeyRange.checkFlags(invocation)
        return Request(range: try KeyRange(invocation), previous: invocation.bool("prev-kv"))
    }

    static func simple(_ response: Etcdserverpb.DeleteRangeResponse, _ output: Output) -> [UInt8] {
        Array("\(response.deleted)\n".utf8) + output.pairs(response.prevKvs)
    }

    private static func print(_ response: Etcdserverpb.DeleteRangeResponse, _ output: Output) throws(ExitError) {
        try output.print(
            response, simple: { simple(response, output) },
            fields: { fields(response) })
    }

    static func fields(_ response: Etcdserverpb.DeleteRangeResponse) -> String {
        Output.fields(response.header) + "\"Deleted\" : \(response.deleted)\n"
            + Output.fields("Prev", response.prevKvs)
    }
}
