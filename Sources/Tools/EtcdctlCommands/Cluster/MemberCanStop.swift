import CommandLine
import Doctor
import EtcdWire
import KeyTools
import TextFormats

/// Exit status 1 (`etcdctl member can-stop`): The cluster would lose its quorum if the member stopped, or the command cannot determine whether
/// stopping it is safe.
enum MemberCanStop {
    static var command: Command {
        Command.v3(
            "can-stop <memberID or name>", "Ask whether a member may be stopped now",
            text: """
                The exit status is 0 if a quorum of healthy voters remains without the member, using the same health checks as `etcdctl
                cluster status`. It is 1 if no quorum remains, or if this cannot be determined. The command takes no lock, so check,
                stop and start one member at a time.
                """,
            examples: "etcdctl member can-stop 8211f1d0f64f3269 && systemctl restart etcd"
        ) { context throws(ExitError) in
            guard context.arguments.count == 1, !context.arguments[0].isEmpty else {
                throw .arguments("member can-stop needs one argument: a member's hexadecimal ID or its name")
            }
            let health: ClusterHealth
            do throws(ExitError) { health = try HealthQuestions(context).ask() } catch {
                throw error.status == ExitError.Status.badConnection ? ExitError(ExitError.Status.error, error.message) : error
            }
            let member = try member(context.arguments[0], health)
            let verdict = health.verdict(onStopping: member)
            try print(verdict, member, verdict.canStop ? health.sites(without: member.id).losses : [], context.output)
            if !verdict.canStop { throw .status(ExitError.Status.error) }
        }
    }

    private static func member(_ text: String, _ health: ClusterHealth) throws(ExitError) -> ClusterHealth.Member {
        func list(_ members: [ClusterHealth.Member]) -> String { members.map(title).joined(separator: ", ") }
        let found = health.members(called: text)
        guard let member = found.first else {
            throw .arguments("no member has the ID or name \(GoText.quote(text)); the members are \(list(health.members))")
        }
        guard found.count == 1 else { throw .arguments("\(GoText.quote(text)) matches several members: \(list(found)); give the ID") }
        return member
    }

    private static func title(_ member: ClusterHealth.Member) -> String { GoText.hex(member.id) + (member.name.isEmpty ? "" : " (\(member.name))") }

    /// `losses`: what the loss of each site means while the member is stopped.
    private static func print(_ verdict: ClusterHealth.Verdict, _ member: ClusterHealth.Member, _ losses: [String], _ output: Output)
        throws(ExitError)
    {
        let meanwhile: String = losses.isEmpty ? "" : "While it is stopped:\n" + losses.map { "  \(DoctorReport.printable($0))\n" }.joined()
        try output.print(
            simple: { "Member \(title(member)) \(verdict.canStop ? "can" : "must not") be stopped now: \(verdict.reason)\n" + meanwhile },
            fields: {
                """
                "ID" : \(member.id)
                "Name" : \(GoText.quote(member.name))
                "CanStop" : \(verdict.canStop)
                "Reason" : \(GoText.quote(verdict.reason))

                """
            },
            table: {
                Output.table(["ID", "name", "can stop", "reason"], [[GoText.hex(member.id), member.name, "\(verdict.canStop)", verdict.reason]])
            },
            json: {
                Output.jsonObject { json in
                    json.field("id", always: member.id)
                    json.field("name", always: member.name)
                    json.field("can_stop", always: verdict.canStop)
                    json.field("reason", always: verdict.reason)
                    json.field("sites", list: losses)
                }
            })
    }
}
