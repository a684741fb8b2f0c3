import CommandLine
import Doctor
import EtcdBase
import EtcdWire
import KeyTools
import TextFormats

/// Exit status 1 (`etcdctl cluster status`): The cluster has no quorum.
enum ClusterStatus {
    static var command: Command {
        Command.v3(
            "status", "Show the health of each member, and how many voters may still fail",
            text: """
                Queries the endpoints and the client URLs of all members, and waits 2s for each response, or --command-timeout if it is
                set. A voter is healthy if it answers a linearizable read and reports no alarm and no stalled disk. The health of a
                member that does not answer is unknown, so it is not counted as healthy. Without a quorum, the exit status is 1.
                """,
            examples: """
                etcdctl cluster status
                etcdctl cluster status -w json --hex
                """
        ) { context throws(ExitError) in
            let health = try HealthQuestions(context).ask()
            if context.output.format == .simple || context.output.format == .table {
                let lines: [String] = [summary(health)] + health.sites().lines + rollbackLines(health.members.map { ($0.label, $0.rollback) })
                Terminal.print(table(health).text + lines.joined(separator: "\n") + "\n")
            } else {
                try context.output.print(simple: { "" }, fields: { fields(health) }, table: { table(health) }, json: { json(health) })
            }
            try StandardStreams.checkOutput()
            guard health.hasQuorum else { throw ExitError(ExitError.Status.error, ClusterHealth.noQuorum) }
        }
    }

    static func summary(_ health: ClusterHealth) -> String {
        let count = "\(health.voters(.healthy)) of \(health.voters.count) voters are healthy, and a quorum needs \(health.quorum)"
        let unknown = health.voters(.unknown)
        let doubt = unknown == 0 ? "" : " Not counted: \(unknown) of unknown health, down or unreachable from here."
        guard health.hasQuorum else { return "No quorum: \(count).\(doubt)" }
        return "\(count): \(health.mayFail == 0 ? "none" : String(health.mayFail)) may fail.\(doubt)"
    }

    private static func table(_ health: ClusterHealth) -> TextTable {
        func word(_ answer: Bool?) -> String { answer.map { $0 ? "yes" : "no" } ?? "unknown" }
        let hasSites: Bool = health.members.contains { !$0.site.isEmpty }
        let members: [ClusterHealth.Member] = hasSites ? health.members.ordered { ($0.site, $0.name) < ($1.site, $1.name) } : health.members
        let rows: [[String]] = members.map { member in
            let state: [String] = [member.role.rawValue, member.health.rawValue, word(member.isReachable), word(member.isCaughtUp)]
            return [GoText.hex(member.id), member.name] + (hasSites ? [member.site] : []) + state + [member.problems.joined(separator: ", ")]
        }
        return Output.table(["ID", "name"] + (hasSites ? ["site"] : []) + ["role", "health", "reachable", "caught up", "problems"], rows)
    }

    private static func fields(_ health: ClusterHealth) -> String {
        let members = health.members.map {
            """

            "ID" : \($0.id)
            "Name" : \(GoText.quote($0.name))
            "Role" : \(GoText.quote($0.role.rawValue))
            "Health" : \(GoText.quote($0.health.rawValue))
            "Reachable" : \($0.isReachable)
            "CaughtUp" : \($0.isCaughtUp.map { "\($0)" } ?? "null")
            "Problems" : [\($0.problems.map { GoText.quote($0) }.joined(separator: " "))]

            """
        }
        return """
            "ClusterID" : \(health.clusterID)
            "HasQuorum" : \(health.hasQuorum)
            "Voters" : \(health.voters.count)
            "Quorum" : \(health.quorum)
            "HealthyVoters" : \(health.voters(.healthy))
            "UnknownVoters" : \(health.voters(.unknown))
            "MayFail" : \(health.mayFail)

            """ + members.joined()
    }

    private static func json(_ health: ClusterHealth) -> [UInt8] {
        Output.jsonObject { json in
            json.field("cluster_id", always: health.clusterID)
            json.field("has_quorum", always: health.hasQuorum)
            json.field("voters", always: Int64(health.voters.count))
            json.field("quorum", always: Int64(health.quorum))
            json.field("healthy_voters", always: Int64(health.voters(.healthy)))
            json.field("unknown_voters", always: Int64(health.voters(.unknown)))
            json.field("may_fail", always: Int64(health.mayFail))
            health.sites().writeFields(&json)
            json.list("members", health.members, write)
        }
    }

    private static func write(_ member: ClusterHealth.Member, _ json: inout JSONWriter) {
        json.field("id", always: member.id)
        json.field("name", always: member.name)
        json.field("site", string: member.site)
        json.field("rollback", string: member.rollback)
        json.field("role", always: member.role.rawValue)
        json.field("health", always: member.health.rawValue)
        json.field("reachable", always: member.isReachable)
        json.name("caught_up")
        json.literal(member.isCaughtUp.map { "\($0)" } ?? "null")
        json.list("problems", texts: member.problems)
    }
}
