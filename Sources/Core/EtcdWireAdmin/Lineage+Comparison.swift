import EtcdWireCore

package typealias Lineage = Etcdserverpb.Lineage

/// Whether a takeover decides between two histories of a cluster (ARCHITECTURE §6). Members, proxies and backups all use it.
extension Lineage {
    package enum Relation: Sendable {
        /// Nothing tells them apart.
        case same
        /// The other one has a takeover that this one lacks. The other always prevails.
        case superseded
        case supersedes
        /// They differ, and no takeover decides between them.
        case unordered
    }

    package func relation(to other: Lineage) -> Relation {
        if isSuperseded(by: other) { return .superseded }
        if other.isSuperseded(by: self) { return .supersedes }
        return hasOtherOrigin(than: other) || takeoverRevision != other.takeoverRevision ? .unordered : .same
    }

    private func isSuperseded(by other: Lineage) -> Bool {
        guard takeoverRevision < other.takeoverRevision else { return false }
        return hasOtherOrigin(than: other) ? other.ancestors.contains(origin) : !hasBegun(since: other)
    }

    private func hasOtherOrigin(than other: Lineage) -> Bool { origin != other.origin && origin != 0 && other.origin != 0 }

    /// One snapshot may be restored twice, with a takeover in between.
    private func hasBegun(since other: Lineage) -> Bool { beganAt > other.beganAt && beganAt >= other.takenOverAt }
}

extension Etcdserverpb.StatusResponse {
    /// Upstream etcd tells no lineage, but its terms leap at a takeover.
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

    /// For an endpoint that does not answer at present. After a takeover, one that has never told its history may be of the old site.
    package func mayBeOutdated(_ endpoint: String) -> Bool {
        told[endpoint] == nil ? told.values.contains { $0.lineage?.takeoverRevision ?? 0 != 0 } : isOutdated(endpoint)
    }

    /// Only a takeover outdates a cluster that serves. After a restore or a forced start, the members decide which of them do.
    package func isOutdated(_ endpoint: String) -> Bool {
        guard let own = told[endpoint] else { return false }
        return told.values.contains { own.relation(to: $0) == .superseded }
    }
}
