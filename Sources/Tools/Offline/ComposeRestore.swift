import CommandLine

/// Guards `etcdutl snapshot restore` in a member's container of our Compose files, whose working directory is the member's data directory.
package enum ComposeRestore {
    /// Refuses the default `directory` there, because the restore would succeed and the member would never read the result.
    package static func checkDefault(_ directory: String) throws(ToolError) {
        guard let compose = ComposeEnvironment(), let data = compose.ofMember["ETCD_DATA_DIR"] else { return }
        let target: String = PathText.absolute(directory)
        guard target.hasPrefix(PathText.absolute(data) + "/") else { return }
        let advice: String =
            compose.adminCommand.map { "Run: \($0) restore FILE" }
            ?? "With single.yml or cluster.yml, run: docker compose run --rm etcd-admin restore --keep-members FILE. With machine.yml, see "
            + "docs/start/compose-machines.md, \"Restore a snapshot\""
        throw ToolError("without --data-dir, the data would go to \(target), but the member reads \(data). Nothing was changed. \(advice)")
    }
}
