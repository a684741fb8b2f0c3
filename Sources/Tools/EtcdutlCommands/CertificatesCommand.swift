import CommandLine
import EtcdNetwork
import EtcdSystem
import Offline

/// `etcdutl certificates`: an authority, and what it signs for the members and clients of a cluster. etcd's tool has no such command.
enum CertificatesCommand {
    static let command = Command(
        "certificates", arguments: "<member> ...", "Make certificates for a cluster's members and clients",
        text: """
            Writes ca.pem, and NAME.pem and NAME-key.pem for each member and client. An existing
            certificate is replaced only if it expires within \(CertificateAuthority.renewalDays) days, lacks a host or does not match its
            key. Members reload certificates without a restart.

            The CA key is needed only to issue more certificates. Keep it where the members cannot read it.
            If \(KeyPassphrase.variable) specifies a file, its first line is the passphrase that encrypts new keys.
            """,
        examples: """
            etcdutl certificates --dir certificates --hosts etcd.example.com --clients root m1 m2 m3
            etcd --client-cert-auth --trusted-ca-file certificates/ca.pem --cert-file certificates/m1.pem --key-file certificates/m1-key.pem …
            etcdctl --cacert certificates/ca.pem --cert certificates/root.pem --key certificates/root-key.pem get foo
            """,
        flags: [
            CommandFlag("dir", nil, .string, "certificates", "directory for the files"),
            CommandFlag("ca-key", nil, .string, "", "CA key file (default \"ca-key.pem\" in --dir)"),
            CommandFlag(
                "hosts", nil, .strings, "localhost,127.0.0.1", "names and addresses by which clients reach the members, besides their own names"),
            CommandFlag("clients", nil, .strings, "root", "client names; with authentication enabled, each is also the user name"),
            CommandFlag("days", nil, .uint, "365", "how long new certificates are valid"),
        ]
    ) { input in
        ToolError.reporting { () throws(ToolError) in try reported { try make(input) } }
    }

    private static func make(_ input: CommandInput) throws {
        let flags = input.flags
        let (directory, clients, days) = (flags.text("dir"), flags.list("clients"), flags.uint("days"))
        guard (1...36_500).contains(days) else { throw TLSError("--days has to be from 1 to 36500; it is \(days)") }
        for name in input.arguments + clients {
            guard !name.isEmpty, !name.contains("/"), !name.hasPrefix("."), name != "ca" else {
                throw TLSError("\"\(name)\" cannot be the name of a certificate, because it is also used as the file name")
            }
        }
        if let twice = input.arguments.first(where: clients.contains) {
            throw TLSError("\"\(twice)\" is given as a member and as a client; both would use the file \(twice).pem")
        }
        func identity(_ name: String) -> TLSSettings.Identity {
            TLSSettings.Identity(certificateFile: "\(directory)/\(name).pem", keyFile: "\(directory)/\(name)-key.pem")
        }
        var own = identity("ca")
        if !flags.text("ca-key").isEmpty { own.keyFile = flags.text("ca-key") }
        let (authority, isNew) = try CertificateAuthority.use(followed(own))
        StandardStreams.outputLine("\(own.certificateFile): \(isNew ? "made; its key is \(own.keyFile)" : "kept")")
        let members = input.arguments.map { ($0, [$0] + flags.list("hosts").filter { !$0.isEmpty }) }
        for (name, hosts) in members + clients.map({ ($0, []) }) {
            let reason = try authority.issue(followed(identity(name)), name: name, hosts: hosts, days: days)
            StandardStreams.outputLine("\(directory)/\(name).pem: \(reason.map { "made, as \($0.rawValue)" } ?? "kept")")
        }
    }

    /// The files that the names lead to, so that no link, FIFO or device is replaced.
    private static func followed(_ identity: TLSSettings.Identity) throws(OutputFailure) -> TLSSettings.Identity {
        TLSSettings.Identity(
            certificateFile: try OutputPlace.ordinaryFile(identity.certificateFile), keyFile: try OutputPlace.ordinaryFile(identity.keyFile))
    }
}
