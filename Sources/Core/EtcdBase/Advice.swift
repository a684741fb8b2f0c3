/// Advice that several messages give. A message can be wrong about its cause, so that following it must never cost the last copy of the data.
package enum Advice {
    /// What goes with any advice to give up a member's data.
    package static let keepData =
        "Keep the old data directory until the new member has caught up: if no other member is healthy, it may hold the last copy of the data"

    /// Makes a cluster of one member's data. Unlike a forced start, a restore raises the revision.
    package static let restoreFromMember: String =
        "restore the cluster from this member's data directory: with etcd-admin restore if that manages the member, and otherwise with etcdutl "
        + "snapshot restore (docs/guide/recovery.md, \"A majority is lost\")"

    package static let replacedBySpare =
        "this member was silent for longer than --spare-after, so the cluster has removed it and a spare has taken its place. To use this machine "
        + "again, add it as a learner with an empty data directory and --wal-dir; it can be the next spare"

    /// The last step of a replacement whose commands a message spells out.
    package static let startAsPrinted: String =
        "start it with --initial-cluster-state=existing, the --initial-cluster that was printed, and an empty --data-dir and --wal-dir"

    /// How the reason begins with which a waiting member rejects a call. Tools recognize such a member by it.
    package static let waitsWithoutData: String = "this member has no data"

    package static let replaceMember =
        "If the other members are healthy without this one (etcdctl endpoint health), remove it from the cluster and add it again with an empty "
        + "data directory and --wal-dir; otherwise restore a backup into a new directory. " + keepData
}
