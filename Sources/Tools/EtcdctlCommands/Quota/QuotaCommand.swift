import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import MVCC
import TextFormats

/// `etcdctl quota`. A quota is an ordinary key (`QuotaRule`), so these commands work with every etcd.
enum QuotaCommand {
    static var command: Command {
        Command(
            "quota <subcommand>", "Limits on the keys and bytes under a prefix",
            children: [
                Command.v3(
                    "set [options] <prefix>", "Set or replace the quota of a prefix",
                    text: """
                        Members reject a write that would take the prefix over a limit. Deletions, and writes that add nothing, are always
                        allowed. The byte limit applies to current keys and values, without revision history. Members that run upstream etcd do
                        not enforce these quotas.
                        """,
                    examples: """
                        etcdctl quota set /teams/blue/ --keys 10000 --bytes 100MB
                        etcdctl quota set /events/ --bytes 1GiB --warn
                        """,
                    flags: [
                        .string("keys", "maximum number of keys"),
                        .string("bytes", "maximum size in bytes, such as 4096, 10MB or 1.5GiB"),
                        .bool("warn", "do not reject writes; only report an exceeded limit in the members' logs and metrics"),
                    ], run: set
                ).takingBytes,
                Command.v3("get <prefix>", "Show the quota of a prefix, and its usage", run: get).takingBytes,
                Command.v3("list", "Show all quotas, and their usage", run: list),
                Command.v3("delete <prefix>", "Remove the quota of a prefix; its keys are kept", run: delete).takingBytes,
            ])
    }

    private static func set(_ context: CommandContext) throws(ExitError) {
        let prefix = try prefix(context, "set")
        var rule = QuotaRule()
        rule.keys = try limit("keys", context, QuotaLimitText.count, expected: "a whole number such as 10000")
        rule.bytes = try limit("bytes", context, QuotaLimitText.size, expected: "a size such as 4096, 10MB or 1.5GiB, below 8 EiB")
        rule.onlyWarns = context.bool("warn")
        guard rule.keys != nil || rule.bytes != nil else { throw .arguments("quota set needs a limit: give --keys, --bytes or both") }
        guard prefix.count <= QuotaRule.prefixBytesMax else {
            throw .arguments("the prefix has \(prefix.count) bytes, and that of a quota may have at most \(QuotaRule.prefixBytesMax)")
        }
        guard !prefix.starts(with: QuotaRule.keyPrefix) else {
            throw .arguments("the keys below \(GoText.quote(QuotaRule.keyPrefix)) are the quotas themselves, and cannot have one")
        }
        let client = try context.client()
        let key = QuotaRule.keyPrefix + prefix
        let doubts = try QuotaPrefixCheck(prefix: prefix, client: client).doubts(about: rule)
        let response = try attempt(explain) { () throws(ClientError) in try client.put(key, rule.value) }
        doubts.forEach(Terminal.warn)
        let limits = [rule.keys.map { "keys: \($0)" }, rule.bytes.map { "bytes: \($0)" }, rule.onlyWarns ? "only warns" : nil]
        let text = "Quota of \(GoText.quote(prefix)) set (\(limits.compactMap { $0 }.joined(separator: ", ")))\n"
        for doubt in QuotaEnforcement.doubts(about: key, context, client) { Terminal.error("Warning: \(doubt)\n") }
        try confirm(response.message, response.message.header, text, context.output)
    }

    private static func get(_ context: CommandContext) throws(ExitError) {
        let prefix = try prefix(context, "get")
        let client = try context.client()
        guard let stored = try attempt(explain, { () throws(ClientError) in try client.get(QuotaRule.keyPrefix + prefix) }) else {
            throw missing(prefix, client)
        }
        let before = try? client.get(.range(QuotaRule.keyPrefix, stored.message.key), countOnly).count
        try QuotaStanding.print([try QuotaStanding(stored.message, position: Int(before ?? 0), context)], asList: false, context.output)
    }

    private static var countOnly: GetOptions {
        var options = GetOptions()
        options.countOnly = true
        return options
    }

    private static func list(_ context: CommandContext) throws(ExitError) {
        let stored = try context.call(explain) { client throws(ClientError) in try client.get(.prefix(QuotaRule.keyPrefix)) }.message.kvs
        var quotas: [QuotaStanding] = []
        for (position, pair) in stored.enumerated() { quotas.append(try QuotaStanding(pair, position: position, context)) }
        try QuotaStanding.print(quotas, asList: true, context.output)
    }

    private static func delete(_ context: CommandContext) throws(ExitError) {
        let prefix = try prefix(context, "delete")
        let client = try context.client()
        let response = try attempt(explain) { () throws(ClientError) in try client.delete(.key(QuotaRule.keyPrefix + prefix)) }
        guard response.deleted > 0 else { throw missing(prefix, client) }
        try confirm(response.message, response.message.header, "Quota of \(GoText.quote(prefix)) deleted\n", context.output)
    }

    private static func confirm(
        _ response: some WireMessage, _ header: Etcdserverpb.ResponseHeader?, _ text: String, _ output: Output
    ) throws(ExitError) {
        // One who has set the table format for `get` and `list` must not get an error after the change was made.
        guard output.format != .table else { return Terminal.print(text) }
        try output.print(response, simple: { Array(text.utf8) }, fields: { Output.fields(header) })
    }

    // MARK: Arguments and errors

    private static func prefix(_ context: CommandContext, _ name: String) throws(ExitError) -> [UInt8] {
        return try ByteText.bytes(context.argument(or: "quota \(name) needs one argument: a prefix, or \"\" for all keys"))
    }

    private static func limit(_ flag: String, _ context: CommandContext, _ parse: (String) -> Int64?, expected: String) throws(ExitError) -> Int64? {
        guard context.invocation.isGiven(flag) else { return nil }
        guard let limit = parse(context.text(flag)) else {
            throw .arguments("invalid value \(GoText.quote(context.text(flag))) for --\(flag): expected \(expected)")
        }
        return limit
    }

    private static func missing(_ prefix: [UInt8], _ client: BlockingClient) -> ExitError {
        client.channel.onAttemptFailed = nil
        let all = ((try? client.get(.prefix(QuotaRule.keyPrefix)))?.message.kvs ?? []).map { Array($0.key.dropFirst(QuotaRule.keyPrefix.count)) }
        // The near miss may be a folder above a quota.
        let near = NearMiss(prefix, among: all).meant.flatMap { meant in all.first { $0.starts(with: meant) } }
        let advice =
            near.map { "did you mean \(GoText.quote($0))?" } ?? all.last(where: prefix.starts(with:)).map { "that of \(GoText.quote($0)) covers it" }
            ?? "etcdctl quota list shows the prefixes that have a quota"
        return ExitError(ExitError.Status.error, "the prefix \(GoText.quote(prefix)) has no quota; \(advice)")
    }

    private static func explain(_ error: String) -> String {
        guard error.hasSuffix(GRPCError.permissionDenied.text) else { return error }
        return "\(error); quotas are keys below \(GoText.quote(QuotaRule.keyPrefix)), and need a permission for those"
    }
}
