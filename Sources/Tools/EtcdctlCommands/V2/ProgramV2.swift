import CommandLine
import KeyTools

/// `etcdctl` with `ETCDCTL_API=2`: the commands for the v2 API, with the words, outputs and exit statuses that they had (ctl-v2.tsv).
enum ProgramV2 {
    static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcdctl", "Read, write and administer an etcd cluster through the v2 API",
                text: """
                    These commands are used because ETCDCTL_API=2 is set. They work only on the keys of the v2 API, which the v3 commands do
                    not see. Put global flags before the command.
                    """,
                examples: """
                    ETCDCTL_API=2 etcdctl set /color red
                    ETCDCTL_API=2 etcdctl --endpoints=http://10.0.0.1:2379 ls --recursive /
                    """, persistentFlags: globalFlags,
                children: KeyCommandsV2.all + WatchCommandsV2.all + [
                    BackupCommandV2.command, ClusterCommandsV2.health, ClusterCommandsV2.member, UserCommandsV2.user, UserCommandsV2.auth,
                    RoleCommandsV2.role,
                ]
            )
            .treatingSurplus(as: .ignored, in: ["cluster-health", "get", "ls", "watch"])
            .treatingSurplus(as: .ignoredUnlessTarget, in: ["backup"]),
            style: .sections(version: Release.etcd, apiVersion: "2"), separatesFlags: true)
    }

    static let globalFlags: [CommandFlag] = [
        .bool("debug", "print each request as a curl command"),
        .bool("no-sync", "use the given endpoints, not the endpoints that the cluster advertises"),
        .string("output", "o", default: "simple", "format of the output: simple, extended or json"),
        .string("discovery-srv", "D", "domain whose DNS records (_etcd-client-ssl._tcp) list the members"),
        .bool("insecure-discovery", "use members found through DNS even without TLS"),
        .string("peers", "C", "older name of --endpoints"),
        .string("endpoint", "older name of --endpoints"),
        .string("endpoints", default: "http://127.0.0.1:2379,http://127.0.0.1:4001", "members to ask, separated by commas"),
        .string("cert-file", "file with this client's certificate"),
        .string("key-file", "file with the private key of --cert-file"),
        .string("ca-file", "CA file for verifying server certificates"),
        .string("username", "u", "log in as name or name:password; prompts for a missing password"),
        .duration("timeout", default: "2s", "timeout for each member"),
        .duration("total-timeout", default: "5s", "timeout for a response, except for watches"),
        .bool("version", "v", "print the version"),
    ]
}
