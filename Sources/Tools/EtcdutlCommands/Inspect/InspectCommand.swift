import CommandLine
import EtcdBase
import EtcdWire
import Offline

/// `etcdutl inspect`: its subcommands, and the summary that it prints without one.
package enum InspectCommand {
    package static let command = Command(
        "inspect", arguments: "<path>", "Inspect a snapshot, a backup or a stopped member, without changing it",
        text: """
            The path is a snapshot, a backup (which may be compressed or encrypted), a database file, or the data directory of a
            stopped member, from etcd-swift or upstream etcd. Without a subcommand, a summary is printed. Writes that exist only in
            a member's log are included.
            """,
        examples: """
            etcdutl inspect backup.db
            etcdutl inspect space /var/lib/etcd --depth 2
            etcdutl inspect get backup.db /app/config --rev 1200
            """,
        flags: InspectionCall.sourceFlags, flagsAreGlobal: true,
        subcommands: [get, history, keys, largest, leases, members, NewestCommand.command, rewritten, roles, space, users],
        action: InspectionCall.action(1...1, summarize))

    private static func summarize(_ call: InspectionCall) throws(ToolError) {
        let keys = try call.open()
        let total = try keys.keySpace([], at: 0, by: .changes, limit: 1).total
        let log = keys.files.log.flatMap { try? LogSurvey($0, from: keys.appliedIndex) }
        let alarms = try keys.alarms().map { ReportCell.object([("member", .text(MemberID($0.memberID).hex)), ("alarm", .text("\($0.alarm)"))]) }
        var fields: ReportCell.Fields = [("format", .text(keys.isLMDB ? "lmdb" : "bbolt")), ("database_bytes", .size(keys.byteCount))]
        fields += [("has_digest", .flag(keys.hasDigest)), ("cluster_version", try keys.clusterVersion().map { .bytes($0) } ?? .none)]
        fields += [("revision", .number(keys.revision)), ("compact_revision", .number(keys.compactRevision))]
        fields += zip(spaceColumns, cells(total)).map { ($0, $1) }
        fields += [("leases", .count(try keys.leases().count)), ("auth_enabled", .flag(try keys.isAuthEnabled()))]
        fields += [("users", .count(try keys.users().count)), ("roles", .count(try keys.roles().count))]
        fields += [("members", .count(try keys.members().count)), ("alarms", .list(alarms))]
        fields += [("applied_index", .unsigned(keys.appliedIndex.rawValue)), ("applied_term", .unsigned(keys.appliedTerm.rawValue))]
        if let log {
            fields += LogCommand.head(log)
            fields += [("requests_from_log", .count(keys.findings.applied)), ("uncommitted_requests", .count(keys.findings.uncommitted))]
        }
        if call.format == .json, let lack = keys.findings.lack { fields.append(("warning", .text(lack))) }
        ReportListing.print(fields, call.format)
    }
}
