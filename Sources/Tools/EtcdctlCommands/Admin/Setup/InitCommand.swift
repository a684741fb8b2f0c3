import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import KeyTools
import MemberFlags
import Offline
import Restoration

/// `etcd-admin init`: founds a cluster of one, with its CA and with authentication.
enum InitCommand {
    static var command: Command {
        Command(
            "init [name] [address]", "Found a cluster with TLS and logins on this machine, or adopt the member that runs here",
            text: """
                Creates the CA, and the member's certificates, settings and data. It writes ca.pem and root.password to the current
                folder. The address is the IP address or host name by which the other machines and the clients reach this one.
                Start the member afterwards, and add more machines with invite and join.

                Beside a running member with your own certificates, give only --ca-key, and restart the member afterwards. It keeps its
                data, name and URLs, and renews its certificates from then on.
                """,
            examples: "etcd-admin init m1 10.0.0.1\netcd-admin init m1 10.0.0.1 --ca ca-keys.pem\netcd-admin init --ca-key /etc/etcd/ca-key.pem",
            flags: [
                .string("ca", "use the CA in this file instead of a new one; it may be a copy of a cluster's ca-keys.pem"),
                .string("ca-key", "file with the key of that CA, or of the running member's CA"),
                .bool("insecure", "let clients use the cluster without TLS and without a login; members still use TLS with each other"),
                MachineSetup.listenFlag,
                .string("ports", default: "2379,2380", "the ports for clients and for members, on all machines"),
            ]
        ) { invocation throws(ExitError) in
            if let adoption = try Adoption(invocation) { return try adoption.run() }
            guard invocation.arguments.count == 2 else { throw .arguments("give the member's name and its address, as in: init m1 10.0.0.1") }
            var settings = try usage { () throws(UsageError) in try MachineSettings(name: invocation.arguments[0], address: invocation.arguments[1]) }
            settings.isInsecure = invocation.bool("insecure")
            guard invocation.isGiven("ca") || !invocation.isGiven("ca-key") else { throw .arguments("--ca-key needs --ca with the CA's certificate") }
            let given = invocation.isGiven("ca") ? try GivenAuthority(invocation.text("ca"), key: invocation.text("ca-key")) : nil
            settings.shared = given?.shared ?? settings.shared
            if invocation.isGiven("ports") {
                try usage { () throws(UsageError) in try settings.shared.setPorts(invocation.text("ports"), origin: "--ports") }
            }
            try RestoreInterruption.watching { () throws(ExitError) in
                try found(MachineSetup(settings, AdminContext(calling: invocation)), with: given?.authorities)
            }
        }
    }

    static func keepingAdvice(_ keysFile: String) -> String {
        "Keep a copy of \(keysFile) in a safe place. If all machines are lost, `init --ca` rebuilds the cluster with it"
    }

    private static func found(_ setup: MachineSetup, with given: MachineAuthorities?) throws(ExitError) {
        let name: String = setup.settings.name
        if let present = setup.present {
            // A member with a mistyped address or flag has never served.
            let isCorrection: Bool = Files.stamp(present.foundingFile) != nil && present.settings != setup.settings
            guard !setup.directories.hasData || isCorrection else { throw .refusal("this machine already has the member \(present.settings.name)") }
            // Otherwise this command was interrupted.
            guard Files.stamp(present.foundingFile) != nil else {
                throw .refusal(
                    "this machine's member \(present.settings.name) has lost its data. To return to its cluster, run restore-member "
                        + "\(present.settings.name), or restore a backup. To leave that cluster for good, delete \(present.path) first")
            }
        }
        try setup.checkRevocations(of: setup.settings.shared)
        let authorities = try withFiles { try given ?? MachineAuthorities(only: .makeAuthority()) }
        let credentials: MachineCredentials = try setup.stage(authorities, as: setup.settings)
        if let fault = try withFiles({ try credentials.fault(ofCertificateBy: authorities) }) { throw .refusal("--ca: " + fault) }
        let needsPassword: Bool = !setup.settings.isInsecure && !hasOwnPassword
        let password: String = needsPassword ? RootPassword.random() : ""
        try offline { () throws(ToolError) in
            try reported { try credentials.noteFounding(rootPassword: password) }
            try setup.replacement.prepare(founding: setup.member)
        }
        var notes: [String] = []
        if needsPassword { notes.append("Root's password is in \(try HandedFiles.writeBeside(password + "\n", as: "root.password"))") }
        notes.append(
            setup.settings.isInsecure
                ? "Anyone who reaches port \(setup.settings.shared.clientPort) can read and change all data"
                : "Clients verify the members with \(try HandedFiles.write(authorities))")
        if let kept = try setup.install() { notes.append("The earlier data and credentials are kept as \(kept)") }
        if given == nil { notes.append(keepingAdvice(MachineCredentials.path(in: setup.directories.root) + "/ca-keys.pem")) }
        let lines: [String] =
            ["Founded a cluster with the member \(name) at \(setup.settings.address)"] + notes + ["Start it with \(setup.startCommand)"]
        Terminal.print(lines.map { $0 + "\n" }.joined())
    }

    private static var hasOwnPassword: Bool {
        ["ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE"].contains { (try? MemberEnvironment())?.variables[$0] != nil }
    }
}
