import Storage

/// What a bbolt file holds for its users, as `snapshot status` prints it (formats.md §5.3).
package struct SnapshotSummary {
    package let status: BoltStatus
    /// The keys that a client would find.
    package let keyCount: Int
    /// The row `storageVersion`; empty below 3.6.
    package let version: String
}
