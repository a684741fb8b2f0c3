import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Service
import TextFormats

/// `etcd-admin rotate-ca`: sends each stage of `MachineAuthorities` to all current members. A removed machine gets nothing, and is distrusted at
/// the end.
///
/// Every run asks the members in the same order, so of two that begin at once, only one gets past the first member.
struct RotationCommand {
    static var command: Command {
        Command(
            "rotate-ca", "Replace the cluster's CA in two steps, without a restart",
            text: "Run start, give all applications the new ca.pem, and then run finish. All members must be running.",
            examples: "etcd-admin rotate-ca start\netcd-admin rotate-ca finish",
            children: [
                Command("start", "Create a new CA, have the members trust both CAs, and write both to ca.pem") { invocation throws(ExitError) in
                    try RotationCommand(invocation).start()
                },
                Command("finish", "Give the members certificates of the new CA, and distrust the old one") { invocation throws(ExitError) in
                    try RotationCommand(invocation).finish()
                },
            ])
    }

    private let admin: AdminContext
    private let machine: Machine
    private let present: MachineAuthorities

    private init(_ invocation: Invocation) throws(ExitError) {
        guard invocation.arguments.isEmpty else {
            throw .arguments("this command takes no arguments. To distrust a machine, remove its member first")
        }
        admin = try AdminContext(invocation)
        let found: (machine: Machine, credentials: MachineCredentials) = try Machine.withCredentials(admin, for: "rotate-ca")
        machine = found.machine
        present = try offline { () throws(ToolError) in try reported { try found.credentials.authorities() } }
    }

    private func start() throws(ExitError) {
        guard present.stage != .switched else { throw .refusal("the last rotation is not complete. Run `rotate-ca finish` first") }
        let members: [Etcdserverpb.Member] = try answeringMembers()
        var both: MachineAuthorities = present
        if present.stage == .settled {
            try send(present, to: members)
            both = present.introducing(try offline { () throws(ToolError) in try reported { try .makeAuthority() } })
        }
        try send(both, to: members)
        Terminal.print(
            """
            \(names(members)) now trust both CAs, which are in \(try HandedFiles.write(both))
            Give that file to all applications, and then run `rotate-ca finish`

            """)
    }

    private func finish() throws(ExitError) {
        var (stage, hasChanged): (MachineAuthorities?, Bool) = (present, false)
        var members: [Etcdserverpb.Member] = []
        while let next = stage {
            // A machine may have joined meanwhile. This command's client still has the old CA's certificate, so it is not used once that is replaced.
            if members.isEmpty || next.stage != .settled { members = try answeringMembers() }
            hasChanged = try send(next, to: members) || hasChanged
            stage = next.next
        }
        guard hasChanged else { throw .refusal("no rotation is under way. `rotate-ca start` begins one") }
        Terminal.print("\(names(members)) now use only \"\(present.newest.owner.commonName)\". Nobody with a certificate of the old CA is trusted\n")
        let file: String = (try? HandedFiles.write(MachineAuthorities(only: present.newest))) ?? machine.settings.credentials?.authoritiesFile ?? ""
        Terminal.print(
            "\(file) has only the new CA. If a machine was removed or left out by a restore, give that file to all applications, because the "
                + "members can no longer fence that machine\n")
    }

    private func names(_ members: [Etcdserverpb.Member]) -> String { members.map(Self.label).ordered().joined(separator: ", ") }

    private static func label(_ member: Etcdserverpb.Member) -> String { member.name.isEmpty ? GoText.hex(member.id) : member.name }

    private func url(of member: Etcdserverpb.Member) -> [TransportURL] { member.peerURLs.prefix(1).compactMap { try? TransportURL($0) } }

    /// A member that misses a stage would be cut off.
    private func answeringMembers() throws(ExitError) -> [Etcdserverpb.Member] {
        let members: [Etcdserverpb.Member] = try admin.members().members.ordered { $0.id < $1.id }
        guard members.contains(where: machine.isOwn) else { throw .refusal("\(machine.name) is no longer a member. Run this on a member's machine") }
        let answering: [TransportURL] = machine.peers.ask(members.flatMap(url)).map(\.url)
        let silent: [Etcdserverpb.Member] = members.filter { !url(of: $0).contains(where: answering.contains) }
        guard silent.isEmpty else { throw .refusal("a rotation needs all members. Start or remove \(names(silent))\(machine.silenceNote)") }
        return members
    }

    /// Returns whether that was new to a member.
    @discardableResult
    private func send(_ authorities: MachineAuthorities, to members: [Etcdserverpb.Member]) throws(ExitError) -> Bool {
        var hasChanged: Bool = false
        for member in members {
            guard let url = url(of: member).first else { continue }
            // The own member replaces the certificate's file while this command runs.
            let peers: PeerSurvey = machine.settings.credentials.map { PeerSurvey(as: $0) } ?? machine.peers
            let outcome: RemoteAnswer.Outcome = peers.send("PUT", MachineAuthorities.path, body: Bytes(authorities.text), to: url)
            do throws(RemoteFailure) { hasChanged = try !outcome.get().accepted().body.isEmpty || hasChanged } catch {
                let place: String = (try? outcome.get().status) == 409 ? "on the machine of \(Self.label(member))" : "again"
                throw ExitError(ExitError.Status.error, "\(Self.label(member)) has not taken this step: \(error). Run this command \(place)")
            }
        }
        return hasChanged
    }
}
