import CommandLine
import Offline

/// Guards `etcdutl snapshot restore` in a member's container of our Compose files, whose working directory is the member's data directory.
package enum ComposeRestore {
    /// Refuses the default `directory` there, because the restore would succeed and the member would never read the result.
    package static func checkDefault(_ directory: String) throws(ToolError) {
        guard let compose = ComposeEnvironment(), let data = compose.ofMember["ETCD_DATA_DIR"] else { return }
        let target: String = PathText.absolute(directory)
        guard target.hasPrefix(PathText.absolute(data) + "/") else { return }
        let advice: String = "Run: \(compose.adminCommand ?? "etcd-admin") restore --keep-members FILE"
        throw ToolError("without --data-dir, the data would go to \(target), but the member reads \(data). Nothing was changed. \(advice)")
    }
}
