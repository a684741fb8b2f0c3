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
            "init <name> <address>", "Found a cluster with TLS and logins on this machine",
            text: """
                Creates the CA, and the member's certificates, settings and data. It writes ca.pem and root.password to the current
                folder. The address is the IP address or host name by which the other machines and the clients reach this one.

                Start the member afterwards, and add more machines with invite and join.
                """, examples: "etcd-admin init m1 10.0.0.1",
            flags: [.bool("insecure", "let clients use the cluster without TLS and without a login; members still use TLS with each other")]
        ) { invocation throws(ExitError) in
            guard invocation.arguments.count == 2 else { throw .arguments("give the member's name and its address, as in: init m1 10.0.0.1") }
            var settings: MachineSettings = try usage { () throws(UsageError) in
                try MachineSettings(name: invocation.arguments[0], address: invocation.arguments[1])
            }
            settings.isInsecure = invocation.bool("insecure")
            try RestoreInterruption.watching { () throws(ExitError) in try found(MachineSetup(settings, AdminContext(calling: invocation))) }
        }
    }

    private static func found(_ setup: MachineSetup) throws(ExitError) {
        let name: String = setup.settings.name
        if let present = setup.present {
            // A member with a mistyped address has never served.
            let isCorrection: Bool = Files.stamp(present.foundingFile) != nil && present.settings.peerURL != setup.settings.peerURL
            guard !setup.directories.hasData || isCorrection else { throw .refusal("this machine already has the member \(present.settings.name)") }
            // Otherwise this command was interrupted.
            guard Files.stamp(present.foundingFile) != nil else {
                throw .refusal(
                    "this machine's member \(present.settings.name) has lost its data. To return to its cluster, run restore-member "
                        + "\(present.settings.name), or restore a backup. To leave that cluster for good, delete \(present.path) first")
            }
        }
        let authorities: MachineAuthorities = try offline { () throws(ToolError) in try reported { try .init(only: .makeAuthority()) } }
        let credentials: MachineCredentials = try setup.stage(authorities, as: setup.settings)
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
                ? "Anyone who reaches port 2379 can read and change all data"
                : "Clients verify the members with \(try HandedFiles.write(authorities))")
        if let kept = try setup.install() { notes.append("The earlier data and credentials are kept as \(kept)") }
        let lines: [String] =
            ["Founded a cluster with the member \(name) at \(setup.settings.address)"] + notes + ["Start it with \(setup.startCommand)"]
        Terminal.print(lines.map { $0 + "\n" }.joined())
    }

    private static var hasOwnPassword: Bool {
        ["ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE"].contains { (try? MemberEnvironment())?.variables[$0] != nil }
    }
}
