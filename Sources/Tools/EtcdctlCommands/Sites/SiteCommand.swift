import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools

/// The members decide each step. These commands find one to ask, repeat the question, and tell the operator.
enum SiteCommand {
    static var command: Command {
        Command("site <subcommand>", "Change the site at which the cluster runs", children: [move, takeover, SiteRejoin.command])
    }

    private static var move: Command {
        Command(
            "move [options] <site>", "Move a working cluster to another site",
            text: """
                Performs a switchover: promotes the site's members, transfers leadership to the site, and demotes the other voters to
                learners, except voters with --never-lead. No request fails. If the command is interrupted, run it again to finish.
                """,
            examples: "etcdctl site move west", flags: [.bool("force", "switch over even if the site tolerates fewer member failures")]
        ) { (invocation: Invocation) throws(ExitError) -> Void in
            let (site, client): (String, SiteClient) = try begin(invocation)
            let request: Sitepb.SiteRequest = .with { ($0.site, $0.force) = (site, invocation.bool("force")) }
            if !request.force { try checkTolerance(client) }
            var (steps, last): (Int, String) = (0, "")
            var deadline: Instant = Clock.now + client.patience
            while true {
                let answer: Sitepb.SiteResponse = try client.insist(.siteMove, request, at: nil, until: deadline)
                if answer.text != last {
                    client.print(answer.text)
                    (steps, last, deadline) = (steps + 1, answer.text, Clock.now + client.patience)
                }
                if answer.done { return try StandardStreams.checkOutput() }
                guard Clock.now < deadline, steps <= 4 * client.members.count + 4 else {
                    throw SiteClient.failure(
                        "the move is not making progress. Make sure that nobody moves to another site at the same time, and run it again")
                }
                client.pause()
            }
        }
    }

    private static var takeover: Command {
        Command(
            "takeover [options] <site>", "Force a failover to this site, because the other one is lost",
            text: """
                Performs a forced failover, after showing what may be lost and asking for confirmation. The site's members become the
                voters, and every other member is fenced when it makes contact with them. Until then, the old site may still serve its
                own clients.
                The command is rejected while a quorum of the voters answers. Use the address of a member at the site, not a proxy's
                address.
                """,
            examples: "etcdctl --endpoints=10.1.0.1:2379 site takeover west",
            flags: [
                .bool("yes", "y", "fail over without asking"), .bool("dry-run", "only show what may be lost"),
                .bool("force", "continue even if most of the site's members do not answer"),
            ]
        ) { (invocation: Invocation) throws(ExitError) -> Void in
            let (site, client): (String, SiteClient) = try begin(invocation)
            var request: Sitepb.SiteRequest = .with { ($0.site, $0.force) = (site, invocation.bool("force")) }
            var left: Interval = client.patience
            while true {
                request.dryRun = true
                let plan: Sitepb.SiteResponse = try client.insist(.siteTakeOver, request, at: site, until: Clock.now + client.patience)
                let warning: String = try checkOtherSites(than: site, client)
                client.print(plan.text + warning)
                try StandardStreams.checkOutput()
                if plan.done { return }
                if invocation.bool("dry-run") { return client.print("Dry run: nothing was changed.\n") }
                if !invocation.bool("yes") { try Terminal.confirm("Take over at site \(site)?", otherwise: "take over") }
                request.dryRun = false
                let (start, turn): (Instant, Interval) = (Clock.now, min(left, .seconds(3)))
                do throws(ExitError) { return client.print(try client.insist(.siteTakeOver, request, at: site, until: start + turn).text) } catch {
                    left = left - (Clock.now - start)
                    guard Clock.now >= start + turn, left > .zero else {
                        throw SiteClient.failure("\(error.message). The takeover may have begun: run the same command again")
                    }
                }
                // The others ignore a member that they cannot connect to. A plan without it may lose more, so it is shown again.
                client.print("The takeover may have begun, and is not complete. Trying another member.\n")
                client.passOver()
            }
        }
    }

    /// The members cannot refuse this, because a move may pass through such a state.
    private static func checkTolerance(_ client: SiteClient) throws(ExitError) {
        try client.poll { !client.members.isEmpty }
        let voters: [Etcdserverpb.Member] = client.members.filter { !$0.isLearner }
        let sizes: [Int] = Dictionary(grouping: voters, by: \.site).values.map(\.count)
        guard !sizes.isEmpty, sizes.allSatisfy({ $0 * 2 < voters.count }) else { return }
        throw SiteClient.failure(
            "the cluster survives the loss of any site, and would not after a switchover. To move "
                + "only the leader, use etcdctl move-leader; otherwise give --force"
        )
    }

    /// This command may reach a site that the members do not. That one has to be stopped if it is among the endpoints; otherwise it gets a warning.
    private static func checkOtherSites(than site: String, _ client: SiteClient) throws(ExitError) -> String {
        // A distant site needs several round trips, which began with the command. One that was not named must not hold up a takeover.
        let least: Instant = Clock.now + .milliseconds(serving(besides: site, client).isEmpty ? 0 : 200)
        try? client.poll(within: max(client.began + .milliseconds(1500) - Clock.now, .milliseconds(750))) {
            // A site that serves is waited for, so that the operator is told all members to stop.
            client.hasHeardGiven && Clock.now >= least && !client.mayBeLed(besides: site)
        }
        let led: [SiteClient.Found] = serving(besides: site, client)
        guard !led.isEmpty else { return "" }
        let effect: String = led.contains { $0.state.leader != 0 } ? "have a leader and serve clients" : "may elect a leader at any time"
        let text: String = "\(client.labels(led.map(\.state.id))), which \(effect)"
        guard led.contains(where: { client.named.contains($0.state.id) }) else {
            return "This command reaches \(text). Stop them first if you can.\n"
        }
        throw SiteClient.failure(
            "a quorum of the voters answers this command: \(text). Repair the link between the sites, or stop "
                + "that site. To let both sites serve, give only endpoints of site \(site)")
    }

    /// The members of other sites that answer, if they are a quorum of the voters by the list of one of them. Their leader need not answer.
    private static func serving(besides site: String, _ client: SiteClient) -> [SiteClient.Found] {
        let others: [SiteClient.Found] = client.found.values.filter { (one: SiteClient.Found) -> Bool in
            let isElsewhere: Bool = client.member(one.state.id).site != site && client.member(one.state.leader).site != site
            return isElsewhere && !one.state.shutOut && !one.state.lacksData
        }
        let present: Set<UInt64> = Set(others.map(\.state.id))
        let hasQuorum: Bool = others.contains { (one: SiteClient.Found) -> Bool in
            let voters: [Etcdserverpb.Member] = (one.state.listed.isEmpty ? client.members : one.state.listed).filter { !$0.isLearner }
            return voters.count { present.contains($0.id) } * 2 > voters.count
        }
        return hasQuorum ? others : []
    }

    private static func begin(_ invocation: Invocation) throws(ExitError) -> (String, SiteClient) {
        guard invocation.arguments.count == 1, !invocation.arguments[0].isEmpty else { throw .arguments("give one argument: the name of the site") }
        return (invocation.arguments[0], try SiteClient(CommandContext(invocation)))
    }
}
