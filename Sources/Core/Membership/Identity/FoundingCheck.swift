import EtcdBase

/// Whether a member with an empty data directory may found its cluster (`--initial-cluster-state new`), by what the addresses
/// of the other founders answer to GET /members.
///
/// A founder that has run before and comes back without its data has forgotten what it voted for and acknowledged. Two of
/// them could outvote the third and begin the same cluster anew, without its data (etcd issue 12227). So every answer counts
/// here, not the first alone. A missing answer proves nothing, so the member waits for it (`FoundersWait`).
///
/// An answer for another cluster is no danger, since members refuse each other's messages when the cluster ids differ. It is
/// normal while a cluster is rebuilt in place under a new token, member by member. Only founders that DNS records list wait for the end
/// of that other cluster, because records may appear one by one. A cluster that `etcd-admin` has restored is not another one: it has a new ID,
/// although nobody has changed the members' settings.
package enum FoundingCheck {
    package struct Answer: Sendable, Equatable {
        package var url: String
        package var clusterID: ClusterID
        package var members: [MemberRecord]

        package init(url: String, clusterID: ClusterID, members: [MemberRecord]) {
            self.url = url
            self.clusterID = clusterID
            self.members = members
        }
    }

    package enum Finding: Sendable, Equatable {
        /// The address answers for the cluster that is being founded, and this member has not run in it yet.
        case sameFounding
        /// The address still answers for another cluster.
        case otherCluster(String)
        /// This member must not start; the text says why and what to do.
        case refusal(String)
    }

    /// `waitsForAddition`: the member's settings stay the same through restores, so they do not show which cluster is meant.
    package static func judge(me: MemberRecord, cluster: ClusterID, dataDirectory: String, waitsForAddition: Bool = false, _ answer: Answer)
        -> Finding
    {
        // A member's id follows from its peer URLs and the token, so that a cluster with this id is the same cluster even if its
        // members have changed since, and its id is no longer what --initial-cluster yields.
        let known = answer.members.first { $0.id == me.id }
        if let known, !known.clientURLs.isEmpty {
            return .refusal(
                "member \(me.id.hex) has already been bootstrapped, says \(answer.url), but \(dataDirectory) is empty: its data was lost "
                    + "or moved. If it was moved, put it back. " + replacing(me, isRemoved: false))
        }
        guard answer.clusterID == cluster else {
            let place: MemberRecord? = answer.members.first { !Set($0.peerURLs).isDisjoint(with: me.peerURLs) }
            let wasRestored: Bool = answer.members.contains { RestoredIdentity.isRestored($0.id, at: $0.peerURLs, in: answer.clusterID) }
            if let place, wasRestored || waitsForAddition {
                return .refusal(
                    "\(dataDirectory) is empty, and cluster \(answer.clusterID.hex) at \(answer.url) has this member's address, so this member "
                        + "founds no other cluster. If that cluster serves, run etcd-admin restore-member \(place.name.isEmpty ? me.name : place.name) "
                        + "here. Otherwise run etcd-admin restore on a machine that has the data, and then etcd-admin join here")
            }
            return .otherCluster(
                "\(answer.url) still belongs to cluster \(answer.clusterID.hex), and this member is configured to bootstrap cluster \(cluster.hex) "
                    + "with it. To join the other cluster instead, stop this member, add it there with etcdctl member add, and start it with an "
                    + "empty --data-dir and --wal-dir, and --initial-cluster-state=existing")
        }
        guard known != nil else {
            return .refusal(
                "member \(me.id.hex) (\"\(me.name)\") was removed from cluster \(cluster.hex), says \(answer.url). "
                    + replacing(me, isRemoved: true))
        }
        return .sameFounding
    }

    static func replacing(_ me: MemberRecord, isRemoved: Bool) -> String {
        (isRemoved ? "To come back as a new member: " : "If it is lost, replace the member: etcdctl member remove \(me.id.hex), then ")
            + "etcdctl member add \(me.name.isEmpty ? "NAME" : me.name) --peer-urls=\(me.peerURLs.joined(separator: ",")), "
            + "then start it with --initial-cluster-state=existing, the --initial-cluster that was printed, and an empty --data-dir and --wal-dir. "
            + "Do so only if the member does not run elsewhere, and keep whatever is left of its data"
            + (isRemoved ? "" : ". If most members have lost their data, see \"A majority is lost\" in the recovery guide")
    }
}
