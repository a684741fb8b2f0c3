import CommandLine
import EtcdBase
import EtcdSystem
import Glibc
import KeyTools

/// The tool's commands, and the flags that they have in common.
package enum EtcdctlProgram {
    /// Selects the commands for the v2 API.
    static let versionVariable = "ETCDCTL_API"

    /// `arguments` without the program's name.
    package static func run(_ arguments: [String]) -> Never {
        OutputVersion.check()
        OpenSSL.start()
        switch ProcessEnvironment.all.last(where: { $0.name == versionVariable })?.value ?? "" {
        case "", "3": exit(make().run(arguments))
        case "2": exit(ProgramV2.make().run(arguments))
        case let other:
            StandardStreams.errorLine("unsupported API version: \(other)")
            exit(1)
        }
    }

    static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcdctl", "Read, write and administer an etcd cluster",
                text: """
                    Each global flag can be set as an environment variable: for example, --endpoints is ETCDCTL_ENDPOINTS. If both are set,
                    they must agree.
                    ETCDCTL_OUTPUT_VERSION=3.6 or 3.7 selects the output of that etcd release. By default, the output matches 3.5.
                    """,
                examples: """
                    etcdctl --endpoints=10.0.0.1:2379,10.0.0.2:2379 get color
                    etcdctl endpoint status --cluster -w table
                    """, persistentFlags: globalFlags,
                children: [
                    AlarmCommand.command, AuthCommand.command, CheckCommand.command, ClusterCommand.command, CompactionCommand.command,
                    DefragCommand.command, DelCommand.command, DowngradeCommand.command, ElectCommand.command, EndpointCommand.command,
                    GetCommand.command, LeaseCommand.command, LockCommand.command, MakeMirrorCommand.command, MemberCommand.command,
                    MoveLeaderCommand.command, OptionsCommand.command, PutCommand.command, RoleCommand.command, SnapshotCommand.command,
                    TxnCommand.command, UserCommand.command, VersionCommand.command, WatchCommand.command,
                ] + additions.map(\.yieldingAbbreviations)
            )
            .treatingSurplus(
                as: .ignored,
                in: [
                    "downgrade cancel", "endpoint hashkv", "endpoint health", "endpoint status", "get", "lease list", "member list", "options",
                    "version",
                ]
            )
            .treatingSurplus(as: .ignoredUnlessTarget, in: ["check datascale", "check perf", "defrag"]),
            style: OutputVersion.current.helpStyle)
    }

    private static var additions: [Command] {
        [
            DoctorCommand.command, DuCommand.command, ExportCommand.command, FindCommand.command, ImportCommand.command, QuotaCommand.command,
            SiteCommand.command, TimelineCommand.command, TopCommand.command, UICommand.command, UndoCommand.command,
        ]
    }

    static let globalFlags: [CommandFlag] = [
        .strings("endpoints", default: "127.0.0.1:2379", "members to ask, separated by commas"),
        .bool("debug", "show all settings and connection events"),
        .string("write-out", "w", default: "simple", "format of the output: simple, table, fields, json or protobuf"),
        .bool("hex", "show keys and values as hexadecimal bytes; with -w json, IDs as hexadecimal strings"),
        .duration("dial-timeout", default: "2s", "timeout for establishing a connection"),
        .duration("command-timeout", default: "5s", "timeout for a response"),
        .duration("keepalive-time", default: "2s", "idle time before a keepalive probe is sent"),
        .duration("keepalive-timeout", default: "6s", "time to wait for a keepalive response before closing the connection"),
        .bool("insecure-transport", default: true, "do not use TLS for endpoints without a scheme"),
        .bool("insecure-discovery", default: true, "use members found through DNS even without TLS"),
        .bool(
            "insecure-skip-tls-verify",
            "do not verify server certificates; for tests only, because the connection can be intercepted"),
        .string("cert", "file with this client's certificate"),
        .string("key", "file with the private key of --cert"),
        .string("cacert", "CA file for verifying server certificates"),
        .string("user", "log in as name or name:password; prompts for a missing password"),
        .string(
            "password", "password for --user, which must then be only a name"),
        .string("discovery-srv", "d", "domain whose DNS records (_etcd-client._tcp, _etcd-client-ssl._tcp) list the members"),
        .string("discovery-srv-name", "suffix after _etcd-client or _etcd-client-ssl in the DNS record names"),
        .int("max-request-bytes", hidden: true, "maximum request size in bytes; has no effect here"),
        .int("max-recv-bytes", hidden: true, "maximum response size in bytes; has no effect here"),
        .string("auth-jwt-token", hidden: true, "authentication token to use in place of --user"),
    ]
}
