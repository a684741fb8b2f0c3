import CommandLine

enum VersionCommand {
    static var command: Command {
        Command("version", "Print the version of this program and of its API") { _ throws(ExitError) in
            Terminal.print("etcdctl version: \(Release.etcd)\nAPI version: \(Release.api)\n")
        }
    }
}
