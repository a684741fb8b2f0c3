import CommandLine
import EtcdWire
import Kubernetes
import Offline

/// `etcdutl diff`: the first keys in which two copies differ.
///
/// Exit status 1 (`etcdutl diff`): The keys differ.
///
/// Exit status 2 (`etcdutl diff`): An error of any kind occurred, as with diff(1).
package enum DiffCommand {
    package static let command = Command(
        "diff", arguments: "<first> <second> [prefix]", "List the first keys in which two snapshots, backups or stopped members differ",
        text: """
            Each path can be anything that `etcdutl inspect` accepts, and both may be the same. Values, leases, revisions and
            versions are compared.
            The exit status follows diff(1): 0 if the keys are the same, 1 if they differ, 2 after an error.
            """,
        examples: """
            etcdutl diff /mnt/infra1 /mnt/infra2 --common-rev
            etcdutl diff backup.db backup.db /app/ --first-rev 1200
            """,
        flags: InspectionCall.sourceFlags + [
            CommandFlag("rev", nil, .int, "0", "compare both at this revision (0: each at its latest)"),
            CommandFlag("common-rev", nil, .bool, "false", "compare both at the latest revision that both have"),
            CommandFlag("first-rev", nil, .int, "0", "read the first path at this revision"),
            CommandFlag("second-rev", nil, .int, "0", "read the second path at this revision"),
            CommandFlag("values-only", nil, .bool, "false", "ignore leases, revisions and versions, as for a mirror in another cluster"),
            CommandFlag("history", nil, .bool, "false", "also compare the revision history that both retain, as member hashes do"),
            InspectionCall.limitFlag(20),
        ]
    ) { input in
        var differs = false
        let status = ToolError.reporting { () throws(ToolError) in differs = try run(InspectionCall(input, arguments: 2...3)) }
        return status != 0 || StandardStreams.outputFailure != nil ? 2 : differs ? 1 : 0
    }.takingBytes.exitingAfterBadFlag(with: 2)

    /// A table has so many of the fields in which two objects of Kubernetes differ.
    private static let shownFieldsMax = 3

    private static func run(_ call: InspectionCall) throws(ToolError) -> Bool {
        let (flags, limit) = (call.input.flags, try call.limit())
        let exclusive = [("common-rev", "rev"), ("common-rev", "first-rev"), ("common-rev", "second-rev"), ("values-only", "history")]
        for (one, other) in exclusive where flags.bool(one) && !["0", "false"].contains(flags.printed(other)) {
            throw ToolError("--\(one) and --\(other) exclude each other")
        }
        let (first, second) = (try call.open(0, of: 2), try call.open(1, of: 2))
        let both = flags.bool("common-rev") ? min(first.revision, second.revision) : try call.number("rev")
        let revisions = [
            try first.kept(flags.isSet("first-rev") ? call.number("first-rev") : both),
            try second.kept(flags.isSet("second-rev") ? call.number("second-rev") : both),
        ]
        let scope: KeyComparison.Scope = flags.bool("values-only") ? .values : flags.bool("history") ? .history : .pairs
        let comparison = try KeyComparison(first, second, at: revisions, keys: KeySelection(prefix: call.bytes(2)), scope: scope)
        try list(comparison, at: revisions, limit: limit, call)
        if comparison.isEmpty { try call.noteNothing(in: second, at: revisions[1], argument: 2, place: "either copy") }
        return comparison.count > 0
    }

    private static func list(_ comparison: borrowing KeyComparison, at revisions: [Int64], limit: Int, _ call: InspectionCall) throws(ToolError) {
        let count = comparison.count
        let head: ReportCell.Fields = [
            ("first_revision", .number(revisions[0])), ("second_revision", .number(revisions[1])), ("count", .count(count)),
        ]
        let columns = ["key", "difference", "first", "second"] + (call.format == .json || call.format == .fields ? ["fields"] : [])
        var listing = ReportListing(call.format, "differences", head: head, columns: columns)
        for index in 0..<min(count, limit) {
            let (key, first, second) = try comparison.difference(index)
            guard listing.add(Array(row(key, first, second, call).prefix(columns.count))) else { break }
        }
        listing.finish()
        guard count > 0, call.format != .json else { return }
        let summary = "\(count) \(count == 1 ? "key differs" : "keys differ") between revisions \(revisions[0]) and \(revisions[1])"
        if count > limit { call.noteMore(summary) } else { StandardStreams.errorLine(summary) }
    }

    private static func row(_ key: [UInt8], _ first: Mvccpb.KeyValue?, _ second: Mvccpb.KeyValue?, _ call: InspectionCall) -> [ReportCell] {
        let fields = first.flatMap { one in second.map { call.value(one.value, of: key).differences(to: call.value($0.value, of: key)) } } ?? []
        func side(_ json: (FieldDifference) -> [UInt8]?) -> ReportCell.Fields {
            fields.prefix(shownFieldsMax).map { ($0.path, ShownValue.short(json: json($0))) }
        }
        let all: [ReportCell] = fields.map { field in
            .object([
                ("path", .text(field.path)), ("first", field.first.map { .json($0) } ?? .none), ("second", field.second.map { .json($0) } ?? .none),
            ])
        }
        let what = difference(first, second, fields: fields.count, call)
        return [.bytes(key), what, cell(first, side(\.first), call), cell(second, side(\.second), call), all.isEmpty ? .none : .list(all)]
    }

    /// A table has only the beginning of a value, so it says where two begin to differ.
    private static func difference(_ first: Mvccpb.KeyValue?, _ second: Mvccpb.KeyValue?, fields: Int, _ call: InspectionCall) -> ReportCell {
        guard let first, let second else { return .text(first != nil ? "only in first" : second != nil ? "only in second" : "history") }
        guard first.value != second.value else { return .text(first.lease != second.lease ? "lease" : first != second ? "revisions" : "history") }
        guard fields == 0 else { return .either(.text("value, in \(fields) \(fields == 1 ? "field" : "fields")"), .text("value")) }
        let shared = zip(first.value, second.value).prefix { $0 == $1 }.count
        let isTold = shared > 0 && !call.value(first.value, of: first.key).isHidden
        return .either(.text(isTold ? "value, after \(shared) bytes" : "value"), .text("value"))
    }

    private static func cell(_ pair: Mvccpb.KeyValue?, _ fields: ReportCell.Fields, _ call: InspectionCall) -> ReportCell {
        guard let pair else { return .none }
        let (value, lease) = (call.value(pair.value, of: pair.key).fields(call.format), ReportCell.lease(pair.lease))
        let (created, modified, version) = (
            ReportCell.number(pair.createRevision), ReportCell.number(pair.modRevision), ReportCell.number(pair.version)
        )
        return .either(
            .object((fields.isEmpty ? value : fields) + [("create", created), ("mod", modified), ("version", version), ("lease", lease)]),
            .object(value + [("create_revision", created), ("mod_revision", modified), ("version", version), ("lease", lease)]))
    }
}
