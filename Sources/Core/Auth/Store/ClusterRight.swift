import EtcdWire

/// Work on the cluster that a role other than `root` may be allowed to do.
///
/// A role has a right if it has a permission to read exactly the right's key, such as `__etcd/right/snapshot`. A range that includes the key does not
/// count, so that no role for all keys gains a right. To Go members this is a permission like any other, and they store the same rows. Rights are
/// checked by the member that gets a request, and never when an entry is applied.
package enum ClusterRight: String, CaseIterable, Sendable {
    /// Snapshots, and what a backup needs to verify and continue them.
    case snapshot
    /// Compaction and defragmentation.
    case maintain
    /// Hashes, and who has watches open.
    case monitor

    private static let keyPrefix = "__etcd/right/"

    package var key: String { Self.keyPrefix + rawValue }

    /// Nil if the permission grants none.
    package init?(_ permission: Authpb.Permission) {
        guard permission.rangeEnd.isEmpty, permission.permType == .read || permission.permType == .readwrite,
            let right = Self.allCases.first(where: { permission.key.elementsEqual($0.key.utf8) })
        else { return nil }
        self = right
    }

    /// What is wrong with a permission that is meant as a right, and would grant none.
    package static func mistake(in permission: Authpb.Permission) -> String? {
        guard permission.key.starts(with: keyPrefix.utf8), ClusterRight(permission) == nil else { return nil }
        let keys = allCases.map(\.key).joined(separator: ", ")
        return "etcdserver: this permission for \"\(String(decoding: permission.key.prefix(100), as: UTF8.self))\" would grant no right: "
            + "grant read for exactly one of the keys \(keys), without a prefix or range"
    }
}
