import EtcdBase
import EtcdWire

/// Finds the upstream peers that were restored without the raised revision that this member's restore has. Owned by the replica's thread.
///
/// Upstream members tell no origin, and their `etcdutl` keeps the revision by default. Such a peer would give each write another revision. It is
/// asked for two hashes, which are cheap to refuse: it has revision 2 unless it is empty, and lacks the revision just below the raised one.
package struct RaisedRevisionCheck {
    private struct Peer {
        /// The revision whose hash is asked for, now or next.
        var revision: Int64 = RaisedRevisionCheck.firstWrite
        /// Nil while the answer is awaited.
        var askAt: Instant?
        var hasAnswered: Bool = false
    }

    private static let firstWrite: Int64 = 2
    private static let pause: Interval = .seconds(1)

    /// The upstream peers that are not known to have the raised revision.
    private var open: [MemberID: Peer] = [:]
    package private(set) var differing: Set<MemberID> = []

    package init() {}

    package var isOpen: Bool { !open.isEmpty }
    /// A peer that has connected has not given its first answer yet.
    package var isAsking: Bool { open.values.contains { !$0.hasAnswered } }

    /// The peer has accepted a connection, perhaps after another restore.
    package mutating func noteConnection(to peer: MemberID, isUpstream: Bool, now: Instant) {
        guard isUpstream else { return forget(peer) }
        if open[peer] == nil { open[peer] = Peer(askAt: now) }
    }

    private mutating func forget(_ peer: MemberID) {
        open[peer] = nil
        differing.remove(peer)
    }

    /// The peers to ask now, each with the revision of the hash.
    package mutating func takeQuestions(among members: Set<MemberID>, now: Instant) -> [(peer: MemberID, revision: Int64)] {
        for peer in open.keys where !members.contains(peer) { forget(peer) }
        let due: [MemberID] = open.filter { $0.value.askAt.map { $0 <= now } == true }.keys.ordered()
        for peer in due { open[peer]?.askAt = nil }
        return due.map { ($0, open[$0]?.revision ?? 0) }
    }

    /// `hasRevision`: nil if the peer has not answered. Returns whether it has just been found to differ.
    package mutating func answered(by peer: MemberID, hasRevision: Bool?, raised: Int64, now: Instant) -> Bool {
        guard let asked = open[peer]?.revision else { return false }
        let isSecond: Bool = asked != Self.firstWrite
        switch (hasRevision, isSecond) {
        case (true, false): open[peer] = Peer(revision: max(raised - 1, Self.firstWrite + 1), askAt: now, hasAnswered: open[peer]?.hasAnswered == true)
        case (true, true): forget(peer)
        case (false, true):
            open[peer] = Peer(askAt: now + Self.pause, hasAnswered: true)
            return differing.insert(peer).inserted
        // An empty peer gets the leader's data. A stopped one may be restored again.
        case (false, false), (nil, _):
            open[peer] = Peer(askAt: now + Self.pause, hasAnswered: true)
            differing.remove(peer)
        }
        return false
    }
}
