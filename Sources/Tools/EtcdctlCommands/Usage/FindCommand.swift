import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import Kubernetes

enum FindCommand {
    /// No other command ends with this status, so that a program can tell it from every failure.
    ///
    /// Exit status 7 (`etcdctl find`): No key was found.
    private static let nothingFound: Int32 = 7

    static var command: Command {
        Command(
            "find [options] <text> [prefix]", "Find the keys that have a text in their name or value",
            text: """
                Prints the matching keys in order, one per line; -w table and -w json also show where the value matches. The text is
                matched literally. The exit status is 0 if a key was found and 7 if none was; any other status indicates a failure. If
                the member does not support this call, as with upstream etcd, the command uses slower range reads.
                """,
            examples: """
                etcdctl find 10.0.0.7
                etcdctl find -i --in=values password /config/ -w table
                etcdctl find --in=keys --limit=1 -- -old
                """,
            flags: [
                .bool("ignore-case", "i", "ignore case when matching"),
                .string("in", default: "both", "where to search: keys, values or both"), .int("limit", "maximum number of keys to find (0: all)"),
                .bool("show-secrets", "also print the matching part of the value of Kubernetes Secrets"),
            ] + CommandContext.readFlags
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            let request = try parse(context)
            let source = try UsageSource(context, title: "searching")
            try UsageText.check(context.output)
            var printer = Printer(output: context.output, showsSecrets: context.bool("show-secrets"))
            try search(request, source, &printer)
            if printer.count == 0 { throw .status(nothingFound) }
        }.takingBytes.taking(atMost: 2)
    }

    private static func parse(_ context: CommandContext) throws(ExitError) -> Usagepb.SearchRequest {
        var request = Usagepb.SearchRequest()
        (request.text, request.prefix) = (context.usageArgument(0), context.usageArgument(1))
        guard (1...65_536).contains(request.text.count) else { throw .arguments("find command needs a text of 1 to 65536 bytes to search for") }
        request.target = try context.usageChoice("in", ["keys": .keys, "values": .values, "both": .both])
        request.ignoreCase = context.bool("ignore-case")
        request.limit = try context.int("limit", in: 0...Int64.max)
        request.revision = try context.int("rev", in: 0...Int64.max)
        request.serializable = try context.isUsageSerializable()
        return request
    }

    private static func search(_ first: Usagepb.SearchRequest, _ source: UsageSource, _ printer: inout Printer) throws(ExitError) {
        defer { source.endProgress() }
        var (request, searched) = (first, Int64(0))
        while true {
            let part = try attempt { () throws(ClientError) in try next(request, from: source, isPinned: first.revision != 0) }
            if !part.matches.isEmpty { source.endProgress() }
            var secrets: Set<[UInt8]> = []
            if printer.masksSecrets {
                secrets = try attempt { () throws(ClientError) in try Self.secrets(in: part, source, isSerializable: request.serializable) }
            }
            try printer.add(part.matches, secrets: secrets)
            if part.next.isEmpty || first.limit > 0 && printer.count >= first.limit {
                source.endProgress()
                return try printer.finish(part)
            }
            searched += part.searched
            source.showProgress(searched, of: searched + part.remaining)
            (request.start, request.revision) = (part.next, part.revision)
            if first.limit > 0 { request.limit = first.limit - printer.count }
        }
    }

    /// What is printed cannot be taken back. So after a compaction the search goes on at the present revision, unless the user has named one.
    private static func next(_ request: Usagepb.SearchRequest, from source: UsageSource, isPinned: Bool) throws(ClientError) -> Usagepb.SearchResponse
    {
        do throws(ClientError) { return try source.search(request) } catch { if isPinned || error.known != .compacted { throw error } }
        var later = request
        later.revision = 0
        let part = try source.search(later)
        source.endProgress()
        Terminal.error("revision \(request.revision) was compacted during the search, which continues at revision \(part.revision)\n")
        return part
    }

    /// The keys whose excerpts must not be shown. Only the whole value tells that, so one that can no longer be read counts too.
    private static func secrets(in part: Usagepb.SearchResponse, _ source: UsageSource, isSerializable: Bool) throws(ClientError) -> Set<[UInt8]> {
        var secrets: Set<[UInt8]> = []
        for match in part.matches where match.inValue {
            let isWhole = match.excerpt.count == match.valueSize
            let value = isWhole ? match.excerpt : try source.value(of: match.key, at: part.revision, isSerializable: isSerializable)
            if value.map({ KubernetesValue(key: match.key, value: $0)?.isSecret == true }) ?? true { secrets.insert(match.key) }
        }
        return secrets
    }

    /// Prints the matches as they come, except for a table, whose widths depend on all of them.
    private struct Printer {
        let output: Output
        let masksSecrets: Bool
        private(set) var count: Int64 = 0
        private var rows: [[String]] = []
        /// What comes before the next match in JSON.
        private var before = Printer.opening

        init(output: Output, showsSecrets: Bool) {
            self.output = output
            masksSecrets = !showsSecrets && (output.format == .json || output.format == .table)
        }

        private static let opening = Array("{\"matches\":[".utf8)

        mutating func add(_ matches: [Usagepb.Match], secrets: Set<[UInt8]>) throws(ExitError) {
            var text: [UInt8] = []
            for match in matches {
                switch output.format {
                case .json: text += exchange(&before, with: [UInt8(ascii: ",")]) + Self.json(match, isHidden: secrets.contains(match.key))
                case .table: rows.append(row(match, isHidden: secrets.contains(match.key)))
                default: text += (UsageText.shown(match.key, output) + "\n").utf8
                }
            }
            count += Int64(matches.count)
            Terminal.print(text)
            try StandardStreams.checkOutput()
        }

        func finish(_ last: Usagepb.SearchResponse) throws(ExitError) {
            if output.format == .table { Terminal.print(Output.table(["key", "in", "value"], rows).text) }
            if output.format == .json {
                if count == 0 { Terminal.print(Self.opening) }
                Terminal.print("],\"count\":\(count),\"revision\":\(last.revision),\"partial\":\(last.partial)}\n")
            }
            if last.partial { Terminal.error(UsageText.partial) }
            try StandardStreams.checkOutput()
        }

        private func row(_ match: Usagepb.Match, isHidden: Bool) -> [String] {
            let key = UsageText.shown(match.key, output)
            guard match.inValue else { return [key, "key", ""] }
            let isCut = match.excerptOffset + Int64(match.excerpt.count) < match.valueSize
            let excerpt = (match.excerptOffset > 0 ? "..." : "") + UsageText.shown(match.excerpt, output) + (isCut ? "..." : "")
            return [key, match.inKey ? "both" : "value", isHidden ? "(hidden; see --show-secrets)" : excerpt]
        }

        private static func json(_ match: Usagepb.Match, isHidden: Bool) -> [UInt8] {
            Output.json { json in
                json.open()
                json.usageField("key", bytes: match.key)
                json.field("mod_revision", always: match.modRevision)
                json.field("in_key", always: match.inKey)
                json.field("in_value", always: match.inValue)
                if match.inValue {
                    json.usageField("excerpt", bytes: isHidden ? [] : match.excerpt)
                    if isHidden { json.field("hidden", always: true) }
                    json.field("excerpt_offset", always: match.excerptOffset)
                    json.field("value_size", always: match.valueSize)
                }
                json.close()
            }
        }
    }
}
