/// Why a member keeps `member/snap/db`. The raw value is the content of the file `DataPaths.keepBboltFile`.
package enum BboltPurpose: String, Sendable {
    /// Upstream etcd must be able to start on the directory, so the member also holds the cluster version, and reports what endangers a rollback.
    case rollback = ""
    /// The same, until `--max-cluster-version` is removed.
    case heldVersion = "until the version is released\n"
    /// The default of the compat image. Start scripts that were written for etcd look for the file to tell whether a member has data.
    case fileOnly = "file-only\n"
}
