import CommandLine
import EtcdBase
import Offline

/// The commands of `etcdutl` that `etcdctl` has too in release 3.5, where most scripts call them.
package enum OfflineCommands {
    package static let snapshotStatus = forEtcdctl(StatusCommand.command)
    package static let snapshotRestore = forEtcdctl(RestoreCommand.command(mapSize: "0"))

    /// `etcdctl defrag --data-dir`.
    package static func defragment(_ directory: String) throws(ToolError) {
        StandardStreams.error("Use `etcdutl defrag` instead: it is the new name of `etcdctl defrag --data-dir`.\n\n")
        try DefragmentCommand.run(StoppedMember(directory, timeout: .seconds(10)))
    }

    private static let endpointsWarning: String =
        "Warning: snapshot restore ignores --endpoints, and does not change the running cluster. It only creates a data directory on this machine"

    private static func forEtcdctl(_ original: Command) -> Command {
        var command = original
        command.text += "\nIts new name is `etcdutl snapshot \(original.name)`."
        command.examples = original.examples.split(separator: "etcdutl", omittingEmptySubsequences: false).joined(separator: "etcdctl")
        command.action = { input in
            StandardStreams.error("Deprecated: Use `etcdutl snapshot \(original.name)` instead.\n\n")
            if original.name == "restore", input.flags.isSet("endpoints") { StandardStreams.errorLine(endpointsWarning) }
            return original.action?(input) ?? 1
        }
        return command
    }
}
