import EtcdBase
import EtcdWire
import Membership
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
    package var members: [MemberRecord] { membership.sorted }

    /// The same, with the removed ones.
    package var membership: Membership {
        var membership = Membership(clusterID: clusterID)
        if let snapshot, let tree = try? V2Store(snapshot: snapshot.data.span) {
            membership = Membership(clusterID: clusterID, v2Files: tree.files(below: "/0"))
        }
        let changes: [ConfigurationChange] = entries.compactMap { entry in
            entry.kind == .normal ? nil : try? ConfigurationChange(decoding: entry.data, kind: entry.kind)
        }
        let rejected: Set<MemberID> = rejectedLearners(in: changes.compactMap(Self.logged))
        for change in changes {
            while let part = change.takeover.flatMap(membership.nextChange) { membership.apply(part) }
            guard let logged = Self.logged(change), !rejected.contains(logged.member) else { continue }
            if membership.refusal(of: logged, maxLearners: .max) == nil { membership.apply(logged) }
        }
        return membership
    }

    private static func logged(_ change: ConfigurationChange) -> LoggedChange? {
        change.changes.count == 1 ? LoggedChange(change.changes[0], context: change.context) : nil
    }

    /// Returns the learners whose addition had no effect because of `--max-learners`, as far as the log shows it.
    ///
    /// The log does not record that limit. But a learner that is never mentioned again was rejected if a real member later got its peer URL.
    /// A member is known to be real if it owns this log, or if a later change names it.
    private func rejectedLearners(in changes: [LoggedChange]) -> Set<MemberID> {
        var real: Set<MemberID> = [memberID]
        var laterURLs: Set<String> = []
        var rejected: Set<MemberID> = []
        for change in changes.reversed() {
            switch change {
            case .addLearner(let id, let description) where !real.contains(id):
                if !laterURLs.isDisjoint(with: description.peerURLs) { rejected.insert(id) }
            case .addLearner(let id, let description), .addVoter(let id, let description):
                if description.isPromotion { real.insert(id) }
                if real.contains(id) { laterURLs.formUnion(description.peerURLs) }
            case .remove(let id), .update(let id, _): real.insert(id)
            }
        }
        return rejected
    }
}
