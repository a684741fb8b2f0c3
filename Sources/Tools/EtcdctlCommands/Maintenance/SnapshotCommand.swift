import CommandLine
import EtcdClientCore
import EtcdctlCore
import EtcdutlCommands

enum SnapshotCommand {
    static var command: Command {
        Command(
            "snapshot <subcommand>", "Backups", children: [OfflineCommands.snapshotRestore, SnapshotSave.command, OfflineCommands.snapshotStatus])
    }
}
