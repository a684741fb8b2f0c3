import EtcdWire

extension Sitepb.Takeover {
    /// Whether both stand for the same log entry.
    package func isSame(as other: Self) -> Bool { term == other.term && sharedIndex == other.sharedIndex && voters == other.voters }

    /// Whether a forced start has written it to raise the revision (`ForcedCluster`). No site is involved in such a takeover.
    package var onlyRaisesRevision: Bool { site.isEmpty && shutOut.isEmpty && voters.count == 1 }

    /// Sites that know different members may have the same rank.
    fileprivate func prevails(over other: Self?) -> Bool {
        other.map { revision != $0.revision ? revision > $0.revision : $0.voters.lexicographicallyPrecedes(voters) } ?? true
    }
}

/// What a member does when it learns which takeovers another one knows.
package enum TakeoverNews: Equatable, Sendable {
    case none
    /// Its log is a beginning of the new history, which it follows.
    case follow
    /// It serves nothing more. Revisions after this one may be its own site's alone.
    case shutOut(sharedRevision: Int64)

    /// `own`: the member that decides. Of two sites that have both taken over, the one with the greater revisions goes on, so that no client sees them fall.
    package init(own: Sitepb.MemberState, theirs: [Sitepb.Takeover]) {
        let confirmed: [Sitepb.Takeover] = theirs.filter(\.confirmed)
        let news: [Sitepb.Takeover] = confirmed.filter { takeover in !own.takeovers.contains(where: takeover.isSame) }
        guard let first = news.first, let last = confirmed.last, last.prevails(over: own.takeovers.last(where: \.confirmed)) else {
            self = .none
            return
        }
        let undone: Sitepb.Takeover? = own.takeovers.first { takeover in !theirs.contains(where: takeover.isSame) }
        let isOfOldSite: Bool = own.lastIndex > 0 && news.contains { $0.shutOut.contains(own.id) }
        let hasOtherRevisions: Bool = own.commitIndex > first.sharedIndex && own.commitTerm < first.term
        let hasLaterEntries: Bool = (own.lastTerm, own.lastIndex) > (first.keptTerm, first.keptIndex) && own.lastTerm < first.term
        guard isOfOldSite || hasOtherRevisions || hasLaterEntries || own.hasPassed(first) || undone != nil || own.shutOut else {
            self = .follow
            return
        }
        self = .shutOut(sharedRevision: min(first.sharedRevision, undone?.sharedRevision ?? .max, own.shutOut ? own.sharedRevision : .max))
    }
}

extension Sitepb.MemberState {
    /// Whether this member's log goes on without the takeover, which was interrupted.
    package func hasPassed(_ takeover: Sitepb.Takeover) -> Bool {
        !shutOut && appliedTerm > takeover.term && !takeovers.contains(where: takeover.isSame)
    }
}
