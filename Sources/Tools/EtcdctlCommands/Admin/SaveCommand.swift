import CommandLine
import EtcdBase
import EtcdPlatform
import Offline

/// `etcd-admin save`: saves a snapshot in the folder that Compose has mounted, for the user who owns that folder.
enum SaveCommand {
    static var command: Command {
        Command(
            "save <file>", "Save a snapshot of the cluster", text: "The file belongs to the owner of its folder.",
            examples: "docker compose run --rm etcd-admin save backup.db"
        ) { invocation throws(ExitError) in
            let admin = try AdminContext(invocation)
            let file: String = try admin.argument("the file to write")
            try checkOutlastsContainer(file)
            try SnapshotSave.run(admin.command)
            try offline { () throws(ToolError) in try FileOwner.giveToOwnerOfFolder(file) }
        }
    }

    private static func checkOutlastsContainer(_ file: String) throws(ExitError) {
        let isInCurrentFolder: Bool = !file.hasPrefix("/") && !file.split(separator: "/").contains("..")
        guard ComposeEnvironment()?.command != nil, !isInCurrentFolder else { return }
        throw .arguments(
            "\(GoText.quote(file)) would be deleted with the container. Give a relative path inside the current folder, such as backup.db")
    }
}
