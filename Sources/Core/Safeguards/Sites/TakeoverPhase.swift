/// Where a member is in a takeover, at either site (docs/develop/design.md, "Two sites"). `SiteTracking.review` alone changes it.
package enum TakeoverPhase: String, Sendable, CaseIterable {
    /// It knows of none.
    case idle
    /// It is to lead one, as soon as it has applied its committed entries.
    case ordered
    case campaigning
    /// It leads, and the entry is in its log.
    case appended
    /// The old site can still overrule it.
    case applied
    case confirmed
    /// Others have confirmed one that this member has yet to apply. Its state is of no use to clients, and its configuration no base for an election.
    case behind
    /// Its history has lost.
    case shutOut = "shut-out"
    /// It puts its data aside at the next start, to rejoin.
    case leaving

    /// A follower is told nothing before it applies the entry, and a snapshot may bring it several steps at once.
    package func mayBecome(_ next: TakeoverPhase) -> Bool {
        switch (self, next) {
        case (.shutOut, .leaving): true
        case (.shutOut, _), (.leaving, _), (_, .leaving): false
        case (.ordered, _), (.behind, _), (.campaigning, .appended): true
        case (_, .campaigning), (_, .appended): false
        case (_, .idle), (_, .ordered), (_, .applied), (_, .confirmed), (_, .behind), (_, .shutOut): true
        }
    }

    /// What keeps the member from serving and from leading, if anything does.
    var restriction: SiteTracking.Restriction? {
        switch self {
        case .idle, .ordered, .campaigning, .appended, .applied, .confirmed: nil
        case .behind: .rejoining
        case .shutOut, .leaving: .shutOut
        }
    }
}
