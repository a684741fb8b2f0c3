import EtcdBase
import EtcdWire

/// What one side of a dial has seen of the other. The transport reports it as it is, and `Situation` says what it means.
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

    package init(with peer: MemberHistory, target: MemberID, expected: UInt64? = nil, answer: Answer?) {
        self.peer = peer
        self.target = target
        self.expected = expected
        self.answer = answer
    }

    package func situation(of own: MemberHistory) -> Situation { Situation(dial(own)) }

    /// What the member with these facts has to do.
    package func rule(for own: MemberHistory) -> Situation.Rule {
        let rules: Situation.Rules = situation(of: own).rules
        return answer == nil ? rules.answerer : rules.caller
    }

    /// Whether the peer knows of a takeover that this member lacks. `TakeoverNews` needs its full state.
    package func showsTakeover(to own: MemberHistory) -> Bool {
        dial(own).isAcrossTakeover && peer.lineage.relation(to: own.lineage) == .supersedes
    }

    /// Whether the peer has to be asked for its members: its headers lack them, and they may change the situation.
    package func needsMembers(for own: MemberHistory) -> Bool {
        let mayBeStranger: Bool = answer == nil && own.isOnlyVoter && !own.hasRemoved(peer.id)
        switch peer.program {
        case .current: return false
        case .earlier: return mayBeStranger || dial(own).isApart
        case .upstream: return mayBeStranger
        }
    }

    /// A caller of an earlier release does not draw that conclusion from the answer, and has to be sent its fence.
    package func needsFence(from own: MemberHistory) -> Bool {
        guard peer.program == .earlier, answer == nil else { return false }
        var dial: Dial = dial(own)
        // It may be out of reach. That it expects a directory here shows that it counts this member.
        if peer.voters.isEmpty, expected != nil {
            dial.caller.voters = [peer.id, target]
            dial.caller.view = .settled
        }
        return own.isLater(than: peer) && Situation(dial) == .recovery
    }

    private func dial(_ own: MemberHistory) -> Dial {
        if let answer { return Dial(caller: own, answerer: peer, target: target, expected: expected, answer: answer) }
        let ownAnswer: Answer = own.hasRemoved(peer.id) ? .removed(spare: nil) : .refused
        return Dial(caller: peer, answerer: own, target: target, expected: expected, answer: ownAnswer)
    }
}
