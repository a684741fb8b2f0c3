import EtcdBase

/// Finds the upstream peers whose restore has raised the revision by another amount than this member's. Owned by the replica's thread.
///
/// Upstream members tell no origin, and their `etcdutl` keeps the revision by default. Such a peer would give each write another revision. It is
/// asked for hashes, because the refusal of a hash shows whether a revision is compacted or has not been reached.
package struct RaisedRevisionCheck {
    /// What a peer says about the revision whose hash it was asked for.
    package enum Answer: Sendable { case hashed, compacted, future, none }

    private enum Step: Equatable {
        /// Whether the peer has any write. An empty peer gets the leader's data.
        case firstWrite
        /// Whether it has reached the revision just below the raised one.
        case belowRaised
        /// Whether it has compacted a revision that this member has not reached, as a restore with a larger amount does.
        case aboveOwn
        /// It has, but this member may only lag. That is known at the next read barrier.
        case catchingUp(barrier: UInt64?)
    }

    private struct Peer {
        var step: Step
        /// The revision of the last question.
        var revision: Int64 = 0
        /// Nil while the answer is awaited.
        var askAt: Instant?
        var isJudged: Bool = false
    }

    private static let pause: Interval = .seconds(1)

    /// The upstream peers that are not known to have this member's revisions.
    private var open: [MemberID: Peer] = [:]
    /// The revision with which the history began, if this member's restore has raised it.
    private var raised: Int64?
    package private(set) var differing: Set<MemberID> = []

    package init() {}

    package var isOpen: Bool { !open.isEmpty }
    /// A peer has connected, and its first answers are awaited.
    package var isAsking: Bool { open.values.contains { !$0.isJudged } }
    package var needsBarrier: Bool { open.values.contains { $0.step == .catchingUp(barrier: nil) } }
    private var firstStep: Step { raised == nil ? .aboveOwn : .firstWrite }

    /// The peer has accepted a connection, perhaps after another restore.
    package mutating func noteConnection(to peer: MemberID, isUpstream: Bool, raised: Int64?, now: Instant) {
        self.raised = raised
        guard isUpstream else { return forget(peer) }
        if open[peer] == nil { open[peer] = Peer(step: firstStep, askAt: now) }
    }

    private mutating func forget(_ peer: MemberID) {
        open[peer] = nil
        differing.remove(peer)
    }

    /// The peers to ask now, each with the revision of the hash. `own`: this member's revision.
    package mutating func takeQuestions(among members: Set<MemberID>, own: Int64, now: Instant) -> [(peer: MemberID, revision: Int64)] {
        for peer in open.keys where !members.contains(peer) { forget(peer) }
        let due: [MemberID] = open.filter { $0.value.askAt.map { $0 <= now } == true }.keys.ordered()
        return due.map { peer in
            let revision: Int64 = open[peer]?.step == .firstWrite ? 2 : open[peer]?.step == .belowRaised ? max((raised ?? 0) - 1, 3) : own + 1
            open[peer]?.askAt = nil
            open[peer]?.revision = revision
            return (peer, revision)
        }
    }

    /// Returns whether the peer has just been found to differ.
    package mutating func answered(by peer: MemberID, _ answer: Answer, now: Instant) -> Bool {
        guard let step = open[peer]?.step else { return false }
        switch (step, answer) {
        case (.catchingUp, _): break
        case (_, .none), (.firstWrite, .future):
            differing.remove(peer)
            askLater(peer, now: now)
        case (.belowRaised, .future): return findDiffering(peer, now: now)
        case (.firstWrite, _), (.belowRaised, _):
            open[peer]?.step = step == .firstWrite ? .belowRaised : .aboveOwn
            open[peer]?.askAt = now
        case (.aboveOwn, .compacted):
            if differing.contains(peer) { askLater(peer, now: now) } else { open[peer]?.step = .catchingUp(barrier: nil) }
        case (.aboveOwn, _): forget(peer)
        }
        return false
    }

    package mutating func noteBarrier(_ context: UInt64) {
        for (peer, state) in open where state.step == .catchingUp(barrier: nil) { open[peer]?.step = .catchingUp(barrier: context) }
    }

    /// `own`: this member's revision, or nil if the barrier has timed out. Returns the peers that have just been found to differ.
    package mutating func passedBarrier(_ context: UInt64, own: Int64?, now: Instant) -> [MemberID] {
        open.filter { $0.value.step == .catchingUp(barrier: context) }.keys.ordered().filter { peer in
            if let own, own < open[peer]?.revision ?? 0 { return findDiffering(peer, now: now) }
            askLater(peer, now: now)
            return false
        }
    }

    private mutating func findDiffering(_ peer: MemberID, now: Instant) -> Bool {
        askLater(peer, now: now)
        return differing.insert(peer).inserted
    }

    /// The peer may be restored again.
    private mutating func askLater(_ peer: MemberID, now: Instant) { open[peer] = Peer(step: firstStep, askAt: now + Self.pause, isJudged: true) }
}
