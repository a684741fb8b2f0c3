import CommandLine
import Offline
import TextFormats

/// What takes the space.
extension InspectCommand {
    static let spaceColumns = ["live_keys", "live_bytes", "history_bytes", "changes"]
    private static let spaceFlags = [InspectionCall.revisionFlag, InspectionCall.limitFlag(20)]

    static let space = Command(
        "space", arguments: "<path> [prefix]", "Show which prefixes use the space, for current data and for revision history",
        text: """
            Sizes include keys and values. The history is what a compaction would free. Each key is counted in one row, under its
            longest prefix that extends the given prefix by at most --depth parts.
            """,
        examples: "etcdutl inspect space backup.db /registry/ --depth 1",
        flags: spaceFlags + [
            CommandFlag("depth", nil, .int, "2", "number of key parts that form a prefix"),
            CommandFlag("separator", nil, .string, "/", "the character between the parts of a key"),
        ],
        action: InspectionCall.action(1...2) { call throws(ToolError) in
            let (depth, separator) = (Int(try call.number("depth", atLeast: 1)), Array(call.input.flags.text("separator").utf8))
            guard separator.count == 1 else { throw ToolError("--separator=\(GoText.quote(separator)): name one ASCII character", status: 128) }
            let (limit, revision, keys) = (try call.limit(), try call.number("rev"), try call.open())
            let report = try keys.prefixSpace(call.bytes(1), at: revision, depth: depth, separator: separator[0], limit: limit)
            try list(report, call, in: keys, at: revision, of: ("prefix", "prefixes"))
        }
    ).takingBytes

    static let largest = Command(
        "largest", arguments: "<path> [prefix]", "List the largest keys", examples: "etcdutl inspect largest backup.db --history",
        flags: spaceFlags + [CommandFlag("history", nil, .bool, "false", "also count the history of each key, including deleted keys")],
        action: InspectionCall.action(1...2) { call throws(ToolError) in
            try rank(call, by: call.input.flags.bool("history") ? .totalBytes : .liveBytes)
        }
    ).takingBytes

    static let rewritten = Command(
        "rewritten", arguments: "<path> [prefix]", "List the keys with the most changes since the last compaction",
        examples: "etcdutl inspect rewritten backup.db --limit 5", flags: spaceFlags,
        action: InspectionCall.action(1...2) { call throws(ToolError) in try rank(call, by: .changes) }
    ).takingBytes

    static func cells(_ space: StoredKeys.Space) -> [ReportCell] {
        [.count(space.liveKeys), .size(space.liveBytes), .size(space.historyBytes), .count(space.changes)]
    }

    private static func rank(_ call: InspectionCall, by order: StoredKeys.SpaceOrder) throws(ToolError) {
        let (limit, revision, keys) = (try call.limit(), try call.number("rev"), try call.open())
        try list(keys.keySpace(call.bytes(1), at: revision, by: order, limit: limit), call, in: keys, at: revision, of: ("key", "keys"))
    }

    private static func list(
        _ report: StoredKeys.SpaceReport, _ call: InspectionCall, in keys: StoredKeys, at revision: Int64, of noun: (one: String, many: String)
    ) throws(ToolError) {
        let total = ReportCell.object(zip(spaceColumns, cells(report.total)).map { ($0, $1) })
        let head: ReportCell.Fields = [("revision", .number(try keys.kept(revision))), ("total", total), ("count", .count(report.count))]
        var listing = ReportListing(call.format, noun.many, head: head, columns: [noun.one] + spaceColumns)
        for space in report.first { listing.add([.bytes(space.name)] + cells(space)) }
        if call.format == .simple || call.format == .table { listing.add([.text("(all keys)")] + cells(report.total)) }
        listing.finish()
        if report.count == 0 { try call.noteNothing(in: keys, at: revision) }
        if report.count > report.first.count { call.noteMore("These are \(report.first.count) of \(report.count) \(noun.many)") }
    }
}
