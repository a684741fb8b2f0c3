import EtcdBase
import Membership
import Raft
import Replica
import Storage

/// A node outside of the membership that can reach every member, and knows what members tell everybody: ids, terms and indexes.
///
/// It sends well-formed messages in the name of members. As in the peer transport, these arrive only in the name of a member whose stream the
/// target does not read at the moment (`PeerTransport+Senders`). Their terms and indexes are extreme or contradict each other: what an absent member
/// could have sent itself cannot be told from its own messages without TLS. It also sends databases, and repeats messages that it has seen.
extension World {
    struct Intruder {
        var dice: Dice
        /// Messages of members, oldest first.
        var seen: [Message] = []
        static let seenMax = 500
    }

    /// Keeps some of the messages. A repeated proposal would be proposed again, as etcd's too.
    func overhear(_ message: Message) {
        guard profile.hasIntruder, message.kind != .proposal, intruder.dice.happens(1, in: 20) else { return }
        if intruder.seen.count == Intruder.seenMax { intruder.seen.remove(at: intruder.dice.below(Intruder.seenMax)) }
        intruder.seen.append(message)
    }

    /// Returns false when there is nothing to do now.
    func intrude() -> Bool {
        guard let target = nodes.filter({ $0.isRunning }).randomElement(&intruder.dice) else { return false }
        switch intruder.dice.below(4) {
        case 0: return replay()
        case 1: return sendDatabase(to: target)
        default: return forge(for: target)
        }
    }

    /// Repeats a message, up to minutes late, on the way that it took.
    private func replay() -> Bool {
        guard let message = intruder.seen.randomElement(&intruder.dice), let slot = slots[message.to], let from = slots[message.from] else {
            return false
        }
        guard nodes[slot].condition == .up, !nodes[slot].removedPeers.contains(message.from), nodes[from].condition != .removed else { return false }
        nodes[slot].post(message)
        return true
    }

    /// The cluster's own database at an invented place in the log, in the name of the leader.
    private func sendDatabase(to target: Node) -> Bool {
        let status = target.status
        guard let leader = slots[status.leader], leader != target.slot, nodes[leader].replica != nil else { return false }
        let confState = ConfState(voters: status.members.filter { !$0.isLearner }.map(\.id).sorted())
        let last = target.replica?.counters.appliedIndex ?? 0
        let index = LogIndex(intruder.dice.pick([last + 1_000_000, 1 << 60]))
        let snapshot = Snapshot(metadata: SnapshotMetadata(index: index, term: status.term, confState: confState))
        let message = Message(.snapshot, from: status.leader, to: target.memberID, term: status.term, snapshot: snapshot)
        target.post(.snapshotReceived(message, SnapshotFile(content: nodes[leader].database.disk.copy(), bytes: 0, version: "")))
        target.note("gets a database of \(index) from the intruder")
        return true
    }

    private func forge(for target: Node) -> Bool {
        let absent = nodes.filter { target.knownPeers.contains($0.memberID) && target.linked[$0.slot] == 0 && $0.slot != target.slot }
        guard let poser = absent.randomElement(&intruder.dice), !target.removedPeers.contains(poser.memberID) else { return false }
        let message = forged(from: poser.memberID, to: target)
        target.post(.posted([message]))
        target.note("gets \(message.kind) of term \(message.term) from the intruder as \(poser.name)")
        return true
    }

    private func forged(from: MemberID, to target: Node) -> Message {
        let term = target.status.term
        let last = target.replica?.counters.appliedIndex ?? 0
        let far = LogIndex(intruder.dice.pick([last + 1_000_000_000, 1 << 50, UInt64.max / 2 - 1, .max]))
        let late = Term(intruder.dice.pick([term.rawValue + 1 << 40, UInt64.max / 2 - 1, .max]))
        switch intruder.dice.below(6) {
        case 0:
            let kinds: [MessageKind] = [
                .append, .appendResponse, .vote, .voteResponse, .heartbeat, .heartbeatResponse, .timeoutNow, .preVote, .preVoteResponse,
                .transferLeader, .readIndexResponse,
            ]
            return Message(intruder.dice.pick(kinds), from: from, to: target.memberID, term: late, logTerm: late, index: far, commit: far)
        case 1: return Message(.heartbeat, from: from, to: target.memberID, term: term, commit: far)
        case 2: return Message(.appendResponse, from: from, to: target.memberID, term: term, index: far)
        case 3: return Message(.append, from: from, to: target.memberID, term: term, logTerm: late, index: LogIndex(last), commit: far)
        case 4: return Message(.vote, from: from, to: target.memberID, term: Term(term.rawValue + 1), logTerm: late, index: far)
        default: return Message(.proposal, from: from, to: target.memberID, entries: [harmfulEntry()])
        }
    }

    private func harmfulEntry() -> Entry {
        let invented = (1...3).map { ConfigurationChange.Single(.addVoter, MemberID(0x1000 + $0)) }
        func entry(_ kind: EntryKind, _ data: Bytes) -> Entry { Entry(term: .zero, index: .zero, kind: kind, data: data) }
        switch intruder.dice.below(4) {
        case 0: return entry(.configurationChangeV2, ConfigurationChange(invented).encodedV2())
        case 1: return entry(.configurationChange, ConfigurationChange([invented[0]]).encodedV1())
        // InternalRaftRequest{clusterVersionSet: {ver: "99.0.0"}}, then a request without content.
        case 2: return entry(.normal, Bytes([0xA2, 0x51, 8, 10, 6] + Array("99.0.0".utf8)))
        default: return entry(.normal, Bytes([8, 1]))
        }
    }
}

extension Array {
    fileprivate func randomElement(_ dice: inout Dice) -> Element? { isEmpty ? nil : dice.pick(self) }
}
