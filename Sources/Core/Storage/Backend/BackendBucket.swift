/// The buckets of etcd's database (formats.md §4.2).
///
/// A raw value never changes, because every checksum in the store's file covers it (`LMDBSum`). A new bucket comes last and gets the next number.
/// Up to now this is also the order of the names, in which a bbolt file lists the buckets (`BoltExport`) and `Maintenance.Hash` processes them
/// (`HashBuckets`).
package enum Bucket: UInt8, CaseIterable, Sendable {
    case alarm = 0
    case auth = 1
    case authRoles = 2
    case authUsers = 3
    case cluster = 4
    case key = 5
    case lease = 6
    case members = 7
    case membersRemoved = 8
    case meta = 9
    /// The keys of the v2 API. Go members keep them in memory and in `.snap` files, and have no such bucket.
    case v2 = 10

    package var name: String {
        switch self {
        case .alarm: "alarm"
        case .auth: "auth"
        case .authRoles: "authRoles"
        case .authUsers: "authUsers"
        case .cluster: "cluster"
        case .key: "key"
        case .lease: "lease"
        case .members: "members"
        case .membersRemoved: "members_removed"
        case .meta: "meta"
        case .v2: "v2"
        }
    }

    package init?(name: [UInt8]) {
        guard let bucket = Bucket.allCases.first(where: { Array($0.name.utf8) == name }) else { return nil }
        self = bucket
    }
}

/// Keys of bucket `meta`.
package enum MetaKey: String, Sendable {
    case consistentIndex = "consistent_index"
    case term
    case confState
    case scheduledCompactRevision = "scheduledCompactRev"
    case finishedCompactRevision = "finishedCompactRev"
    case storageVersion
    /// An `EntryMark`. etcd has no such row, so that snapshots and hashes leave it out.
    case entryMark = "swift_entry_mark"
    /// When this member had which revision. Snapshots and hashes leave it out too.
    case revisionTimes = "swift_revision_times"
    /// The alarms that wait for an operator. Snapshots have it, so that a member that was behind learns of them. Members' hashes leave it out.
    case heldAlarms = "swift_held_alarms"

    package var bytes: [UInt8] { Array(rawValue.utf8) }
}
