package typealias Lineage = Etcdserverpb.Lineage

/// The one comparison of two histories of a cluster (ARCHITECTURE §6). Members, proxies and backups all use it.
extension Lineage {
    package enum Relation: Sendable {
        /// Nothing tells them apart.
        case same
        /// The other one has a takeover that this one lacks. The other always prevails.
        case superseded
        case supersedes
        /// The other one was restored or forced later. Which prevails depends on their members.
        case beganEarlier
        case beganLater
        /// They began with different data in the same second.
        case unordered
    }

    package func relation(to other: Lineage) -> Relation {
        if origin != other.origin, origin != 0, other.origin != 0 {
            return beganAt == other.beganAt ? .unordered : beganAt < other.beganAt ? .beganEarlier : .beganLater
        }
        if takeoverRevision < other.takeoverRevision { return hasBegun(since: other) ? .beganLater : .superseded }
        if takeoverRevision > other.takeoverRevision { return other.hasBegun(since: self) ? .beganEarlier : .supersedes }
        return .same
    }

    /// One snapshot may be restored twice, with a takeover in between.
    private func hasBegun(since other: Lineage) -> Bool { beganAt > other.beganAt && beganAt >= other.takenOverAt }
}

extension Etcdserverpb.StatusResponse {
    /// Upstream etcd and earlier releases tell no lineage, but their terms leap at a takeover.
    package func relation(to other: Self) -> Lineage.Relation {
        guard header?.clusterID == other.header?.clusterID else { return .unordered }
        if let lineage, let theirs = other.lineage { return lineage.relation(to: theirs) }
        guard raftTerm != 0, other.raftTerm != 0 else { return .same }
        if Sitepb.Takeover.leap(from: raftTerm) <= other.raftTerm { return .superseded }
        return Sitepb.Takeover.leap(from: other.raftTerm) <= raftTerm ? .supersedes : .same
    }

    /// Whether this member, which is at `revision`, lacks a takeover that a backup of `stored` at `seconds` has. Only a member with a site tells its term.
    package func isSuperseded(at revision: Int64, byBackupOf stored: Int64, seconds: Int64) -> Bool {
        let backup: Lineage = .with { ($0.takeoverRevision, $0.takenOverAt) = (Sitepb.Takeover.lastLeap(upTo: stored), seconds) }
        return raftTerm != 0 && revision < backup.takeoverRevision && lineage?.relation(to: backup) == .superseded
    }
}

/// The history that each endpoint has told last. It is kept while the endpoint is silent, so that a client does not fall back to an older one meanwhile.
package struct KnownHistories: Sendable {
    private var told: [String: Etcdserverpb.StatusResponse] = [:]

    package init() {}

    /// Set nil for a member that is fenced.
    package subscript(endpoint: String) -> Etcdserverpb.StatusResponse? {
        get { told[endpoint] }
        set { told[endpoint] = newValue }
    }

    /// For an endpoint that does not answer at present. Once there are several histories, one that has never told its own may have any of them.
    package func mayBeOutdated(_ endpoint: String) -> Bool {
        told[endpoint] == nil ? told.values.contains { $0.lineage.map { $0.takeoverRevision != 0 || $0.beganAt != 0 } == true } : isOutdated(endpoint)
    }

    /// A restored or forced history counts once it has two members, and no fewer than the earlier one. Before that it may be one member's mistake.
    package func isOutdated(_ endpoint: String) -> Bool {
        guard let own = told[endpoint] else { return false }
        let relations: [Lineage.Relation] = told.values.map(own.relation)
        return relations.contains(.superseded) || relations.count { $0 == .beganEarlier } >= max(2, relations.count { $0 == .same })
    }
}
