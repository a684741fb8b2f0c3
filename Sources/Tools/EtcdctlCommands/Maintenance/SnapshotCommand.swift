import CommandLine
import EtcdClientCore
import EtcdutlCommands
import KeyTools

enum SnapshotCommand {
    static var command: Command {
        Command(
            "snapshot <subcommand>", "Backups", children: [OfflineCommands.snapshotRestore, SnapshotSave.command, OfflineCommands.snapshotStatus])
    }
}
