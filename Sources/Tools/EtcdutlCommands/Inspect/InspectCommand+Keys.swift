import CommandLine
import Offline

/// Keys, values and their history.
extension InspectCommand {
    private static let prefixFlag = CommandFlag("prefix", nil, .bool, "false", "all keys that begin with the key")
    private static let changeColumns = ["key", "create_revision", "mod_revision", "version", "lease", "value_bytes"]

    static let keys = Command(
        "keys", arguments: "<path> [prefix]", "List keys",
        text: "In simple format each line is a key, in quotes if it is not a plain word. The other formats add revisions, version, lease and size.",
        examples: "etcdutl inspect keys backup.db /app/ -w table", flags: [InspectionCall.revisionFlag, InspectionCall.limitFlag(0)],
        action: InspectionCall.action(1...2) { call throws(ToolError) in try list(call, KeySelection(prefix: call.bytes(1)), withValues: false) }
    ).takingBytes

    static let get = Command(
        "get", arguments: "<path> <key> [range_end]", "Print keys with their values",
        text: "Kubernetes objects are decoded. As with etcdctl, a key that does not exist is not an error; a note suggests similar keys.",
        examples: """
            etcdutl inspect get backup.db /registry/pods/default/ --prefix
            etcdutl inspect get backup.db /app/logo --rev 1200 --print-value-only > logo.png
            """,
        flags: [
            prefixFlag, InspectionCall.revisionFlag, InspectionCall.limitFlag(0),
            CommandFlag("print-value-only", nil, .bool, "false", "write the bytes of the values as they are stored, and nothing else"),
        ],
        action: InspectionCall.action(2...3) { call throws(ToolError) in
            if call.input.flags.bool("print-value-only") { return try writeValues(call) }
            try list(call, selection(call), withValues: true)
        }
    ).takingBytes

    static let history = Command(
        "history", arguments: "<path> <key> [range_end]", "List the retained changes of a key, including deletions",
        text: "Oldest first. A compaction keeps only the last change before it. `inspect get --rev` prints a whole value.",
        examples: "etcdutl inspect history backup.db /app/config", flags: [prefixFlag, InspectionCall.revisionFlag, InspectionCall.limitFlag(0)],
        action: InspectionCall.action(2...3, listHistory)
    ).takingBytes

    private static func selection(_ call: InspectionCall) throws(ToolError) -> KeySelection {
        guard call.input.flags.bool("prefix") else {
            guard call.input.arguments.count == 3 || !call.bytes(1).isEmpty else { throw ToolError("the key is empty; see --prefix", status: 128) }
            return KeySelection(key: call.bytes(1), end: call.bytes(2))
        }
        guard call.input.arguments.count == 2 else { throw ToolError("--prefix and a range_end cannot be used together", status: 128) }
        return KeySelection(prefix: call.bytes(1))
    }

    private static func cells(_ key: [UInt8], _ change: StoredKeys.Change) -> [ReportCell] {
        guard !change.isDeletion else { return [.bytes(key), .none, .number(change.revision), .none, .none, .none] }
        return [
            .bytes(key), .number(change.createRevision), .number(change.revision), .number(change.version), .lease(change.lease),
            .size(change.valueBytes),
        ]
    }

    private static func list(_ call: InspectionCall, _ selection: KeySelection, withValues: Bool) throws(ToolError) {
        var (left, wanted) = (try call.limit(), try call.number("rev"))
        let keys = try call.open()
        wanted = try keys.kept(wanted)
        let columns = changeColumns + (withValues ? ShownValue.columns(call.format) : [])
        var listing = ReportListing(call.format, "keys", head: [("revision", .number(wanted))], columns: columns)
        try keys.forEach(selection, at: wanted) { key, change throws(ToolError) in
            left -= 1
            guard withValues else { return listing.add(cells(key, change), simple: ReportCell.word(key)) && left > 0 }
            let value = call.value(try keys.value(of: change), of: key)
            return listing.add(cells(key, change) + value.cells(call.format), simple: ReportCell.word(key) + "\n" + value.text) && left > 0
        }
        listing.finish()
        if listing.count == 0 { try call.noteNothing(in: keys, isPrefix: !withValues || call.input.flags.bool("prefix"), at: wanted) }
    }

    private static func writeValues(_ call: InspectionCall) throws(ToolError) {
        guard call.format == .simple else { throw ToolError("--print-value-only is only for the format simple", status: 128) }
        let limit = try call.limit()
        var left = limit
        let (selection, keys) = (try selection(call), try call.open())
        let isSingle = call.input.arguments.count == 2 && !call.input.flags.bool("prefix")
        try keys.forEach(selection, at: call.number("rev")) { key, change throws(ToolError) in
            let value = try keys.value(of: change)
            guard !call.value(value, of: key).isHidden else { throw ToolError("\(ReportCell.word(key)) is a secret; --show-secrets prints it") }
            left -= 1
            return StandardStreams.write(isSingle ? value : value + [UInt8(ascii: "\n")], to: 1) && left > 0
        }
        if left == limit { try call.noteNothing(in: keys, isPrefix: call.input.flags.bool("prefix"), at: call.number("rev")) }
    }

    private static func listHistory(_ call: InspectionCall) throws(ToolError) {
        let (limit, selection, keys) = (try call.limit(), try selection(call), try call.open())
        let head: ReportCell.Fields = [("revision", .number(try keys.kept(call.number("rev")))), ("compact_revision", .number(keys.compactRevision))]
        var listing = ReportListing(call.format, "changes", head: head, columns: ["type"] + changeColumns + ShownValue.columns(call.format))
        try keys.forEachChange(selection, through: call.number("rev"), limit: limit) { key, change throws(ToolError) in
            let value = call.value(try keys.value(of: change), of: key).cells(call.format).map { change.isDeletion ? .none : $0 }
            return listing.add([.text(change.isDeletion ? "DELETE" : "PUT")] + cells(key, change) + value)
        }
        listing.finish()
        if listing.count == 0 { try call.noteNothing(in: keys, isPrefix: call.input.flags.bool("prefix"), at: call.number("rev")) }
        if keys.compactRevision > 0, call.format != .json {
            StandardStreams.errorLine("The history before revision \(keys.compactRevision) has been compacted.")
        }
    }
}
