import CommandLine
import EtcdSystem

/// The settings of Configs/etcd-backup.service, with which the tools on the same machine find its backups.
package struct BackupUnit {
    /// A folder or a bucket, as `--to` names it.
    package let place: String
    /// The variables of this process, overridden by those of the unit.
    let environment: [(name: String, value: String)]

    private static let settingsFile: String = "/etc/default/etcd-backup"
    private static let defaultFolder: String = "/var/lib/etcd-backup"

    /// Nil if this process has a place of its own in its environment, or if the unit has no place and has never run.
    package init?() throws(UsageError) {
        let name = BackupSettings.variable("to")
        var variables = Variables(ProcessEnvironment.all)
        guard variables[name] == nil else { return nil }
        if Files.stamp(Self.settingsFile) != nil { try variables.take(file: Self.settingsFile) }
        guard variables[name] != nil || Files.stamp(Self.defaultFolder) != nil else { return nil }
        place = variables[name] ?? Self.defaultFolder
        variables[name] = place
        environment = variables.names.compactMap { name in variables[name].map { (name, $0) } }
    }
}
