import EtcdBase
import Membership

package enum StartStep: Sendable, Equatable {
    case ask(StartQuestion)
    case wait(StartWait)
    case refuse(StartRefusal)
    /// Run the program anew, so that it reads the settings again.
    case restart
    case act(StartAction)
}

package enum StartQuestion: Sendable, Equatable {
    /// Which members do the others in `--initial-cluster` list?
    case addition
    /// Does the cluster list a member at this address that has never started?
    case whetherAwaited
    /// Who are the members, according to `--initial-cluster` or discovery?
    case initialCluster
    /// What do the other initial members answer?
    case founders(InitialCluster)
    /// Which member of the running cluster is this one?
    case place(InitialCluster)
    /// Does the cluster of `--join` add this member, or may it found one?
    case announcement
}

/// A step that works on the data directory.
package enum StartAction: Sendable, Equatable {
    case lock
    /// Rename the database that a wipe has left.
    case putAside
    /// Show the log to the former peers, and let `HistoryRule` decide whether `--force-new-cluster` takes effect.
    case checkForce
    case found(InitialCluster)
    case join(JoinPlace)
    /// Put the data aside, and join with the same ID.
    case rejoin
    case resume
    case force
}

/// The initial members, with the identities that follow from them (formats.md §9).
package struct InitialCluster: Sendable, Equatable {
    /// Ascending by ID.
    package let members: [MemberRecord]
    package let me: MemberRecord
    package let id: ClusterID

    package init(_ members: [MemberRecord], me: MemberRecord) {
        self.members = members.ordered { $0.id < $1.id }
        self.me = me
        id = Identity.cluster(founders: members.map(\.id))
    }

    package var others: [MemberRecord] { members.filter { $0.id != me.id } }

    /// The others' addresses, in the order in which they are asked.
    package var otherURLs: [String] { others.flatMap(\.peerURLs).ordered() }
}

/// A new member's place in a running cluster.
package struct JoinPlace: Sendable, Equatable {
    package let me: MemberRecord
    package let clusterID: ClusterID
    /// All members as the running cluster lists them. They are used until the log has arrived.
    package let members: [MemberRecord]

    package init(me: MemberRecord, clusterID: ClusterID, members: [MemberRecord]) {
        (self.me, self.clusterID, self.members) = (me, clusterID, members)
    }
}
