import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum EndpointStatus {
    static var command: Command {
        Command.v3(
            "status", "Show the version, database size and log position of each endpoint",
            text: """
                In simple format, each line shows: endpoint, member ID, version, size of the database, whether the member is the leader,
                whether it is a learner, term, last committed index, last applied index, errors.
                ETCDCTL_OUTPUT_VERSION=3.6 or 3.7 selects the columns of those releases.
                """, examples: "etcdctl endpoint status --cluster -w table", inherited: ["cluster"]
        ) { context throws(ExitError) in
            let client = try context.client()
            var rows: [Row] = []
            var failed = false
            for endpoint in try context.endpointsOrCluster() {
                do throws(ClientError) {
                    rows.append(Row(endpoint: endpoint.text, status: try client.status(of: endpoint).message))
                } catch {
                    failed = true
                    let reason: String = client.channel(to: endpoint).waitReason ?? client.channel.waitReason ?? error.description
                    Terminal.error("Failed to get the status of endpoint \(endpoint) (\(DoctorReport.printable(reason)))\n")
                }
            }
            try print(rows, context.output)
            if failed { throw .status(ExitError.Status.error) }
        }
    }

    private struct Row {
        let endpoint: String
        let status: Etcdserverpb.StatusResponse

        /// In percent of the file.
        var unused: Int { status.dbSize > 0 ? 100 - Int(clamping: status.dbSizeInUse &* 100 / status.dbSize) : 0 }

        var fields: String {
            let lines: [(since: OutputVersion, name: String, value: String)] = [
                (.v35, "Version", GoText.quote(status.version)), (.v36, "StorageVersion", GoText.quote(status.storageVersion)),
                (.v35, "DBSize", "\(status.dbSize)"), (.v36, "DBSizeInUse", "\(status.dbSizeInUse)"), (.v36, "DBSizeQuota", "\(status.dbSizeQuota)"),
                (.v35, "Leader", "\(status.leader)"), (.v35, "IsLearner", "\(status.isLearner)"), (.v35, "RaftIndex", "\(status.raftIndex)"),
                (.v35, "RaftAppliedIndex", "\(status.raftAppliedIndex)"), (.v35, "Errors", "[\(status.errors.joined(separator: " "))]"),
                (.v35, "Endpoint", GoText.quote(endpoint)),
                (.v36, "DowngradeTargetVersion", GoText.quote(status.downgradeInfo?.targetVersion ?? "")),
                (.v36, "DowngradeEnabled", "\(status.downgradeInfo?.enabled ?? false)"),
            ]
            return Output.fields(status.header) + lines.filter { $0.since <= .current }.map { "\"\($0.name)\" : \($0.value)\n" }.joined() + "\n"
        }
    }

    private struct Column {
        let since: OutputVersion
        let title: String
        let cell: (Row) -> String

        init(_ title: String, since: OutputVersion = .v35, _ cell: @escaping (Row) -> String) {
            self.since = since
            self.title = title
            self.cell = cell
        }
    }

    private static var columns: [Column] {
        let all: [Column] = [
            Column("endpoint") { $0.endpoint },
            Column("ID") { GoText.hex($0.status.header?.memberID ?? 0) },
            Column("version") { $0.status.version },
            Column("storage version", since: .v36) { $0.status.storageVersion },
            Column("db size") { GoText.size(UInt64(clamping: $0.status.dbSize)) },
            Column("in use", since: .v36) { GoText.size(UInt64(clamping: $0.status.dbSizeInUse)) },
            Column("percentage not in use", since: .v36) { "\($0.unused)%" },
            Column("quota", since: .v36) { GoText.size(UInt64(clamping: $0.status.dbSizeQuota)) },
            Column("is leader") { "\($0.status.leader == $0.status.header?.memberID ?? 0)" },
            Column("is learner") { "\($0.status.isLearner)" },
            Column("raft term") { "\($0.status.raftTerm)" },
            Column("raft index") { "\($0.status.raftIndex)" },
            Column("raft applied index") { "\($0.status.raftAppliedIndex)" },
            Column("errors") { $0.status.errors.joined(separator: ", ") },
            Column("downgrade target version", since: .v36) { $0.status.downgradeInfo?.targetVersion ?? "" },
            Column("downgrade enabled", since: .v36) { "\($0.status.downgradeInfo?.enabled ?? false)" },
        ]
        return all.filter { $0.since <= .current }
    }

    private static func print(_ rows: [Row], _ output: Output) throws(ExitError) {
        let cells = rows.map { row in columns.map { $0.cell(row) } }
        try output.print(
            simple: { cells.map { $0.joined(separator: ", ") + "\n" }.joined() }, fields: { rows.map(\.fields).joined() },
            table: { Output.table(columns.map(\.title), cells) },
            json: {
                Output.jsonList(rows) { row, json in
                    json.field("Endpoint", always: row.endpoint)
                    json.field("Status", always: row.status)
                }
            })
    }
}
