import CommandLine
import EtcdBase
import EtcdPlatform
import Glibc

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
                    A variable can take the place of each global flag: ETCDCTL_ENDPOINTS that of --endpoints, and so on. If both are set, they must agree.
                    ETCDCTL_OUTPUT_VERSION=3.6 or 3.7 selects the output of that release of etcd. Without it, the output is that of 3.5.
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
        .bool("debug", "show all settings and what happens to connections"),
        .string("write-out", "w", default: "simple", "format of the output: simple, table, fields, json or protobuf"),
        .bool("hex", "show keys and values as hexadecimal bytes; with -w json, ids as hexadecimal texts"),
        .duration("dial-timeout", default: "2s", "longest wait for a connection"),
        .duration("command-timeout", default: "5s", "longest wait for an answer"),
        .duration("keepalive-time", default: "2s", "silence after which a connection is tested"),
        .duration("keepalive-timeout", default: "6s", "time that a test may take before the connection is given up"),
        .bool("insecure-transport", default: true, "do not use TLS for endpoints without a scheme"),
        .bool("insecure-discovery", default: true, "use members found through DNS also without TLS"),
        .bool(
            "insecure-skip-tls-verify",
            "trust any certificate of a server; for tests only, since the connection can then be read on its way"),
        .string("cert", "file with this client's certificate"),
        .string("key", "file with the private key of --cert"),
        .string("cacert", "file with the authorities that may sign servers' certificates"),
        .string("user", "sign in as name or name:password; a missing password is asked for"),
        .string(
            "password", "password for --user, which then is the name alone"),
        .string("discovery-srv", "d", "domain whose DNS records (_etcd-client._tcp, _etcd-client-ssl._tcp) list the members"),
        .string("discovery-srv-name", "name that those records have behind _etcd-client or _etcd-client-ssl"),
        .int("max-request-bytes", hidden: true, "largest request in bytes; has no effect here"),
        .int("max-recv-bytes", hidden: true, "largest answer in bytes; has no effect here"),
        .string("auth-jwt-token", hidden: true, "token to sign in with, in place of --user"),
    ]
}
