import CommandLine
import EtcdBase
import Offline
import TextFormats

/// `etcdutl log`: the entries of a member's log. `LoggedRequest` puts them into words.
package enum LogCommand {
    package static let command = Command(
        "log", arguments: "<directory> [prefix]", "List the entries of a member's write-ahead log",
        text: """
            The directory is a data directory or a log directory, from etcd-swift or upstream etcd. With a prefix, only requests for
            keys with that prefix are listed. An entry is a request, not its result: the request may have failed, and a transaction
            ran only one of its branches. A damaged log is listed up to the damage, and then the exit status is 1.
            """,
        examples: """
            etcdutl log /var/lib/etcd --from 1200 --limit 10
            etcdutl log /var/lib/etcd /app/ --type delete
            """,
        flags: [
            CommandFlag("from", nil, .uint, "0", "first index to list"), CommandFlag("to", nil, .uint, "0", "last index to list (0: the end)"),
            CommandFlag("type", nil, .strings, "", "only types that begin with this text, such as put, delete, txn, lease, auth, conf_change"),
            CommandFlag("replaced", nil, .bool, "false", "also list entries that were never committed, and that a later leader has replaced"),
            InspectionCall.limitFlag(0), InspectionCall.logFlag, InspectionCall.secretsFlag,
        ],
        action: InspectionCall.action(1...2, run)
    ).takingBytes

    static func head(_ log: LogSurvey) -> ReportCell.Fields {
        [
            ("member_id", .text(log.member.hex)), ("cluster_id", .text(log.cluster.hex)), ("term", .unsigned(log.state.term.rawValue)),
            ("commit_index", .unsigned(log.state.commit.rawValue)), ("last_index", .unsigned(log.lastIndex.rawValue)),
            ("snapshot_index", .unsigned(log.snapshotIndex.rawValue)), ("log_damage", log.damage.map { .text($0) } ?? .none),
        ]
    }

    private static func run(_ call: InspectionCall) throws(ToolError) {
        let (filter, files) = (try Filter(call), try call.files())
        var left = try call.limit()
        let log = try LogSurvey(files.requireLog(), from: filter.indexes.lowerBound)
        if files.isInUse { InspectionCall.warn("a member runs on \(files.path); its log is listed as it is now") }
        if filter.indexes.lowerBound > .zero, filter.indexes.lowerBound < log.firstIndex {
            InspectionCall.warn("the entries before \(log.firstIndex) have been removed from the log")
        }
        let applied = (try? StoredKeys(files, identityPath: nil, appliesLog: false).appliedIndex) ?? .zero
        var listing = ReportListing(call.format, "entries", head: head(log), columns: ["index", "term", "state", "type", "user", "request"])
        var absence = Absence(call.bytes(1))
        try log.forEach(applied: applied) { entry, fate in
            guard filter.indexes.contains(entry.index), fate != .replaced || filter.takesReplaced else { return true }
            if !filter.takesAllRequests {
                let outline = LoggedRequest(entry, call, showsValues: false)
                absence.consider(outline)
                guard filter.takes(outline) else { return true }
            }
            let request = LoggedRequest(entry, call)
            left -= 1
            return listing.add(cells(entry, fate, request), simple: line(entry, fate, request)) && left > 0
        }
        listing.finish()
        if listing.count == 0 { InspectionCall.note(absence.text(log, filter.indexes)) }
        if let tear = log.tear { InspectionCall.warn("the log ends with an interrupted write: \(tear)") }
        if let damage = log.damage { throw ToolError("the log is damaged, and was read only up to entry \(log.lastIndex): \(damage)") }
        guard log.state.commit <= log.lastIndex else {
            throw ToolError("the log is damaged: it ends at entry \(log.lastIndex), and entries up to \(log.state.commit) were committed")
        }
    }

    private static func cells(_ entry: Entry, _ fate: LogSurvey.Fate, _ request: LoggedRequest) -> [ReportCell] {
        [.unsigned(entry.index.rawValue), .unsigned(entry.term.rawValue), .text(fate.rawValue), .text(request.type), request.user, request.details]
    }

    private static func line(_ entry: Entry, _ fate: LogSurvey.Fate, _ request: LoggedRequest) -> String {
        var line = String(entry.index.rawValue) + " term=" + String(entry.term.rawValue)
        if fate != .committed { line += " (\(fate.rawValue))" }
        if !request.user.isNone { line += " user=" + request.user.text }
        let details = request.details.text
        line.reserveCapacity(line.utf8.count + request.type.utf8.count + details.utf8.count + 2)
        line += " "
        line += request.type
        if !details.isEmpty { line += " " }
        return line + details
    }

    /// Why nothing was listed.
    private struct Absence {
        private let prefix: [UInt8]
        private var near: NearMiss
        private var isNamed: Bool

        init(_ prefix: [UInt8]) { (self.prefix, near, isNamed) = (prefix, NearMiss(prefix), prefix.isEmpty) }

        mutating func consider(_ request: LoggedRequest) {
            for (_, keys) in request.operations where !isNamed {
                if keys.key.starts(with: prefix) { isNamed = true } else { near.consider(keys.key) }
            }
        }

        func text(_ log: LogSurvey, _ selected: ClosedRange<LogIndex>) -> String {
            let first = max(log.firstIndex, LogIndex(1))
            let (from, to) = (max(first, selected.lowerBound), min(log.lastIndex, selected.upperBound))
            guard !isNamed, from <= to else { return "the flags select no entry; the log ends at entry \(log.lastIndex)" }
            let hint = StoredKeys.hint(aboutSignsIn: prefix) + near.question
            return "none of the entries \(from) to \(to) names a key that begins with \(GoText.quote(prefix))\(hint)"
        }
    }

    private struct Filter {
        let indexes: ClosedRange<LogIndex>
        let takesReplaced: Bool
        private let types: [String]
        private let keys: KeySelection?

        init(_ call: InspectionCall) throws(ToolError) {
            let flags = call.input.flags
            let (from, to) = (flags.uint("from"), flags.uint("to") == 0 ? .max : flags.uint("to"))
            guard from <= to else { throw ToolError("--from=\(from) is behind --to=\(to)", status: 128) }
            (indexes, takesReplaced) = (LogIndex(from)...LogIndex(to), flags.bool("replaced"))
            types = flags.list("type").map { $0.lowercased().split(separator: "-").joined(separator: "_") }
            keys = call.input.arguments.count > 1 ? KeySelection(prefix: call.bytes(1)) : nil
            if let unknown = types.first(where: { type in !LoggedRequest.types.contains { $0.hasPrefix(type) } }) {
                throw ToolError("--type=\(GoText.quote(unknown)): the types are \(LoggedRequest.types.joined(separator: ", "))", status: 128)
            }
        }

        var takesAllRequests: Bool { types.isEmpty && keys == nil }

        /// Type and prefix have to fit the same operation of a transaction.
        func takes(_ request: LoggedRequest) -> Bool {
            func fits(_ type: String) -> Bool { types.isEmpty || types.contains(where: type.hasPrefix) }
            if keys == nil, fits(request.type) { return true }
            return request.operations.contains { (fits(request.type) || fits($0.type)) && keys?.overlaps($0.keys) != false }
        }
    }
}
