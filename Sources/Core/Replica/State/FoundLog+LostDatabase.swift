import Cluster
import EtcdBase
import Raft
import Storage
import StoreV2

/// A member whose database is lost, and whose log does not begin with the cluster. It starts without state, as one that joins, and gets the
/// leader's snapshot. What it has promised by its votes and acknowledgements still binds it.
extension FoundLog {
    package func withoutDatabase() -> FoundLog {
        let retained = RetainedLog(base: base, entries: entries)
        // A member that has an entry of a term is in that term. A vote in it would be on disk.
        let isLater = retained.last.term > state.term
        var log = FoundLog(
            state: HardState(term: isLater ? retained.last.term : state.term, vote: isLater ? .zero : state.vote), memberID: memberID,
            clusterID: clusterID, remotes: members)
        log.retained = retained
        return log
    }

    /// The members at the log's end, ascending by id: those in the `.snap` file's text, with the changes that follow. Some of these may not be
    /// committed, which does not matter to those who only need addresses.
    package var members: [ClusterMember] { membership.sorted }

    /// The same, with the removed ones.
    package var membership: Membership {
        var membership = Membership(clusterID: clusterID)
        if let snapshot, let tree = try? V2Store(snapshot: snapshot.data.span) {
            membership = Membership(clusterID: clusterID, v2Files: tree.files(below: "/0"))
        }
        for entry in entries where entry.kind != .normal {
            guard let change = try? ConfigurationChange(decoding: entry.data, kind: entry.kind) else { continue }
            while let part = change.takeover.flatMap(membership.nextChange) { membership.apply(part) }
            guard change.changes.count == 1, let logged = LoggedChange(change.changes[0], context: change.context),
                membership.refusal(of: logged, maxLearners: .max) == nil
            else { continue }
            membership.apply(logged)
        }
        return membership
    }
}
