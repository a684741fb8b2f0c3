import EtcdBase
import EtcdWire
import Membership

/// What one side of a dial has seen of the other. The transport reports it as it is, and `HistoryRule` says what it means.
package struct Encounter: Sendable, Equatable {
    package enum Answer: Sendable, Equatable {
        case accepted
        /// The caller was removed from the cluster. `spare` has taken its place.
        case removed(spare: MemberID?)
        /// The caller's data directory or log is not the one that it had before. The text says how, and what to do.
        case lostData(String)
        /// For any other reason.
        case refused
    }

    package var peer: MemberHistory
    /// The member that the caller has dialled. Another one may have its address.
    package var target: MemberID
    /// The number of the data directory that the caller has accepted for that member before.
    package var expected: UInt64?
    /// Nil if the peer has dialled this member.
    package var answer: Answer?
    /// The address that was dialled, or the peer URL that the caller advertises. It is used only in messages.
    package var address: String?
    /// The answer comes from another cluster, which a restore has put in the place of the caller's. No other fact of the two can be compared.
    package var isWithSuccessor: Bool = false
    /// The release that an upstream member reports in its answer. No rule about histories uses it.
    package var upstreamRelease: Version?

    package init(with peer: MemberHistory, target: MemberID, expected: UInt64? = nil, answer: Answer?) {
        self.peer = peer
        self.target = target
        self.expected = expected
        self.answer = answer
    }

    /// Whether the rules can learn nothing from this encounter.
    package func isRoutine(for own: MemberHistory) -> Bool { !own.isForcing && !dial(own).showsOtherHistory }

    /// Why the two members must not exchange Raft messages even if their origins and data directories match.
    package func obstacle(for own: MemberHistory) -> String? {
        if own.isForcing || peer.isForcing { return "one of the two members is checking whether it may force a new cluster" }
        let dial: Dial = dial(own)
        return dial.hasOldImage || dial.haveForkedVoters ? "one of the two members runs on an old copy of its data directory" : nil
    }

    /// Whether the peer knows of a takeover that this member lacks. `TakeoverNews` needs its full state.
    package func showsTakeover(to own: MemberHistory) -> Bool {
        dial(own).isAcrossTakeover && peer.lineage.relation(to: own.lineage) == .supersedes
    }

    /// Whether the peer has to be asked for its members: its headers lack them, and they may change the verdict.
    package func needsMembers(for own: MemberHistory) -> Bool {
        peer.program == .upstream && answer == nil && (own.isOnlyVoter || own.isForcing) && !own.hasRemoved(peer.id)
    }

    func dial(_ own: MemberHistory) -> Dial {
        if let answer { return Dial(caller: own, answerer: peer, target: target, expected: expected, answer: answer) }
        let ownAnswer: Answer = own.hasRemoved(peer.id) ? .removed(spare: nil) : .refused
        return Dial(caller: peer, answerer: own, target: target, expected: expected, answer: ownAnswer)
    }
}
