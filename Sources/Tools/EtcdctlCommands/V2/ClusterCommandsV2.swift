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
        Command(
            "cluster-health", "Ask every member whether it is healthy", flags: [.bool("forever", "f", "repeat the check every ten seconds")]
        ) { invocation throws(ExitError) in
            let context = ContextV2(invocation)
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
                let next = Clock.now + .seconds(10)
                while Clock.now < next { client.loop.turn(until: next) }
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
        Command("list", "Print all members") { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.isEmpty else { throw refusal("No arguments accepted") }
            let client = try context.client()
            let members = try plain { () throws(KeysError) in try MemberV2.list(context, client) }
            let leader = try plain("Failed to get leader:  ") { () throws(KeysError) in
                try MemberV2.read(try context.ask(client, KeysCall("GET", "/v2/members/leader"), [200])) { reader throws(JSONError) in
                    try MemberDescription(reading: &reader)
                }
            }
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
        Command(
            "add <name> <peerURL>", "Add a new member, and print the settings that it needs",
            examples: "etcdctl member add m4 http://10.0.0.4:2380"
        ) { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.count == 2 else { throw refusal("Provide a name and a single member peerURL") }
            let client = try context.client()
            let name = context.arguments[0]
            var request = KeysCall("POST", "/v2/members", body: urls([context.arguments[1]]))
            request.isOnce = true
            let new = try plain { () throws(KeysError) in
                try MemberV2.read(try context.ask(client, request, [201])) { reader throws(JSONError) in try MemberDescription(reading: &reader) }
            }
            Terminal.print("Added member named \(name) with ID \(GoText.hex(new.id)) to cluster\n")
            let members = try plain { () throws(KeysError) in try MemberV2.list(context, client) }
            let cluster = members.flatMap { member in member.peerURLs.map { "\(member.id == new.id ? name : member.name)=\($0)" } }
            Terminal.print(
                "\nETCD_NAME=\(GoText.quote(name))\nETCD_INITIAL_CLUSTER=\(GoText.quote(cluster.joined(separator: ",")))\n"
                    + "ETCD_INITIAL_CLUSTER_STATE=\"existing\"\n")
        }
    }

    private static var remove: Command {
        Command("remove <memberID>", "Remove a member") { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.count == 1 else { throw refusal("Provide a single member ID") }
            let client = try context.client()
            let id = context.arguments[0]
            let members = try plain("Error while verifying ID against known members: ") { () throws(KeysError) in
                try MemberV2.list(context, client)
            }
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
            _ = try plain("Received an error trying to remove member \(id): ") { () throws(KeysError) in
                try context.ask(client, request, [204, 410])
            }
            Terminal.print("Removed member \(id) from cluster\n")
        }
    }

    private static var update: Command {
        Command("update <memberID> <peerURLs>", "Change a member's peer URLs") { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.count == 2 else {
                throw refusal("Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)")
            }
            let client = try context.client()
            let (id, addresses) = (context.arguments[0], context.arguments[1].split(separator: ",").map(String.init))
            try context.change(client, KeysCall("PUT", "/v2/members/" + id, body: urls(addresses)), [204])
            Terminal.print("Updated member with ID \(id) in cluster\n")
        }
    }

    private static func urls(_ addresses: [String]) -> KeysCall.Body {
        .json(
            Output.json { json in
                json.open()
                json.field("peerURLs", list: addresses)
                json.close()
            })
    }

    // MARK: Errors

    /// An error that is printed without `Error:` before it, as these commands do it.
    static func refusal(_ text: String) -> ExitError {
        Terminal.error(text + "\n")
        return .status(ExitError.Status.error)
    }

    static func plain<R>(_ prefix: String = "", _ body: () throws(KeysError) -> R) throws(ExitError) -> R {
        do throws(KeysError) { return try body() } catch { throw refusal(prefix + error.description) }
    }
}
