import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags

/// `etcd-admin rotate-ca`: sends each stage of `MachineAuthorities` to all current members. A removed machine is distrusted at the end.
struct RotationCommand {
    static var command: Command {
        Command(
            "rotate-ca", "Replace the cluster's CA in two steps, without a restart",
            text: """
                Run start, renew the applications' certificates if there are any, and then run finish. All members must be running.
                The old CA signs a link to the new one, so an old ca.pem works until its own CA expires.
                """, examples: "etcd-admin rotate-ca start\netcd-admin rotate-ca finish",
            children: [
                Command("start", "Create a new CA, have the members trust both CAs, and write both to ca.pem") { invocation throws(ExitError) in
                    try RotationCommand(invocation).start()
                },
                Command("finish", "Give the members certificates of the new CA, and distrust the old one", flags: [AdminContext.yesFlag]) {
                    invocation throws(ExitError) in
                    try RotationCommand(invocation).finish()
                },
                Command(
                    "drop-links", "Stop presenting the links from earlier CAs, so that applications need a current ca.pem",
                    flags: [.int("keep", "how many of the newest links stay")]
                ) { invocation throws(ExitError) in
                    try RotationCommand(invocation).dropLinks(keeping: Int(clamping: invocation.int("keep")))
                },
            ])
    }

    private let admin: AdminContext
    private let machine: Machine
    private let credentials: MachineCredentials
    private let present: MachineAuthorities

    private init(_ invocation: Invocation) throws(ExitError) {
        guard invocation.arguments.isEmpty else {
            throw .arguments("this command takes no arguments. To distrust a machine, remove its member first")
        }
        admin = try AdminContext(invocation)
        (machine, credentials) = try Machine.withCredentials(admin, for: "rotate-ca")
        present = try withFiles(credentials.authorities)
        guard present.signer.secondsLeft > 0 else {
            throw .refusal(
                "the CA expired at \(Self.date(present.signer.owner.notAfter)), so no member accepts this command. Check the clock, or see "
                    + "docs/reference/machines-details.md, \"An expired CA\"")
        }
    }

    private func round() throws(ExitError) -> MemberRound { try MemberRound(admin, machine, credentials, for: "a rotation") }

    private func start() throws(ExitError) {
        guard present.stage != .switched else { throw .refusal("the last rotation is not complete. Run `rotate-ca finish` first") }
        let members = try round()
        if present.stage == .settled { try members.send(.authorities, present.text) }
        let both = try withFiles { try (present.stage == .settled ? present.introducing(.makeAuthority()) : present).linked() }
        try members.send(.authorities, both.text)
        let file = try HandedFiles.write(both)
        Terminal.print("\(members.labels) now trust both CAs, which are in \(file)\n")
        if let loss = Self.lossOfTrust(in: both) {
            Terminal.print("\(loss). Give them \(file) and restart them before you finish\n")
        } else {
            let end = Self.date(both.oldest.owner.notAfter)
            Terminal.print("Applications with passwords need no change. The old ca.pem works until \(end), when the old CA expires\n")
        }
        Terminal.print((try renewalSteps() ?? "Now run `rotate-ca finish`") + "\n")
    }

    private func finish() throws(ExitError) {
        var members = try round()
        if present.stage == .settled {
            // Only a machine that still has the old CA's key can make a missing link.
            let behind = members.recipients.first { $0.state["stage"] != present.stage.rawValue && $0.state["newest"] == present.newest.id }
            if let behind, present.links(from: present.newest).isEmpty { throw .refusal("run this command on the machine of \(behind.label)") }
        }
        let first = try withFiles(present.linked)
        if present.stage != .settled { try checkNobodyIsCutOff(by: first) }
        var hasChanged = try members.send(.authorities, first.text)
        var stage = first
        while let next = stage.next {
            // A machine may have joined meanwhile. This command's client still has the old CA's certificate, so it is not used once that is replaced.
            if next.stage != .settled { members = try round() }
            hasChanged = try members.send(.authorities, next.text) || hasChanged
            stage = next
        }
        guard hasChanged else { throw .refusal("no rotation is under way. `rotate-ca start` begins one") }
        Terminal.print("\(members.labels) now use only \"\(stage.newest.owner.commonName)\", and reject the old CA's certificates\n")
        let file = (try? HandedFiles.write(stage)) ?? credentials.authoritiesFile
        Terminal.print(
            """
            \(file) has only the new CA. If a machine was removed or left out by a restore, give that file to all applications and restart them, \
            because they still trust that machine
            \(InitCommand.keepingAdvice(credentials.keysFile))

            """)
    }

    private func dropLinks(keeping count: Int) throws(ExitError) {
        guard count >= 0 else { throw .arguments("--keep is \(count): give 0 or more") }
        guard present.stage == .settled else { throw .refusal("the CA is being rotated. Run `rotate-ca finish` first") }
        let members = try round()
        let hasChanged = try members.send(.links, "keep: \(count)\n")
        let links = present.links(from: present.newest)
        for link in links.dropFirst(count) { Terminal.print("Dropped the link from \(link.signer). A ca.pem with only that CA no longer works\n") }
        for link in links.prefix(count) { Terminal.print("Kept the link from \(link.signer), which expires at \(Self.date(link.notAfter))\n") }
        if links.isEmpty { Terminal.print(hasChanged ? "\(members.labels) now present no link\n" : "There is no link\n") }
    }

    // MARK: Who would be cut off

    private static func date(_ seconds: Int64) -> String { WallTime.shortest(min(seconds, 9_000_000_000) * 1_000_000_000) }

    /// Nil if every ca.pem that works now also works after the rotation.
    private static func lossOfTrust(in both: MachineAuthorities) -> String? {
        let (before, after) = (both.links(from: both.oldest), both.links(from: both.newest))
        guard after.count <= before.count else { return nil }
        let name = after.isEmpty ? "\"\(both.oldest.owner.commonName)\"" : before[after.count - 1].signer
        return "The CA \(name) has a path length that forbids a link to the new CA, so applications that have only that CA will reject the members"
    }

    private func checkNobodyIsCutOff(by both: MachineAuthorities) throws(ExitError) {
        if let steps = try renewalSteps() { throw ExitError(ExitError.Status.error, "nothing was changed. " + steps) }
        var losses = Self.lossOfTrust(in: both).map { [$0] } ?? []
        if both.oldest.isForeign {
            losses.append(
                "The CA \"\(both.oldest.owner.commonName)\" may have signed certificates that etcd-admin does not know, and the members will reject "
                    + "them. Replace each with one from `add-application --certificate` or `--root`")
        }
        guard !losses.isEmpty else { return }
        Terminal.error(losses.map { $0 + "\n" }.joined())
        try admin.confirm("Have all those applications got their new files?", otherwise: "finish, when those applications have their new files")
    }

    /// Nil if no user has a certificate of the old CA.
    private func renewalSteps() throws(ExitError) -> String? {
        let holders = try admin.patiently("ask for the users") { client throws(ClientError) in
            try client.userList().users.compactMap(CertificateUser.init).filter { $0.authorityID == present.oldest.id }
                .map { user throws(ClientError) in (user: user, isRoot: try client.userGet(user.name).roles.contains("root")) }
        }
        guard !holders.isEmpty else { return nil }
        let issuing = holders.map { "    etcd-admin add-application \($0.user.application) \($0.isRoot ? "--root" : "--certificate")\n" }
        return """
            Applications have certificates of the old CA. Issue new ones:
            \(issuing.joined())Install them, restart those applications, and delete the old users:
            \(holders.map { "    etcdctl user delete \($0.user.name)\n" }.joined())Then run `rotate-ca finish`
            """
    }
}
