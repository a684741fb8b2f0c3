import EtcdBase

/// For leases that have been checked: the user who may write all their keys.
///
/// Attaching a key to a lease needs permission for the keys that it has. Without this memory each key would be checked again for each
/// further one, and ten thousand keys on one lease would hold up all members. It only saves work: no decision depends on it, so that it
/// need not be the same on every member.
struct LeaseWriters {
    private struct Writer: Equatable {
        /// Position in the store of users, which is valid for this revision.
        var user: Int
        var authRevision: UInt64
    }

    private var writers: [LeaseID: Writer] = [:]
    private static let countMax = 10_000

    func isKnown(_ user: Int, _ authRevision: UInt64, _ lease: LeaseID) -> Bool {
        writers[lease] == Writer(user: user, authRevision: authRevision)
    }

    /// The user may write all keys of the lease. From now on, only this user's keys may be added without `forget`.
    mutating func remember(_ user: Int, _ authRevision: UInt64, _ lease: LeaseID) {
        if writers.count >= Self.countMax { writers = [:] }
        writers[lease] = Writer(user: user, authRevision: authRevision)
    }

    /// An administrator attaches a key, which others may not be permitted to write.
    mutating func forget(_ lease: LeaseID) { if !writers.isEmpty { writers[lease] = nil } }
}
