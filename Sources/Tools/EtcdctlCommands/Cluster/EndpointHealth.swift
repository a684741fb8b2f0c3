import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

enum EndpointHealth {
    static var command: Command {
        Command.v3(
            "health", "Check that each endpoint can serve",
            text: """
                Each endpoint must answer a read that needs a quorum, and must report no alarm. All endpoints must belong to the same
                cluster. With --cluster, every member must also have started, and no endpoint in --endpoints may belong to another cluster.
                Otherwise the exit status is 1.
                """,
            examples: "etcdctl endpoint health --cluster",
            flags: [
                .bool(
                    "skip-unstarted", "do not fail for a member that was added and has not started, as in upstream etcd; also ETCDCTL_SKIP_UNSTARTED")
            ], inherited: ["cluster", "skip-unstarted"]
        ) { context throws(ExitError) in
            let client = try context.client(logName: "client")
            let (endpoints, unstarted) = try context.endpointsAndUnstarted()
            let others = context.namedEndpoints.filter { !endpoints.contains($0) }
            let answers = check(endpoints, others: others, grace: context.invocation.duration("dial-timeout"), client)
            let rows = answers.filter { !others.map(\.text).contains($0.endpoint) }
            try print(rows, context.output)
            try requireOneCluster(answers)
            if unstarted > 0 && !context.bool("skip-unstarted") || rows.contains(where: { !$0.isHealthy }) {
                throw ExitError(ExitError.Status.error, "unhealthy cluster")
            }
        }
    }

    private struct Row {
        let endpoint: String
        let took: String
        let error: String
        /// 0 if the endpoint has not reported its cluster ID.
        let cluster: UInt64
        var isHealthy: Bool { error.isEmpty }
    }

    /// Checks all endpoints at once; the rows are in the order of the answers. `others` matter only for their cluster IDs. They may be down, so
    /// they get only `grace` after the last of `endpoints` has answered.
    private static func check(_ endpoints: [Endpoint], others: [Endpoint], grace: Interval, _ client: BlockingClient) -> [Row] {
        var rows: [Row] = []
        var otherRows: [Row] = []
        let deadline = client.deadline
        for endpoint in endpoints { check(endpoint, client, deadline: deadline) { rows.append($0) } }
        for endpoint in others {
            client.channel(to: endpoint).onAttemptFailed = nil
            check(endpoint, client, deadline: deadline) { otherRows.append($0) }
        }
        while rows.count < endpoints.count { client.loop.turn() }
        let limit = Clock.now + grace
        while otherRows.count < others.count, Clock.now < limit { client.loop.turn(until: limit) }
        return rows + otherRows
    }

    private static func check(_ endpoint: Endpoint, _ client: BlockingClient, deadline: Instant, done: @escaping (Row) -> Void) {
        let begun = Clock.now
        let channel = client.channel(to: endpoint)
        // A linearizable read of any key needs a quorum.
        let request = Etcdserverpb.RangeRequest.with { $0.key = Array("health".utf8) }
        channel.unary(.range, request.encoded(), deadline: deadline, silenceMax: client.silenceMax) { read in
            let took = (Clock.now - begun).text
            if case .failure(let status) = read, status.code != GRPCCode.permissionDenied {
                return done(Row(endpoint: endpoint.text, took: took, error: ClientError(status: status).description, cluster: 0))
            }
            let list = Etcdserverpb.AlarmRequest.with { $0.action = .get }
            channel.unary(.alarm, list.encoded(), deadline: deadline, silenceMax: client.silenceMax, repeatable: true) { outcome in
                let header =
                    (try? Etcdserverpb.RangeResponse(decoding: read.get()))?.header
                    ?? (try? Etcdserverpb.AlarmResponse(decoding: outcome.get()))?.header
                done(Row(endpoint: endpoint.text, took: took, error: alarms(outcome), cluster: header?.clusterID ?? 0))
            }
        }
    }

    private static func requireOneCluster(_ rows: [Row]) throws(ExitError) {
        let clusters = Dictionary(grouping: rows.filter { $0.cluster != 0 }, by: \.cluster)
        guard clusters.count > 1 else { return }
        let groups = clusters.map { "\($1.map(\.endpoint).ordered().joined(separator: ", ")) in cluster \(GoText.hex($0))" }.ordered()
        throw ExitError(
            ExitError.Status.error,
            "unhealthy cluster: the endpoints belong to \(clusters.count) separate clusters: \(groups.joined(separator: "; ")). "
                + "If they are meant to be separate, check each cluster with its own --endpoints. Otherwise, see "
                + "docs/reference/cluster-details.md#separate-clusters")
    }

    /// The problems that the member's alarms report; empty if there are none.
    private static func alarms(_ outcome: Result<Bytes, GRPCStatus>) -> String {
        guard case .success(let bytes) = outcome, let response = try? Etcdserverpb.AlarmResponse(decoding: bytes) else {
            return "Unable to fetch the alarm list"
        }
        if response.alarms.isEmpty { return "" }
        return "Active Alarm(s): " + response.alarms.map { "\($0.alarm.description) " }.joined()
    }

    private static func print(_ rows: [Row], _ output: Output) throws(ExitError) {
        if output.format == .simple {
            for row in rows {
                if row.isHealthy {
                    Terminal.print("\(row.endpoint) is healthy: successfully committed proposal: took = \(row.took)\n")
                } else {
                    Terminal.error("\(row.endpoint) is unhealthy: failed to commit proposal: \(row.error)\n")
                }
            }
            return
        }
        try output.print(
            simple: { "" },
            fields: {
                rows.map {
                    "\"Endpoint\" : \(GoText.quote($0.endpoint))\n\"Health\" : \($0.isHealthy)\n\"Took\" : \($0.took)\n\"Error\" : \($0.error)\n\n"
                }.joined()
            },
            table: { Output.table(["endpoint", "health", "took", "error"], rows.map { [$0.endpoint, "\($0.isHealthy)", $0.took, $0.error] }) },
            json: {
                Output.jsonList(rows) { row, json in
                    json.field("endpoint", always: row.endpoint)
                    json.field("health", always: row.isHealthy)
                    json.field("took", always: row.took)
                    json.field("error", string: row.error)
                }
            })
    }
}
