import EtcdBase
import EtcdWire

/// Revisions and terms leap at a takeover, so that the old site cannot reach them. Each takeover leaps to the next round of steps, and within it to the
/// step of its rank. So members that take over at the same time do not reach each other's either.
extension Sitepb.Takeover {
    /// A site that writes 100,000 times a second needs 115 days for so many revisions.
    private static var revisionStep: Int64 { 1_000_000_000_000 }
    /// And more than three years for so many elections.
    private static var termStep: UInt64 { 100_000_000 }

    private static var stepsOfRound: Int64 { 16 }

    /// The last step of a round stays free, so that every leap is longer than one step.
    private func step(after step: Int64) -> Int64 { (step / Self.stepsOfRound + 1) * Self.stepsOfRound + min(max(rank, 0), Self.stepsOfRound - 2) }

    package func firstRevision(after revision: Int64) -> Int64 {
        let (first, overflows): (Int64, Bool) = step(after: revision / Self.revisionStep).multipliedReportingOverflow(by: Self.revisionStep)
        return overflows ? revision + 1 : first
    }

    func firstTerm(after term: UInt64) -> UInt64 { UInt64(step(after: Int64(term / Self.termStep))) &* Self.termStep }

    /// The first term that no election without a takeover reaches from `term`.
    package static func leap(from term: UInt64) -> UInt64 { (term / termStep &+ 1) &* termStep }

    /// Whether both stand for the same log entry.
    package func isSame(as other: Self) -> Bool { term == other.term && sharedIndex == other.sharedIndex && voters == other.voters }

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
