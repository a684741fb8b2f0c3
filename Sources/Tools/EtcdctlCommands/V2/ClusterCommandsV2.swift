import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// The members and their health.
enum ClusterCommandsV2 {
    // MARK: Health

    static var health: Command {
        Command.v2(
            "cluster-health", "Ask every member whether it is healthy", flags: [.bool("forever", "f", "repeat the check every ten seconds")]
        ) { context throws(ExitError) in
            let client = try context.client(syncs: false)
            let members: [MemberDescription]
            do throws(KeysError) { members = try MemberV2.list(context, client) } catch {
                Terminal.print("cluster may be unhealthy: failed to list members\n")
                throw context.exit(error, ExitError.Status.badFeature)
            }
            while true {
                let healthy = members.filter { isHealthy($0, context, client) }.count
                Terminal.print("cluster is \(healthy == members.count ? "healthy" : healthy == 0 ? "unavailable" : "degraded")\n")
                guard context.bool("forever") else {
                    if healthy != members.count { throw .status(ExitError.Status.interrupted) }
                    return
                }
                Terminal.print("\nnext check after 10 second...\n\n")
                try StandardStreams.checkOutput()
                client.loop.pause(.seconds(10))
            }
        }
    }

    /// By the first of its addresses that answers.
    private static func isHealthy(_ member: MemberDescription, _ context: ContextV2, _ client: KeysClient) -> Bool {
        guard !member.clientURLs.isEmpty else {
            Terminal.print("member \(GoText.hex(member.id)) is unreachable: no available published client urls\n")
            return false
        }
        for url in member.clientURLs {
            do throws(KeysError) {
                guard let address = try? WebAddress(url) else { throw .other("not a URL") }
                client.use([address])
                context.limit(client)
                let isHealthy = try health(client)
                Terminal.print(
                    "member \(GoText.hex(member.id)) is \(isHealthy ? "healthy: got healthy" : "unhealthy: got unhealthy") result from \(url)\n")
                return isHealthy
            } catch {
                let reason = if case .unavailable(let reasons, _) = error { reasons.joined(separator: "; ") } else { error.description }
                Terminal.print("failed to check the health of member \(GoText.hex(member.id)) on \(url): \(reason)\n")
            }
        }
        Terminal.print("member \(GoText.hex(member.id)) is unreachable: [\(member.clientURLs.joined(separator: " "))] are all unreachable\n")
        return false
    }

    /// An unhealthy member answers with 503, which is no failure here.
    private static func health(_ client: KeysClient) throws(KeysError) -> Bool {
        var request = KeysCall("GET", "/health")
        request.takesAnyStatus = true
        return try MemberV2.read(try client.send(request).body) { reader throws(JSONError) in try MemberV2.field("health", &reader) == "true" }
    }

    // MARK: Members

    static var member: Command {
        Command("member", "List and change the members", children: [list, add, remove, update])
    }

    private static var list: Command {
        Command.v2("list", "Print all members") { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw refusal("No arguments accepted") }
            let members = try context.members()
            let leader = try context.answer(to: KeysCall("GET", "/v2/members/leader"), failure: "Failed to get leader:  ", read: MemberV2.member)
            for member in members {
                let urls = member.peerURLs.joined(separator: ",")
                Terminal.print(
                    member.name.isEmpty
                        ? "\(GoText.hex(member.id))[unstarted]: peerURLs=\(urls)\n"
                        : "\(GoText.hex(member.id)): name=\(member.name) peerURLs=\(urls) clientURLs=\(member.clientURLs.joined(separator: ",")) "
                            + "isLeader=\(member.id == leader.id)\n")
            }
        }.countingItsArguments
    }

    private static var add: Command {
        Command.v2(
            "add <name> <peerURL>", "Add a new member, and print the settings that it needs",
            examples: "etcdctl member add m4 http://10.0.0.4:2380"
        ) { context throws(ExitError) in
            guard context.arguments.count == 2 else { throw refusal("Provide a name and a single member peerURL") }
            let name = context.arguments[0]
            var request = KeysCall("POST", "/v2/members", body: urls([context.arguments[1]]))
            request.isOnce = true
            let new = try context.answer(to: request, [201], read: MemberV2.member)
            Terminal.print("Added member named \(name) with ID \(GoText.hex(new.id)) to cluster\n")
            let members = try context.members()
            let cluster = members.flatMap { member in member.peerURLs.map { "\(member.id == new.id ? name : member.name)=\($0)" } }
            Terminal.print(
                "\nETCD_NAME=\(GoText.quote(name))\nETCD_INITIAL_CLUSTER=\(GoText.quote(cluster.joined(separator: ",")))\n"
                    + "ETCD_INITIAL_CLUSTER_STATE=\"existing\"\n")
        }
    }

    private static var remove: Command {
        Command.v2("remove <memberID>", "Remove a member") { context throws(ExitError) in
            let id = try context.argument(or: "Provide a single member ID")
            let members = try context.members(failure: "Error while verifying ID against known members: ")
            if let named = members.first(where: { $0.name == id }) {
                Terminal.error(
                    "Found a member named \(named.name); if this is correct, please use its ID, eg:\n\tetcdctl member remove \(GoText.hex(named.id))\n"
                )
            }
            guard members.contains(where: { GoText.hex($0.id) == id }) else {
                throw refusal("Couldn't find a member in the cluster with an ID of \(id).")
            }
            var request = KeysCall("DELETE", "/v2/members/" + id)
            request.isOnce = true
            let failure: String = "Received an error trying to remove member \(id): "
            try context.change(request, [204, 410], failure: failure, sentence: "Removed member \(id) from cluster")
        }
    }

    private static var update: Command {
        Command.v2("update <memberID> <peerURLs>", "Change a member's peer URLs") { context throws(ExitError) in
            guard context.arguments.count == 2 else {
                throw refusal("Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)")
            }
            let (id, addresses) = (context.arguments[0], context.arguments[1].split(separator: ",").map(String.init))
            try context.change(
                KeysCall("PUT", "/v2/members/" + id, body: urls(addresses)), [204], sentence: "Updated member with ID \(id) in cluster")
        }
    }

    private static func urls(_ addresses: [String]) -> KeysCall.Body {
        .json(Output.jsonObject { $0.field("peerURLs", list: addresses) })
    }

    // MARK: Errors

    /// An error that is printed without `Error:` before it, as these commands do it.
    static func refusal(_ text: String) -> ExitError {
        Terminal.error(text + "\n")
        return .status(ExitError.Status.error)
    }
}
