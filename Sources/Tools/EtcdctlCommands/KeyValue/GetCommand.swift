import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum GetCommand {
    static var command: Command {
        Command(
            "get [options] <key> [range_end]", "Read a key or a range of keys",
            text: """
                With range_end, prints all keys from <key> up to, but not including, range_end, in byte order. A key that does not exist
                is not an error: nothing is printed.
                """,
            examples: """
                etcdctl get color
                etcdctl get --prefix /services/ --keys-only
                etcdctl get color --rev=42                         # the value at an earlier revision
                etcdctl get "" --prefix --count-only -w fields     # how many keys there are
                """, flags: flags
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            let request = try parse(invocation)
            let client = try context.client()
            let valueOnly = invocation.bool("print-value-only")
            let message =
                if invocation.bool("stream") {
                    try download(client, request, context.output, valueOnly: valueOnly)
                } else {
                    try attempt { () throws(ClientError) in try client.get(request.range, request.options) }.message
                }
            if invocation.bool("count-only"), context.output.format != .fields {
                throw .arguments("--count-only is only for `--write-out=fields`")
            }
            if valueOnly, context.output.format != .simple {
                throw .arguments("print-value-only is only for `--write-out=simple`")
            }
            try context.output.print(message) { $0.add(message, keysOnly: request.options.keysOnly, valuesOnly: valueOnly) }
        }.taking(atMost: 2).takingBytes
    }

    /// Reads by RangeStream. Plain output is printed as it comes; other formats need the whole answer, which is returned.
    private static func download(
        _ client: BlockingClient, _ request: Request, _ output: Output, valueOnly: Bool
    ) throws(ExitError) -> Etcdserverpb.RangeResponse {
        var whole = Etcdserverpb.RangeResponse()
        try attempt { () throws(ClientError) in
            try client.get(request.range, request.options) { piece in
                let message = piece.message
                if output.format == .simple {
                    var printer: KeyPrinter = KeyPrinter(output)
                    printer.add(message, keysOnly: request.options.keysOnly, valuesOnly: valueOnly)
                    printer.flush()
                } else {
                    whole.kvs += message.kvs
                }
                (whole.header, whole.more, whole.count) = (message.header, message.more, message.count)
                return StandardStreams.outputFailure == nil
            }
        }
        return whole
    }

    static let flags: [CommandFlag] = [
        .string("consistency", default: "l", "l: linearizable, confirmed by a quorum; s: serializable, this member's data, which may be stale"),
        .string("order", "ASCEND or DESCEND; ascending by default"),
        .string("sort-by", "what to order by: KEY, VERSION, CREATE, MODIFY or VALUE"),
        .int("limit", "maximum number of keys to return (0: all)"),
        .bool("prefix", "all keys that begin with <key>"),
        .bool("from-key", "<key> and all keys after it"),
        .int("rev", "read as of this revision (0: the newest)"),
        .bool("keys-only", "leave out the values"),
        .bool("count-only", "print only the number of keys; use with -w fields"),
        .bool("print-value-only", "leave out the keys"),
        .bool("stream", "stream the keys in chunks, which uses little memory however many there are (3.7)"),
        .int("min-create-rev", "omit keys created before this revision"),
        .int("max-create-rev", "omit keys created after this revision"),
        .int("min-mod-rev", "omit keys last written before this revision"),
        .int("max-mod-rev", "omit keys last written after this revision"),
    ]

    struct Request {
        let range: RawKeyRange
        let options: GetOptions
    }

    static func parse(_ invocation: Invocation) throws(ExitError) -> Request {
        guard !invocation.arguments.isEmpty else {
            throw .arguments("get command needs one argument as key and an optional argument as range_end")
        }
        try RawKeyRange.checkFlags(invocation)
        var options = GetOptions()
        options.keysOnly = invocation.bool("keys-only")
        options.countOnly = invocation.bool("count-only")
        if options.keysOnly, options.countOnly {
            throw .arguments("`--keys-only` and `--count-only` cannot be set at the same time, choose one")
        }
        switch invocation.text("consistency") {
        case "s": options.serializable = true
        case "l": break
        case let other: throw .feature("unknown consistency flag \(GoText.quote(other))")
        }
        let range = try RawKeyRange(invocation)
        options.limit = invocation.int("limit")
        options.revision = max(0, invocation.int("rev"))
        try sort(invocation, &options)
        options.minCreateRevision = invocation.int("min-create-rev")
        options.maxCreateRevision = invocation.int("max-create-rev")
        options.minModRevision = invocation.int("min-mod-rev")
        options.maxModRevision = invocation.int("max-mod-rev")
        return Request(range: range, options: options)
    }

    private static func sort(_ invocation: Invocation, _ options: inout GetOptions) throws(ExitError) {
        let order = invocation.text("order")
        switch order.uppercased() {
        case "ASCEND": options.order = .ascending
        case "DESCEND": options.order = .descending
        case "": break
        default: throw .feature("bad sort order \(order)")
        }
        let target = invocation.text("sort-by")
        switch target.uppercased() {
        case "CREATE": options.target = .createRevision
        case "KEY", "": options.target = .key
        case "MODIFY": options.target = .modRevision
        case "VALUE": options.target = .value
        case "VERSION": options.target = .version
        default: throw .feature("bad sort target \(target)")
        }
        // Sorting without an order means ascending. Results are in ascending order of their keys by default.
        if !target.isEmpty, options.order == .none, options.target != .key { options.order = .ascending }
        if options.target == .key, options.order == .ascending { options.order = .none }
    }
}
