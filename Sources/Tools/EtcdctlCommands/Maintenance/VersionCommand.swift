import CommandLine
import EtcdClientCore
import EtcdWire
import KeyTools

enum VersionCommand {
    private static let text = "The version is the etcd release whose output format is used: 3.5, or 3.6 or 3.7 if set in ETCDCTL_OUTPUT_VERSION."

    static var command: Command {
        Command("version", "Print the version of this program and of its API", text: text) { _ throws(ExitError) in
            Terminal.print(OutputVersion.current.versionText(of: "etcdctl"))
        }
    }

    /// The last line of `snapshot save` from 3.6 on. Members of 3.5 have no such version.
    static func printStorageVersion(of endpoint: Endpoint, _ client: BlockingClient) {
        guard let version = try? client.status(of: endpoint).message.storageVersion, !version.isEmpty else { return }
        Terminal.print("Server version \(version)\n")
    }
}
