import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum EndpointHashKV {
    static var command: Command {
        Command.v3(
            "hashkv", "Compare the members' data by a hash of it",
            text: "Members with the same hash for the same revision hold the same data. While clients write, compare at a fixed --rev.",
            examples: "etcdctl endpoint hashkv --cluster --rev=1500",
            persistentFlags: [.int("rev", "hash only up to this revision (0: the latest)")], inherited: ["cluster"]
        ) { context throws(ExitError) in
            let client = try context.client()
            var rows: [Row] = []
            var failure: ClientError?
            for endpoint in try context.endpointsOrCluster() {
                do throws(ClientError) {
                    rows.append(Row(endpoint: endpoint.text, response: try client.hashResponse(endpoint, context.int("rev"))))
                } catch {
                    failure = error
                    Terminal.error("Failed to get the hash of endpoint \(endpoint) (\(error))\n")
                }
            }
            try print(rows, context.output)
            if let failure { throw failure.exit }
        }
    }

    private struct Row {
        let endpoint: String
        let response: Etcdserverpb.HashKVResponse
    }

    private static func print(_ rows: [Row], _ output: Output) throws(ExitError) {
        let hasRevision = OutputVersion.current >= .v36
        let cells = rows.map { [$0.endpoint, "\($0.response.hash)"] + (hasRevision ? ["\($0.response.hashRevision)"] : []) }
        try output.print(
            simple: { cells.map { $0.joined(separator: ", ") + "\n" }.joined() },
            fields: {
                rows.map {
                    let revision = hasRevision ? "\"HashRevision\" : \($0.response.hashRevision)\n" : ""
                    return Output.fields($0.response.header)
                        + "\"Endpoint\" : \(GoText.quote($0.endpoint))\n\"Hash\" : \($0.response.hash)\n\(revision)\n"
                }.joined()
            },
            table: { Output.table(["endpoint", "hash"] + (hasRevision ? ["hash revision"] : []), cells) },
            json: {
                Output.jsonList(rows) { row, json in
                    json.field("Endpoint", always: row.endpoint)
                    json.field("HashKV", always: row.response)
                }
            })
    }
}
