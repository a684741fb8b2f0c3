import CommandLine
import DataFiles
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// `etcdctl cluster keep`: finds the members of one side, shows the plan, and asks each of them to keep its data.
struct ClusterKeep {
    static var command: Command {
        Command(
            "keep [options]", "Keep the data of fenced or waiting members, and let them serve again",
            text: """
                Overrules the decision that another history of the cluster takes precedence. Give a member of the side to keep in
                --endpoints. The command also finds that side's other running members, shows what it will do, and asks for
                confirmation. It needs no quorum, and changes no keys. With authentication enabled, it needs the role root.
                If only the other side has authentication enabled, it needs the member's data directory instead.
                Stop the other side first, or both sides will serve.
                """,
            examples: "etcdctl --endpoints=10.0.0.2:2379 cluster keep",
            flags: [
                .bool("yes", "y", "keep this side without asking"), .bool("dry-run", "only show what would be done"),
                .string("data-dir", "the member's data directory, which replaces the login if the member has lost its users"),
            ]
        ) { (invocation: Invocation) throws(ExitError) -> Void in
            guard invocation.arguments.isEmpty else { throw .arguments("this command takes no arguments; give the side to keep in --endpoints") }
            try ClusterKeep(client: try SiteClient(CommandContext(invocation))).run(invocation)
        }
    }

    private let client: SiteClient

    private func run(_ invocation: Invocation) throws(ExitError) {
        let directory: UInt64 = try Self.number(ofDirectory: invocation.text("data-dir"))
        let plan: KeepPlan = try makePlan()
        client.print(plan.text)
        try StandardStreams.checkOutput()
        guard !plan.changing.isEmpty else { return }
        if invocation.bool("dry-run") { return client.print("Dry run: nothing was changed.") }
        if !invocation.bool("yes") { try Terminal.confirm("Keep this side's data?", otherwise: "keep this side's data") }
        var failures: [String] = []
        for member in plan.changing {
            var request = Sitepb.SiteRequest()
            request.member = member.state.id
            request.directory = directory
            do throws(ClientError) {
                _ = try client.call(.siteKeep, request, at: member.endpoint)
                client.print("\(member.label) keeps its data.")
            } catch {
                failures.append("\(member.label): \(SiteClient.text(error))")
            }
        }
        guard failures.isEmpty else { throw SiteClient.failure("\(failures.joined(separator: "; ")). Run the command again to finish") }
    }

    /// Zero without a path.
    private static func number(ofDirectory path: String) throws(ExitError) -> UInt64 {
        guard !path.isEmpty else { return 0 }
        guard let number = DataDirectory.incarnation(inMember: DataPaths(path).member) else {
            throw .arguments("--data-dir is \(GoText.quote(path)), where member/incarnation cannot be read; check the path and its permissions")
        }
        return number
    }

    private func makePlan() throws(ExitError) -> KeepPlan {
        var members: [KeepPlan.Member] = []
        for (endpoint, answer) in ask(client.given) {
            switch answer {
            case .success(let response): members.append(KeepPlan.Member(endpoint: endpoint, response: response))
            case .failure(let error): throw SiteClient.failure("\(endpoint): \(Self.reason(error)). Nothing was changed")
            }
        }
        guard let first = members.first else { throw .arguments("--endpoints is empty; give a member of the side to keep") }
        if let other = members.first(where: { !$0.isOnSameSide(as: first) }) {
            throw .arguments("\(first.label) and \(other.label) have different data; give only members of the side to keep in --endpoints")
        }
        let unasked: [Etcdserverpb.Member] = first.state.listed.filter { listed in !members.contains { $0.state.id == listed.id } }
        for (endpoint, answer) in ask(unasked.flatMap(\.clientURLs).map { Endpoint($0) }) {
            guard case .success(let response) = answer else {
                if let objection = client.objection(to: endpoint) {
                    Terminal.warn(DoctorReport.printable(objection) + "; to include it, add it to --endpoints")
                }
                continue
            }
            let found = KeepPlan.Member(endpoint: endpoint, response: response)
            if found.isOnSameSide(as: first) { members.append(found) }
        }
        return KeepPlan(members)
    }

    private static func reason(_ error: ClientError) -> String {
        if error.code == GRPCCode.unimplemented {
            return "this is upstream etcd; migrate it, or give another member of its side"
        }
        if error.lacksUser { return "authentication is enabled; give a user with the role root in --user" }
        return SiteClient.text(error)
    }

    private func ask(_ endpoints: [Endpoint]) -> [(Endpoint, Result<Sitepb.SiteResponse, ClientError>)] {
        client.callAll(.siteKeep, .with { $0.dryRun = true }, at: endpoints)
    }
}
