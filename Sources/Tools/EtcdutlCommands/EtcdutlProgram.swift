import CommandLine
import Glibc

/// `etcdutl`: works on data directories and snapshot files, never on a running member. It never changes a snapshot file.
///
/// Exit status as etcd's tool: 0, 1 an error, 2 a bad flag value, 4 an unsupported output format, 128 wrong arguments.
package enum EtcdutlProgram {
    /// `arguments` without the program's name.
    package static func run(_ arguments: [String]) -> Never {
        OutputVersion.check()
        Glibc.exit(make().run(ArgumentAdvice.withPathMarked(arguments, for: root)))
    }

    static func make() -> CommandTool { CommandTool(root, style: .plain) }

    private static var root: Command {
        Command(
            "etcdutl", "Works on snapshot files, and on the data directories of stopped members.",
            flags: [
                CommandFlag("write-out", "w", .string, "simple", "format of the output: simple, table, fields or json"), StoppedMember.timeout,
            ], flagsAreGlobal: true,
            subcommands: [
                snapshot, BackupCommand.command, CertificatesCommand.command, CheckV2Command.command, DefragmentCommand.command,
                DiffCommand.command.yieldingAbbreviations, HashKVCommand.command, InspectCommand.command, LogCommand.command, MigrateCommand.command,
                version,
            ]
        )
        .treatingSurplus(as: .ignored, in: ["check v2store", "version"])
        .treatingSurplus(as: .ignoredUnlessTarget, in: ["backup", "defrag"])
    }

    private static let snapshot = Command(
        "snapshot", "Inspect a snapshot, or make a new cluster from it",
        subcommands: [RestoreCommand.command, SalvageCommand.command, StatusCommand.command])

    private static let version = Command("version", "Print the version of this program and of its API") { _ in
        StandardStreams.output(OutputVersion.current.versionText(of: "etcdutl"))
        return 0
    }
}
