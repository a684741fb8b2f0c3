import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum DuCommand {
    static var command: Command {
        Command.v3(
            "du [options] [prefix]", "Show how many keys and bytes each child of a prefix has",
            text: """
                A child is a single key, or all keys that are the same up to the next separator. Sizes include keys and values, without
                revision history. If the member does not support this call, as with upstream etcd, the command uses slower range reads.
                """,
            examples: """
                etcdctl du
                etcdctl du /registry/ --depth=2 --sort-by=keys
                etcdctl du --separator=: --limit=0 -w json
                """,
            flags: [
                CommandContext.separatorFlag, .int("depth", default: 1, "number of levels below the prefix to group by"),
                .string("sort-by", default: "size", "order of the children: size, keys or name"),
                .int("limit", default: 100, "maximum number of children to list (0: all); the total includes the others"),
            ] + CommandContext.readFlags
        ) { context throws(ExitError) in
            let request = try parse(context)
            let source = try UsageSource(context.client(), title: "reading")
            try UsageText.check(context.output)
            let usage = try attempt { () throws(ClientError) in try read(request, from: source) }
            Terminal.print(context.output.format == .json ? json(usage) : Array(text(usage, context.output).utf8))
            if usage.partial { Terminal.error(UsageText.partial) }
            try StandardStreams.checkOutput()
        }.takingBytes.taking(atMost: 1)
    }

    private static func parse(_ context: CommandContext) throws(ExitError) -> Usagepb.ChildrenRequest {
        var request = Usagepb.ChildrenRequest()
        request.prefix = context.usageArgument(0)
        request.separator = try context.usageSeparator()
        request.depth = try context.int("depth", in: 1...1000)
        request.order = try context.usageChoice("sort-by", ["size": .bytes, "keys": .keys, "name": .name])
        request.limit = try context.int("limit", in: 0...Int64.max)
        request.revision = try context.int("rev", in: 0...Int64.max)
        request.serializable = try context.isUsageSerializable()
        return request
    }

    /// Begins again if the revision is compacted between two pages.
    private static func read(_ request: Usagepb.ChildrenRequest, from source: UsageSource) throws(ClientError) -> Usagepb.ChildrenResponse {
        defer { source.endProgress() }
        for _ in 0..<(request.revision == 0 ? 3 : 0) {
            do throws(ClientError) { return try readPages(request, from: source) } catch { if error.known != .compacted { throw error } }
        }
        return try readPages(request, from: source)
    }

    private static func readPages(_ first: Usagepb.ChildrenRequest, from source: UsageSource) throws(ClientError) -> Usagepb.ChildrenResponse {
        var (request, usage) = (first, try source.children(first))
        while usage.more, usage.children.count != first.limit {
            source.showProgress(Int64(usage.children.count), of: first.limit == 0 ? usage.count : min(first.limit, usage.count))
            (request.after, request.revision) = (usage.children.last, usage.revision)
            if first.limit > 0 { request.limit = first.limit - Int64(usage.children.count) }
            let page = try source.children(request)
            usage.children += page.children
            usage.more = page.more
        }
        return usage
    }

    private static func text(_ usage: Usagepb.ChildrenResponse, _ output: Output) -> String {
        var rows = usage.children.map { [UsageText.size($0.size), "\($0.keys)", UsageText.shown($0.name, output)] }
        if usage.more {
            let (size, keys) = usage.children.reduce((usage.size, usage.keys)) { ($0.0 - $1.size, $0.1 - $1.keys) }
            rows.append([UsageText.size(size), "\(keys)", "(\(usage.count - Int64(usage.children.count)) more; see --limit)"])
        }
        rows.append([UsageText.size(usage.size), "\(usage.keys)", "(total)"])
        return UsageText.table(["size", "keys", "name"], rows, output)
    }

    private static func json(_ usage: Usagepb.ChildrenResponse) -> [UInt8] {
        Output.json { json in
            json.open()
            json.field("revision", always: usage.revision)
            json.field("keys", always: usage.keys)
            json.field("size", always: usage.size)
            json.field("count", always: usage.count)
            json.field("more", always: usage.more)
            json.field("partial", always: usage.partial)
            json.list("children", usage.children) { child, json in
                json.usageField("name", bytes: child.name)
                json.field("is_prefix", always: child.isPrefix)
                json.field("keys", always: child.keys)
                json.field("size", always: child.size)
            }
            json.close()
            json.endLine()
        }
    }
}
