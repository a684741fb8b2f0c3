import CommandLine
import EtcdBase
import EtcdSystem
import KeyTools
import Offline
import Restoration
import TextFormats

/// `etcd-admin save`: saves a snapshot in the folder that Compose has mounted, for the user who owns that folder.
enum SaveCommand {
    static var command: Command {
        Command(
            "save <file>", "Save a snapshot of the cluster",
            text: "An existing file is not overwritten. The new file belongs to the owner of its folder.",
            examples: "docker compose run --rm etcd-admin save backup.db", flags: [SnapshotSave.consistencyFlag]
        ) { invocation throws(ExitError) in
            let admin = try AdminContext(invocation, inherited: ["consistency"])
            let file: String = try admin.argument("the file to write")
            try checkOutlastsContainer(file)
            // The existing file may be the only good backup of a cluster that has just lost its data.
            guard (try? Files.kind(file)) != .file else {
                throw ExitError(ExitError.Status.error, "\(GoText.quote(file)) exists, and is not overwritten. Give another name, or remove the file")
            }
            try SnapshotSave.run(admin.command)
            try offline { () throws(ToolError) in try FileOwner.giveToOwnerOfFolder(file) }
            if let summary = try? DataSummary(of: file) { Terminal.error("\(file) has \(summary.content)\n") }
        }
    }

    private static func checkOutlastsContainer(_ file: String) throws(ExitError) {
        let isInCurrentFolder: Bool = !file.hasPrefix("/") && !file.split(separator: "/").contains("..")
        guard ComposeEnvironment()?.command != nil, !isInCurrentFolder else { return }
        throw .arguments(
            "\(GoText.quote(file)) would be deleted with the container. Give a relative path inside the current folder, such as backup.db")
    }
}
