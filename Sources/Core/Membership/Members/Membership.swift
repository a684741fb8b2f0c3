import EtcdBase

/// The members of the cluster, the ids of removed members, and the cluster's version.
///
/// Decides whether a change is valid. Its owner writes the rows of the buckets `members`, `members_removed` and `cluster`
/// (formats.md §4.2). Owned by the replica's thread.
package struct Membership: Sendable, Equatable {
    package var clusterID: ClusterID
    /// Not sorted. `sorted` is ascending by id.
    package private(set) var members: [MemberID: MemberRecord]
    /// Ids of removed members. They are never used again.
    package private(set) var removed: Set<MemberID>
    /// Nil until the first leader has set it.
    package var version: Version?
    /// The target of the downgrade that is enabled, if there is one.
    package var downgradeTarget: Version?
    /// The format of the database, from the row `storageVersion`; nil below 3.6 (formats.md §10).
    package var storageVersion: Version? { (version ?? Version(0, 0)) < Version(3, 6) ? nil : version }

    package init(clusterID: ClusterID, members: [MemberRecord] = [], removed: Set<MemberID> = []) {
        self.clusterID = clusterID
        self.members = Dictionary(members.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        self.removed = removed
    }

    package var sorted: [MemberRecord] { members.keys.ordered().compactMap { members[$0] } }

    package subscript(id: MemberID) -> MemberRecord? { members[id] }

    package mutating func add(_ member: MemberRecord) {
        precondition(!removed.contains(member.id), "a removed member's id never comes back")
        members[member.id] = member
    }

    package mutating func remove(_ id: MemberID) {
        members[id] = nil
        removed.insert(id)
    }

    /// Drops a description that never belonged to this cluster. Unlike a removal, this does not reserve the ID.
    package mutating func forget(_ id: MemberID) { members[id] = nil }

    package mutating func promote(_ id: MemberID) { members[id]?.isLearner = false }

    package mutating func demote(_ id: MemberID) { members[id]?.isLearner = true }

    package mutating func setSite(of id: MemberID, _ site: String, neverLeads: Bool) {
        members[id]?.site = site
        members[id]?.neverLeads = neverLeads
    }

    package mutating func setReplaced(_ voter: MemberID?, by spare: MemberID) { members[spare]?.replaces = voter }

    /// The second voter, if it was added to a single one and has not started. The first is a quorum without it.
    package var newcomer: MemberID? { members.values.first(where: \.isNewcomer)?.id }

    package mutating func setNewcomer(_ newcomer: MemberID?) { for id in Array(members.keys) { members[id]?.isNewcomer = id == newcomer } }

    package mutating func update(_ id: MemberID, peerURLs: [String], isLearner: Bool) {
        members[id]?.peerURLs = peerURLs
        members[id]?.isLearner = isLearner
    }

    /// Sets what a member announces about itself after its start.
    package mutating func setAttributes(_ id: MemberID, name: String, clientURLs: [String], endsOnV2: Bool) {
        members[id]?.isNewcomer = false
        members[id]?.endsOnV2 = endsOnV2
        members[id]?.name = name
        members[id]?.clientURLs = clientURLs
    }
}
