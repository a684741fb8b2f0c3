import EtcdBase

/// Decides when the leader promotes a learner by itself (`--learner-auto-promote`): after the learner has kept up for a given time
/// without interruption. The time is a parameter. Owned by the replica's thread.
package struct AutoPromotion: Sendable {
    /// How long a learner must have kept up.
    package let delay: Interval
    /// A learner that is at most so many entries behind keeps up.
    package static let lagMax: UInt64 = 1_000
    private var keepingUpSince: [MemberID: Instant] = [:]

    package init(after delay: Interval) { self.delay = delay }

    /// What the leader knows about a learner.
    package struct Sighting: Sendable, Equatable {
        package var id: MemberID
        package var match: LogIndex
        package var isActive: Bool
        /// The learner has announced its name and client URLs.
        package var isStarted: Bool

        package init(id: MemberID, match: LogIndex, isActive: Bool, isStarted: Bool) {
            self.id = id
            self.match = match
            self.isActive = isActive
            self.isStarted = isStarted
        }
    }

    /// Returns a learner that is due for its promotion, if there is one. The leader has to call this periodically.
    package mutating func due(_ learners: [Sighting], leaderMatch: LogIndex, now: Instant) -> MemberID? {
        let before = keepingUpSince
        keepingUpSince = [:]
        for learner in learners where Self.keepsUp(learner, leaderMatch) { keepingUpSince[learner.id] = before[learner.id] ?? now }
        return keepingUpSince.filter { now - $0.value >= delay }.keys.min()
    }

    /// To be called when this member no longer leads, since only the leader knows how far the learners are.
    package mutating func forget() { keepingUpSince = [:] }

    private static func keepsUp(_ learner: Sighting, _ leaderMatch: LogIndex) -> Bool {
        guard learner.isActive, learner.isStarted, learner.match > .zero else { return false }
        return Membership.isInSync(learner: learner.match, leader: leaderMatch)
            && learner.match.rawValue + lagMax >= leaderMatch.rawValue
    }
}
