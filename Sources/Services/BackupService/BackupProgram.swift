import CEtcdSystem
import CommandLine
import EtcdBase
import EtcdPlatform
import Service

/// The program `etcd-backup`: makes and verifies backups of a cluster.
package enum BackupProgram {
    /// `arguments` without the program's name. Signals must have been blocked.
    package static func run(_ arguments: [String]) -> Never {
        OpenSSL.start()
        exit(make().run(arguments))
    }

    static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcd-backup", "Makes backups of an etcd cluster in time, and verifies each by restoring it.",
                text: """
                    A snapshot becomes a backup only after a trial restore that has all that was acknowledged before, and the data of another member.
                    If no other endpoint answers, the same member is asked. Upstream etcd stands still while it reads its data for that.

                    `etcdutl snapshot restore` makes a cluster from it. Give that a new --initial-cluster-token: then it has a new id.
                    Backups of other clusters, and so those from before such a
                    restore, stay until you delete them. If the cluster keeps its id and has lost data, its last state from before
                    that stays for --keep-ended-days.

                    With --continuous all changes between the snapshots are recorded too, and `fetch` gives the state of any second or revision.

                    Each flag can be given as a variable: --keep-daily is ETCD_BACKUP_KEEP_DAILY.
                    """,
                examples: """
                    etcd-backup --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 --to /backup
                    etcd-backup --endpoints 10.0.0.1:2379 --to s3://bucket/prefix --continuous --compress --encrypt-to recipients.txt
                    etcd-backup list --to /backup
                    etcd-backup fetch --to /backup --at 2026-12-21T10:00 restore.db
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
