import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import EtcdutlCommands
import KeyTools
import MemberFlags
import Offline
import Restoration
import TextFormats

/// What the commands of `etcd-admin` have in common: the members that the flags describe, and patience with a cluster that is not ready.
struct AdminContext {
    static let flags: [CommandFlag] = [
        .string("founders", "the initial members, as in --initial-cluster: name=URL,...; by default, the member that the ETCD_ variables describe"),
        .string("joiners", "members that may be added later: name=URL,..."),
        .string("data-dirs", "folder that holds the data directory of each member, under the member's name"),
        .string("owner", "numeric user:group that owns restored files if the owner cannot be inferred from any member's data"),
        .bool("no-wal-dir", "confirm that no member has its log outside its data directory, so a missing log is treated as lost"),
        .duration("wait", default: "1m0s", "how long to wait for the cluster to accept a change, and for members to stop"),
    ]

    static let yesFlag: CommandFlag = .bool("yes", "do not ask for confirmation")

    let command: CommandContext
    let founders: [EtcdConfiguration.Member]
    let joiners: [EtcdConfiguration.Member]
    let wait: Interval
    /// Nil if the flags describe the members.
    let machine: Machine?

    /// `needsEndpoints`: the command calls the cluster, so on a member's machine the other members are asked for their addresses.
    init(_ invocation: Invocation, needsEndpoints: Bool = true, inherited: [String] = []) throws(ExitError) {
        wait = invocation.duration("wait")
        machine = try Machine(invocation)
        if let machine {
            command = CommandContext(needsEndpoints ? machine.addingConnection(to: invocation) : invocation, inherited: inherited, logLevel: .warn)
            founders = [machine.member]
            joiners = []
            return
        }
        command = CommandContext(invocation, inherited: inherited, logLevel: .warn)
        do throws(UsageError) {
            founders = try EtcdConfiguration.members(invocation.text("founders"), origin: "--founders")
            joiners = try EtcdConfiguration.members(invocation.text("joiners"), origin: "--joiners")
        } catch { throw .arguments(error.message) }
        let names = (founders + joiners).map(\.name)
        if let bad = names.first(where: { name in ["", ".", ".."].contains(name) || name.contains("/") || names.count { $0 == name } > 1 }) {
            throw .arguments("--founders and --joiners: \(GoText.quote(bad)) appears twice, or cannot be the name of a folder")
        }
    }

    /// For a machine that has no member yet. The flags name the cluster, and the shell's variables may be for another one.
    init(calling invocation: Invocation) {
        let ignored = ["endpoints", "discovery-srv", "cacert", "cert", "key"].map(CommandContext.variable)
        (command, wait) = (CommandContext(invocation, variables: ignored, logLevel: .warn), invocation.duration("wait"))
        (founders, joiners, machine) = ([], [], nil)
    }

    /// Refuses to take another member for `wanted` because it has the same address, as after copying a machine's settings.
    func find(_ wanted: EtcdConfiguration.Member, in list: Etcdserverpb.MemberListResponse) throws(ExitError) -> Etcdserverpb.Member? {
        let urls: [String] = wanted.peerURLs.map(\.text)
        guard
            let other = list.members.first(where: { !$0.clientURLs.isEmpty && $0.name != wanted.name && $0.peerURLs.contains(where: urls.contains) })
        else { return list.find(wanted) }
        throw ExitError(
            ExitError.Status.error,
            "\(urls.joined(separator: ",")), the address of \(wanted.name), belongs to the member \(GoText.quote(other.name)). Correct the name or the "
                + "address, or remove that member first. Nothing was changed")
    }

    func members() throws(ExitError) -> Etcdserverpb.MemberListResponse {
        try patiently("ask for the members") { client throws(ClientError) in try client.memberList() }
    }

    /// The command's only argument. `what` is asked for if there is none.
    func argument(_ what: String) throws(ExitError) -> String {
        guard command.arguments.count == 1 else { throw .arguments("name \(what), and nothing else") }
        return command.arguments[0]
    }

    func member(_ name: String) throws(ExitError) -> EtcdConfiguration.Member {
        if let member = (founders + joiners).first(where: { $0.name == name }) { return member }
        if let machine {
            throw .arguments("the member on this machine is \(machine.name), so run this command on the machine of \(GoText.quote(name))")
        }
        let known = (founders + joiners).map(\.name).joined(separator: ", ")
        throw .arguments("--founders and --joiners have no member \(GoText.quote(name))" + (known.isEmpty ? "" : "; they have \(known)"))
    }

    /// Nil without the flag.
    func owner() throws(ExitError) -> FileOwner? {
        let text = command.text("owner")
        let owner = FileOwner(text)
        guard text.isEmpty || owner != nil else { throw .arguments("--owner is \(GoText.quote(text)): write numbers, such as 65532:65532") }
        return owner
    }

    func directories() throws(ExitError) -> MemberDirectories {
        let owner: FileOwner? = try owner()
        if let machine { return try machine.directories(owner: owner) }
        for flag in ["founders", "data-dirs"] where command.text(flag).isEmpty {
            let other: String = command.invocation.isGiven("endpoints") ? ". For the member on this machine, leave out --endpoints" : ""
            throw .arguments("--\(flag) is missing; see etcd-admin --help" + other)
        }
        var directories = try offline { () throws(ToolError) in
            try MemberDirectories(command.text("data-dirs"), founders: founders.map(\.name), others: joiners.map(\.name), owner: owner)
        }
        directories.holdTheirLogs = command.bool("no-wal-dir")
        return directories
    }

    /// Refuses a snapshot that is not there. In a container that is easily so, although the user has the file.
    func checkSnapshot(_ path: String) throws(ExitError) {
        guard (try? Files.kind(path)) != .file else { return }
        throw ExitError(
            ExitError.Status.error,
            "there is no file \(GoText.quote(path)). With Docker Compose, one folder is mounted, so give a path inside that folder. "
                + "It is the current folder, or without a PWD (sudo, Windows) the folder of compose.yaml. "
                + "With the repository's compose.yaml, ETCD_SNAPSHOT_FOLDER selects another folder")
    }

    /// For a step that loses data which the user may not know of. Without a terminal, it needs `--yes`.
    func confirm(_ question: String, otherwise action: String) throws(ExitError) {
        if !command.bool("yes") { try Terminal.confirm(question, otherwise: action) }
    }

    /// Runs a command that replaces data. `replace` returns the members to wait for, so that the user's next command finds them.
    static func restoring(
        _ invocation: Invocation, needsEndpoints: Bool = true, _ replace: (AdminContext) throws(ExitError) -> [String]
    ) throws(ExitError) {
        try RestoreInterruption.watching { () throws(ExitError) in
            let admin: AdminContext = try AdminContext(invocation, needsEndpoints: needsEndpoints)
            let returning: [String] = try replace(admin)
            RestoreInterruption.enter(.finished)
            try admin.awaitReturn(of: returning)
        }
    }

    /// Of a restore of all members: the founders that start again by themselves, if they can serve without the others.
    func returningMajority(_ replacement: DataReplacement) -> [String] {
        let returning: [String] = replacement.returning
        return 2 * returning.count > replacement.names.count ? founders.map(\.name).filter(returning.contains) : []
    }

    /// A member announces its client URLs through the log, so it serves when they are listed.
    func awaitReturn(of names: [String], asVoters: Bool = false) throws(ExitError) {
        guard !names.isEmpty else { return }
        let client: BlockingClient = try command.client()
        client.channel.onAttemptFailed = nil
        let awaited: [EtcdConfiguration.Member] = (founders + joiners).filter { names.contains($0.name) }
        let limit: Instant = Clock.now + wait
        while Clock.now < limit {
            do throws(ClientError) {
                if try awaited.compactMap(client.memberList().find).allSatisfy({ !$0.clientURLs.isEmpty && !(asVoters && $0.isLearner) }) { return }
            } catch {
                // A refused login is an answer too: the restored data may have other users.
                guard error.passes else { return }
            }
            Waker().park(until: Clock.now + .milliseconds(100))
        }
        Terminal.error("The data is in place, but not all of \(names.joined(separator: ", ")) serve yet; their logs say why\n")
    }

    /// Repeats `step` while it fails for a reason that passes. It may have had its effect before, so it has to look at the members first.
    func patiently<Value>(_ action: String, whenDown: String = "", _ step: (BlockingClient) throws(ClientError) -> Value) throws(ExitError) -> Value {
        func advice(_ error: ClientError) -> String {
            if error.known == .userEmpty || error.known == .permissionDenied { return ". Sign in as root: set ETCDCTL_USER=root:PASSWORD" }
            return error.passes && !whenDown.isEmpty ? ". \(whenDown)" : ""
        }
        func note(_ error: ClientError) -> String { error.passes ? machine?.silenceNote ?? "" : "" }
        let client = try command.client()
        client.channel.onAttemptFailed = nil
        let limit = Clock.now + wait
        var told: String?
        while true {
            do throws(ClientError) { return try step(client) } catch {
                guard error.passes, Clock.now < limit else {
                    throw ExitError(error.exit.status, "cannot \(action): \(error)" + note(error) + advice(error))
                }
                if told != error.description { Terminal.error("waiting to \(action): \(error)\n") }
                told = error.description
            }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }
}

extension ClientError {
    /// Members take a change only after they have been connected for five seconds, and promote a learner only when it has caught up.
    var passes: Bool { isUnavailable || isTimeout || known == .learnerNotReady || known == .memberNotEnoughStarted }
}

extension BlockingClient {
    /// An address at which that very member answers.
    func answeringEndpoint(of listed: Etcdserverpb.Member) -> Endpoint? {
        listed.clientURLs.map { Endpoint($0) }.first { (try? status(of: $0))?.message.header?.memberID == listed.id }
    }
}

extension Etcdserverpb.MemberListResponse {
    /// By its peer URLs too, because a member has no name before it has started.
    func find(_ wanted: EtcdConfiguration.Member) -> Etcdserverpb.Member? {
        members.first { member in member.name == wanted.name || wanted.peerURLs.contains { member.peerURLs.contains($0.text) } }
    }
}

/// Does work on files whose failure ends the tool.
func offline<Value>(_ body: () throws(ToolError) -> Value) throws(ExitError) -> Value {
    do throws(ToolError) { return try body() } catch { throw ExitError(error.status, error.description) }
}

/// The same for work that throws any error.
func withFiles<Value>(_ body: () throws -> Value) throws(ExitError) -> Value {
    try offline { () throws(ToolError) in try reported(body) }
}

extension ExitError {
    static func refusal(_ reason: String) -> ExitError { ExitError(ExitError.Status.error, reason + ". Nothing was changed") }
}
