import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import KeyTools
import MemberFlags
import Restoration
import TextFormats

/// `etcd-admin move`: tells this machine's member the new addresses of members. It needs no quorum, and writes only the credentials.
enum MoveCommand {
    static var command: Command {
        Command(
            "move <name>=<address>...", "Follow a change of the members' addresses",
            text: """
                Run the same command on every machine, with each member that has a new address. The members then dial those addresses,
                and store them as soon as they have a quorum. A running member whose own address has changed starts again by itself.
                """, examples: "etcd-admin move m1=10.1.0.1 m2=10.1.0.2 m3=10.1.0.3", flags: [MachineSetup.listenFlag]
        ) { invocation throws(ExitError) in
            let given = try addresses(in: invocation.arguments)
            let credentials = try Machine.withCredentials(AdminContext(invocation, needsEndpoints: false), for: "move").1
            let own = try settings(after: given, listen: invocation.text("listen"), credentials.settings)
            try check(given, own, credentials)
            func giveToMember(_ file: String) throws(FileError) { try FileOwner(of: credentials.path)?.take(file) }
            try withFiles {
                try credentials.store(moves: credentials.moves.merging(given) { $1 }, prepare: giveToMember)
                try credentials.store(own, prepare: giveToMember)
            }
            let lines = given.map { "\(own.name) \($0.key == own.name ? "is now" : "now dials \($0.key)") at \($0.value)\n" }
            Terminal.print(lines.ordered().joined() + "Run the same command on every other machine. Start a member that is stopped\n")
        }
    }

    private static func addresses(in arguments: [String]) throws(ExitError) -> [String: String] {
        let example = "give NAME=ADDRESS for each member that has moved, as in: move m1=10.1.0.1 m2=10.1.0.2"
        var given: [String: String] = [:]
        for word in arguments.flatMap({ $0.split(separator: ",") }) {
            let parts = word.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else { throw .arguments("\(GoText.quote(String(word))) is incomplete: \(example)") }
            let address = try usage { () throws(UsageError) in try MachineSettings.address(parts[1]) }
            guard given.updateValue(address, forKey: parts[0]) ?? address == address else { throw .arguments("\(parts[0]) has two addresses") }
        }
        guard !given.isEmpty else { throw .arguments(example) }
        return given
    }

    private static func settings(after given: [String: String], listen: String, _ present: MachineSettings) throws(ExitError)
        -> MachineSettings
    {
        guard given[present.name] != nil || !listen.isEmpty else { return present }
        let variables = try usage { () throws(UsageError) in try MemberEnvironment() }.variables
        let moved = try usage { () throws(UsageError) in
            try present.moved(to: given[present.name] ?? present.address, listeningOn: listen, origin: "--listen")
        }
        let outdated = Set([present.address, present.boundAddress.hostText]).subtracting([moved.address, moved.boundAddress.hostText, "0.0.0.0"])
        for name in variables.names
        where name.hasSuffix("_URLS") && ["ETCD_LISTEN_", "ETCD_ADVERTISE_", "ETCD_INITIAL_"].contains(where: name.hasPrefix) {
            let hosts = ((try? TransportURL.list(variables[name] ?? "")) ?? []).map(\.host)
            let isOtherPeerURL = name == "ETCD_INITIAL_ADVERTISE_PEER_URLS" && !hosts.isEmpty && !hosts.contains(moved.address)
            guard isOtherPeerURL || hosts.contains(where: outdated.contains) else { continue }
            throw .refusal("\(name) has the old address, and takes precedence. Correct or remove it, and then run this command")
        }
        try MachineSetup.checkAddress(moved)
        return moved
    }

    private static func check(_ given: [String: String], _ own: MachineSettings, _ credentials: MachineCredentials) throws(ExitError) {
        for (name, address) in given.ordered(by: { $0.key < $1.key }) {
            do throws(ResolveError) { _ = try Resolver.resolveNow(address, port: 0) } catch {
                throw .refusal("nobody could reach \(name) at \(address) (\(error)). Correct that name, or add it to DNS first")
            }
        }
        let members = credentials.members
        if let unknown = given.keys.ordered().first(where: { !members.map(\.name).contains($0) }) {
            let names = members.map(\.name).joined(separator: ", ")
            throw .refusal("this machine knows no member \(GoText.quote(unknown)), only \(names). Correct the name, or leave it out here")
        }
        let after = members.map { member in (name: member.name, url: given[member.name].map(member.peerURLs[0].at) ?? member.peerURLs[0]) }
        for (name, url) in after {
            guard let other = after.first(where: { $0.name != name && $0.url == url }) else { continue }
            throw .refusal("\(name) and \(other.name) would both be at \(url.host). Give the new address of each member that has moved")
        }
        // A member that does not answer cannot be checked. If it is too old, its own machine lacks this command.
        let peers = PeerSurvey(as: credentials.with(own))
        let answering = peers.ask(after.filter { $0.name != own.name }.map(\.url)).map(\.url)
        let states = peers.machineStates(at: answering)
        let lacking = answering.filter { states[$0] == nil }
        // One that has moved may be starting again at this moment.
        let older = peers.ask(lacking).map(\.url).filter { peers.machineStates(at: [$0]).isEmpty }
        guard older.isEmpty else {
            throw .refusal(MemberRound.refusal(of: "a move", becauseOf: after.filter { older.contains($0.url) }.map(\.name).joined(separator: ", ")))
        }
    }
}
