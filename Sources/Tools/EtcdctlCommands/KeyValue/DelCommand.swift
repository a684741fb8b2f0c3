import CommandLine
import EtcdClientCore
import EtcdHTTP
import EtcdWire
import Exports
import KeyTools
import TextFormats

enum DelCommand {
    static var command: Command {
        Command(
            "del [options] <key> [range_end]", "Delete a key or a range of keys",
            text: """
                Prints how many keys were deleted. With range_end, deletes all keys from <key> up to, but not including, range_end.
                That needs --range, or a confirmation at a terminal.
                Deleted values can be read at an earlier revision until the next compaction.
                """,
            examples: """
                etcdctl del color
                etcdctl del --prefix /services/old/     # an empty prefix deletes everything
                """, flags: flags
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            let request = try parse(invocation, mayAsk: StandardStreams.isTerminal(0))
            let client = try context.client()
            if request.needsConfirmation { try confirm(request.range, client) }
            let response = try attempt { () throws(ClientError) in try client.delete(request.range, previous: request.previous) }
            try context.output.print(response.message) { $0.add(response.message) }
        }.takingBytes
    }

    static let flags: [CommandFlag] = [
        .bool("prefix", "all keys that begin with <key>"),
        .bool("prev-kv", "also print what was deleted"),
        .bool("from-key", "<key> and all keys after it"),
        .bool("range", "delete the keys from <key> up to range_end without asking"),
    ]

    struct Request {
        let range: RawKeyRange
        let previous: Bool
        let needsConfirmation: Bool
    }

    /// A space in an unquoted key makes a range of it. Unless `mayAsk` is true, a range therefore needs `--range`.
    static func parse(_ invocation: Invocation, mayAsk: Bool) throws(ExitError) -> Request {
        let arguments = invocation.arguments
        guard (1...2).contains(arguments.count) else {
            throw .arguments("del command needs one argument as key and an optional argument as range_end")
        }
        try RawKeyRange.checkFlags(invocation)
        let range = try RawKeyRange(invocation)
        // An empty range end selects the key alone.
        let needsConfirmation = arguments.count == 2 && !arguments[1].isEmpty && !invocation.bool("range")
        guard mayAsk || !needsConfirmation else {
            throw .arguments(
                "del has two arguments, so it would delete all keys \(bounds(of: range)). To delete that range, add --range. "
                    + "To delete one key that contains a space, put it in quotes. Nothing was deleted.")
        }
        return Request(range: range, previous: invocation.bool("prev-kv"), needsConfirmation: needsConfirmation)
    }

    private static func confirm(_ range: RawKeyRange, _ client: BlockingClient) throws(ExitError) {
        var options = GetOptions()
        options.countOnly = true
        let amount = try attempt { () throws(ClientError) -> String in
            do throws(ClientError) { return KeyText.count(Int(try client.get(range, options).count)) } catch {
                // A user may have the permission to delete keys, but not to count them.
                guard error.code == GRPCCode.permissionDenied else { throw error }
                return "all keys"
            }
        }
        try Terminal.confirm("Delete \(amount) \(bounds(of: range))? (--range skips this question.)", otherwise: "delete them")
    }

    private static func bounds(of range: RawKeyRange) -> String { "from \(GoText.quote(range.key)) up to \(GoText.quote(range.end))" }
}
