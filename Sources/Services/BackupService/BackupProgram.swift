import CEtcdSystem
import CommandLine
import EtcdSystem
import Service

/// The program `etcd-backup`: makes and verifies backups of a cluster.
package enum BackupProgram {
    /// `arguments` without the program's name. Signals must have been blocked.
    package static func run(_ arguments: [String]) -> Never {
        OpenSSL.start()
        exit(make().run(arguments))
    }

    /// `etcd-backup fetch`, for another program. Returns the exit status. It unblocks the signals.
    package static func fetch(_ arguments: [String]) -> Int32 { make().run(["fetch"] + arguments) }

    static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcd-backup", "Makes backups of an etcd cluster on a schedule, and verifies each by restoring it.",
                text: """
                    A snapshot becomes a backup only after a trial restore. The restored data must include everything that was acknowledged
                    before, and must match the data of another member. If no other endpoint answers, it is compared with the same member.
                    Upstream etcd pauses while it reads its data for this comparison.

                    `etcdutl snapshot restore` makes a cluster from a backup. Pass it a new --initial-cluster-token, so that the cluster
                    gets a new ID. Backups of other clusters, including backups from before such a restore, are kept until you delete them.
                    If the cluster keeps its ID and has lost data, its last state before the loss is kept for --keep-ended-days.

                    With --continuous, all changes between snapshots are also recorded, and `fetch` can retrieve the state at any second or
                    revision.

                    Each flag can be set as an environment variable: for example, --keep-daily is ETCD_BACKUP_KEEP_DAILY.
                    """,
                examples: """
                    etcd-backup --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 --to /backup
                    etcd-backup --endpoints 10.0.0.1:2379 --to s3://bucket/prefix --continuous --compress --encrypt-to recipients.txt
                    etcd-backup list --to /backup
                    etcd-backup fetch --to /backup --at 2026-12-21T10:00Z restore.db
                    """, flags: BackupSettings.flags, subcommands: [BackupListing.command, StoredBackups.fetch, version]
            ) { input in serve(input) }.countingItsArguments, style: .plain)
    }

    private static let version = ServiceProgram.versionCommand(of: "etcd-backup")

    private static func serve(_ input: CommandInput) -> Int32 {
        let settings: BackupSettings
        do throws(UsageError) {
            if let word = input.arguments.first { throw UsageError("unknown command \"\(word)\"; see etcd-backup --help", status: 2) }
            settings = try BackupSettings(input.flags, environment: ProcessEnvironment.all)
        } catch { return ServiceProgram.refuse(error) }
        let logger = Logger(level: settings.logLevel)
        return ServiceProgram.run("the backup service", logger: logger) { () throws(StartError) in try BackupServer(settings, logger: logger).run() }
    }
}
