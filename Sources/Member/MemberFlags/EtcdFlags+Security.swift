import CommandLine

/// The flags about TLS.
extension EtcdFlags {
    static let tls: [FlagDefinition] = [
        .init(
            "cert-file", .string, "", "TLS for clients",
            "Certificate of the addresses for clients and metrics, followed by its intermediate certificates (PEM)."),
        .init("key-file", .string, "", "TLS for clients", "Private key of cert-file."),
        .init(
            "trusted-ca-file", .string, "", "TLS for clients", "Authorities that sign clients' certificates; if given, every client needs one."),
        .init(
            "client-cert-auth", .bool, "false", "TLS for clients",
            "Every client needs a certificate, and its common name is the user of the client's gRPC calls."),
        .init("client-cert-allowed-cn", .strings, "", "TLS for clients", "Clients' certificates must have one of these common names; not in etcd."),
        .init("client-cert-allowed-hostname", .strings, "", "TLS for clients", "Clients' certificates must be valid for one of these hosts."),
        .init("client-crl-file", .string, "", "TLS for clients", "Revocation list: clients with such a certificate are refused (PEM or DER)."),
        .init(
            "client-cert-file", .string, "", "TLS for clients",
            "Client certificate for `etcd healthcheck`, the console and --proxy; empty means cert-file."),
        .init("client-key-file", .string, "", "TLS for clients", "Private key of client-cert-file."),
        .init("auto-tls", .bool, "false", "TLS for clients", "Make a certificate at the first start; clients cannot verify it."),
        .init(
            "peer-cert-file", .string, "", "TLS between members",
            "This member's certificate towards other members, followed by its intermediate certificates (PEM)."),
        .init("peer-key-file", .string, "", "TLS between members", "Private key of peer-cert-file."),
        .init(
            "peer-trusted-ca-file", .string, "", "TLS between members",
            "Authorities that sign members' certificates; if given, every member that connects needs one."),
        .init("peer-client-cert-auth", .bool, "false", "TLS between members", "Every member that connects needs a certificate."),
        .init(
            "peer-client-cert-file", .string, "", "TLS between members", "Certificate for connections to other members; empty means peer-cert-file."),
        .init("peer-client-key-file", .string, "", "TLS between members", "Private key of peer-client-cert-file."),
        .init("peer-cert-allowed-cn", .strings, "", "TLS between members", "Members' certificates must have one of these common names."),
        .init("peer-cert-allowed-hostname", .strings, "", "TLS between members", "Members' certificates must be valid for one of these hosts."),
        .init("peer-crl-file", .string, "", "TLS between members", "Revocation list: members with such a certificate are refused (PEM or DER)."),
        .init(
            "peer-skip-client-san-verification", .bool, "false", "TLS between members",
            "Do not compare a connecting member's address with the hosts in its certificate."),
        .init("peer-auto-tls", .bool, "false", "TLS between members", "Make a certificate at the first start; other members cannot verify it."),
        .init("self-signed-cert-validity", .uint, "1", "TLS, both", "Years for which a certificate of auto-tls and peer-auto-tls is valid."),
        .init(
            "key-passphrase-file", .string, "", "TLS, both",
            "File with the passphrases of encrypted private keys, one on each line, also for auth-token; not in etcd."),
        .init("cipher-suites", .strings, "", "TLS, both", "Cipher suites for TLS 1.2 by their names in the RFCs; empty: the secure ones."),
        .init("tls-min-version", .string, "TLS1.2", "TLS, both", "Lowest version to speak: TLS1.2 or TLS1.3."),
        .init("tls-max-version", .string, "", "TLS, both", "Highest version to speak; empty means the highest there is."),
    ]
}

extension EtcdConfiguration {
    /// Empty if there is none.
    package var keyPassphraseFile: String { settings?.text("key-passphrase-file") ?? "" }
}
