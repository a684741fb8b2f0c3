import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import Kubernetes

enum FindCommand {
    /// No other command ends with this status, so that a program can tell it from every failure.
    ///
    /// Exit status 7 (`etcdctl find`): No key was found.
    private static let nothingFound: Int32 = 7

    static var command: Command {
        Command.v3(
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
        ) { context throws(ExitError) in
            let request = try parse(context)
            let source = try UsageSource(context.client(), title: "searching")
            try UsageText.check(context.output)
            var printer = MatchPrinter(output: context.output, showsSecrets: context.bool("show-secrets"))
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

    private static func search(_ first: Usagepb.SearchRequest, _ source: UsageSource, _ printer: inout MatchPrinter) throws(ExitError) {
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
}
