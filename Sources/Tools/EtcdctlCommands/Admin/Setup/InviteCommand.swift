import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire
import Glibc
import KeyTools
import MemberFlags
import Restoration
import TextFormats

/// `etcd-admin invite`: writes an `Invitation`. It changes nothing, and needs no quorum, so that it also works in the middle of a restore.
enum InviteCommand {
    static var command: Command {
        Command(
            "invite <name> <address>", "Write an invitation with which another machine can join the cluster",
            text: """
                It writes the file NAME.invitation, which only you can read. The invitation is valid for one hour, and only at that
                address. Keep it secret, because it gives access to the CA's key.
                If a member with this name and address has lost its disk, the invited machine replaces it.
                """, examples: "etcd-admin invite m2 10.0.0.2\netcd-admin invite m2 10.0.0.2 --print | ssh m2 etcd-admin join -",
            flags: [
                .bool("learner", "the member stays a learner, and does not promote itself"),
                .bool("print", "print the invitation instead of writing a file"),
            ]
        ) { invocation throws(ExitError) in
            guard invocation.arguments.count == 2 else { throw .arguments("give the member's name and its address, as in: invite m2 10.0.0.2") }
            var invited: MachineSettings = try usage { () throws(UsageError) in
                try MachineSettings(name: invocation.arguments[0], address: invocation.arguments[1])
            }
            invited.staysLearner = invocation.bool("learner")
            let text = try invitation(for: invited, AdminContext(invocation, needsEndpoints: false)).text
            let prints = invocation.bool("print")
            guard takesOutputFile(isAsked: prints) || prints else { return try write(text, as: invited.name + ".invitation") }
            Terminal.print(text)
            try StandardStreams.checkOutput()
        }
    }

    /// Replaces an earlier invitation, and the empty file that a redirection has made. The message is no output, which a script would take for the
    /// invitation.
    private static func write(_ text: String, as file: String) throws(ExitError) {
        let present = try? Files.read(file, bytesMax: 1 << 16).string
        let isReplaced = present.map { $0.isEmpty || (try? Invitation(text: $0, source: file)) != nil } ?? false
        if isReplaced { try HandedFiles.write(text, to: file) }
        let written = isReplaced ? file : try HandedFiles.writeBeside(text, as: file)
        Terminal.error("The invitation is in \(written). Copy it to that machine, and run join there. To print it instead, add --print\n")
    }

    private static func invitation(for given: MachineSettings, _ admin: AdminContext) throws(ExitError) -> Invitation {
        let (machine, credentials): (Machine, MachineCredentials) = try Machine.withCredentials(admin, for: "invite")
        var invited = given
        invited.shared = credentials.settings.shared
        let authorities = try withFiles(credentials.authorities)
        guard authorities.stage == .settled else { throw .refusal(MachineAuthorities.refusalDuringRotation) }
        let own: PeerSurvey.Answer = try awaitOwnMember(machine, admin.wait)
        let url: String = invited.peerURL.text
        let started: [Etcdserverpb.Member] = own.members.filter {
            !$0.clientURLs.isEmpty || $0.isAwaited(in: own.cluster) && MachineSettings.isName($0.name)
        }
        if let other = started.first(where: { ($0.name == invited.name) != $0.peerURLs.contains(url) }) {
            throw .refusal(
                "the cluster has the member \(GoText.quote(other.name)) at \(other.peerURLs.joined(separator: ",")). Choose another name and address, "
                    + "or remove that member first")
        }
        // Only this machine may still know the addresses of the members that the restore has left out.
        if own.members.contains(where: { $0.peerURLs.contains(url) && $0.isAwaited(in: own.cluster) }) {
            try Rebuild(at: own.url, machine.peers, known: machine.knownURLs)?.checkMajorityIsLost()
        }
        let replaced: Etcdserverpb.Member? = started.first { $0.name == invited.name && !$0.clientURLs.isEmpty }
        if replaced != nil {
            guard machine.peers.ask([invited.peerURL]).allSatisfy({ $0.cluster != own.cluster }) else {
                throw .refusal(
                    "\(invited.name) is a member, and is running. To replace its data, run `restore-member \(invited.name)` on its machine")
            }
            Terminal.error("\(invited.name) is a member that does not answer. The invited machine will replace it\n")
        }
        let others: [TransportURL] = own.members.filter { !$0.clientURLs.isEmpty }.flatMap(\.peerURLs).compactMap { try? TransportURL($0) }
        let terms: Invitation.Terms = .init(invited, cluster: own.cluster, replaced: MemberID(replaced?.id ?? 0))
        let urls: [TransportURL] = [own.url] + others.filter { $0 != own.url && $0 != invited.peerURL }
        return try withFiles { try Invitation(terms, peerURLs: urls, by: authorities.signer) }
    }

    /// It may have been started just now.
    private static func awaitOwnMember(_ machine: Machine, _ wait: Interval) throws(ExitError) -> PeerSurvey.Answer {
        let limit: Instant = Clock.now + min(wait, .seconds(10))
        while Clock.now < limit {
            if let answer = machine.peers.ask(machine.member.peerURLs).first, answer.sender != nil { return answer }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
        if machine.peers.failures.isEmpty, machine.settings.credentials?.moves[machine.name] != nil {
            throw .refusal(
                "the cluster has not stored the new address of \(machine.name), which needs a quorum. Run the same move on the other machines. If they "
                    + "are lost, restore the cluster here, even if you have done so before the move")
        }
        let reason: String = machine.peers.failures.values.first ?? "it has not received the cluster's data"
        throw .refusal("this machine's member \(machine.name) does not answer (\(reason)). Start it, or run this command on another member's machine")
    }

    /// Whether standard output is a file for the invitation, which is now private. Compose and ssh give the command a pipe instead, behind which the
    /// shell has made a file with the user's umask.
    private static func takesOutputFile(isAsked: Bool) -> Bool {
        var (output, errors) = (stat(), stat())
        guard unsafe fstat(1, &output) == 0, output.st_mode & S_IFMT == S_IFREG else { return false }
        let isLog = unsafe output.st_size > 0 || fstat(2, &errors) == 0 && errors.st_ino == output.st_ino
        return (isAsked || !isLog) && fchmod(1, 0o600) == 0
    }
}
