import EtcdWireCore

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

    /// Where the takeover began that has led to `revision`; 0 if none can have.
    static func lastLeap(upTo revision: Int64) -> Int64 { revision / revisionStep < stepsOfRound ? 0 : revision - revision % revisionStep }

    package func firstTerm(after term: UInt64) -> UInt64 { UInt64(step(after: Int64(term / Self.termStep))) &* Self.termStep }

    /// The first term that no election without a takeover reaches from `term`.
    package static func leap(from term: UInt64) -> UInt64 { (term / termStep &+ 1) &* termStep }
}
