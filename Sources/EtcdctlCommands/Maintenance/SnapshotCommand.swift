import Client
import CommandLine
import EtcdutlCommands

enum SnapshotCommand {
    static var command: Command {
        Command(
            "snapshot <subcommand>", "Backups", children: [OfflineCommands.snapshotRestore, SnapshotSave.command, OfflineCommands.snapshotStatus])
    }
}
