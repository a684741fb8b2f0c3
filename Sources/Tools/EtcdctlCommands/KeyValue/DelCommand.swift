import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

enum DelCommand {
    static var command: Command {
        Command(
            "del [options] <key> [range_end]", "Delete a key or a range of keys",
            text: """
                Prints how many keys were deleted. With range_end, deletes all keys from <key> up to, but not including, range_end.
                Unless --range is given, it first warns and waits 2 seconds.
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
            try context.output.print(response.message) { $0.add(response.message) }
        }.takingBytes
    }

    static let flags: [CommandFlag] = [
        .bool("prefix", "all keys that begin with <key>"),
        .bool("prev-kv", "also print what was deleted"),
        .bool("from-key", "<key> and all keys after it"),
        .bool("range", "confirms that range_end is intended, which avoids the warning and the delay"),
    ]

    struct Request {
        let range: RawKeyRange
        let previous: Bool
    }

    static func parse(_ invocation: Invocation) throws(ExitError) -> Request {
        let arguments = invocation.arguments
        guard (1...2).contains(arguments.count) else {
            throw .arguments("del command needs one argument as key and an optional argument as range_end")
        }
        try RawKeyRange.checkFlags(invocation)
        let request: Request = Request(range: try RawKeyRange(invocation), previous: invocation.bool("prev-kv"))
        if arguments.count == 2, !invocation.bool("range") { try confirmRange(from: arguments[0], to: arguments[1]) }
        return request
    }

    /// A stray space makes a range of one key. The warning and the delay are those of etcd 3.6.
    private static func confirmRange(from key: String, to end: String) throws(ExitError) {
        let range: String = "between \(GoText.quote(ByteText.bytes(key))) and \(GoText.quote(ByteText.bytes(end)))"
        if let mistake = mistake(in: end, "second", beside: key) ?? mistake(in: key, "first", beside: end) {
            throw .arguments("this would delete all keys \(range), but \(mistake). To delete that range, add --range. Nothing was deleted.")
        }
        Terminal.error(
            "Warning: Keys \(range) will be deleted. Please interrupt the command within next 2 seconds to cancel. "
                + "You can provide `--range` flag to avoid the delay.\n")
        let (waker, limit): (Waker, Instant) = (Waker(), Clock.now + .seconds(2))
        while Clock.now < limit { waker.park(until: limit) }
    }

    /// Why an argument is evidently not a bound of a range.
    private static func mistake(in argument: String, _ position: String, beside other: String) -> String? {
        // Word processors and web pages replace hyphens by these dashes.
        let dashes: String = "-\u{2010}\u{2011}\u{2012}\u{2013}\u{2014}\u{2015}\u{2212}"
        let word: String = argument.withoutOuterWhitespace.lowercased()
        if ["true", "false"].contains(word.trimmingPrefix("=")) {
            return "the \(position) argument looks like the value of a flag, which is written as in --prev-kv=false"
        }
        let name: String = String(word.drop(while: dashes.contains).prefix { $0 != "=" }).replacing("_", with: "-")
        if flags.contains(where: { $0.name == name }) { return "the \(position) argument looks like the flag --\(name)" }
        guard word.first != other.lowercased().first else { return nil }
        if word.first.map(dashes.contains) == true, name.first?.isLetter == true { return "the \(position) argument looks like a mistyped flag" }
        guard case .tcp = Endpoint(word).place else { return nil }
        return "the \(position) argument looks like an address; --endpoints takes a list without spaces"
    }
}
