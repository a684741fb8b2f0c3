import EtcdBase
import Membership
import Replica

/// What members notice when another one ends, and what must hold while spares take the places of voters.
extension World {
    /// The process has ended and its machine has not, so the others find its port closed.
    func portClosed(_ node: Node) {
        for other in nodes where other.condition == .up && other.linked[node.slot] != 0 { refuse(node, to: other) }
    }

    /// A firewall that rejects packets looks like a closed port, although the member behind it goes on.
    func rejectPackets(_ pairs: [(Int, Int)]) {
        for (from, to) in pairs where nodes[to].condition == .up && nodes[to].linked[from] != 0 { refuse(nodes[from], to: nodes[to]) }
    }

    private func refuse(_ node: Node, to other: Node) {
        coverage.count(.portClosed)
        post(.unreachable(node.memberID), to: other, after: networkDice.interval(profile.latency))
        post(.ended(node.memberID), to: other, after: profile.latency.upperBound + networkDice.interval(profile.latency))
    }

    /// In this profile only spares change the voters. With more voters than before, the quorum would need the spare while the dead voter still counts.
    func checkSpares(from old: [MemberRecord], to new: [MemberRecord]) {
        // The founders come into the log one after the other.
        guard old.count(where: { !$0.isLearner }) >= limits.founders - 1, old.contains(where: \.isStarted) else { return }
        let voters = new.count { !$0.isLearner }
        if voters > limits.founders {
            violate(.state, "a spare has made \(voters) voters of \(limits.founders), so that its own failure can cost the quorum")
        }
        if voters < limits.founders - 1 { violate(.state, "only \(voters) voters of \(limits.founders) are left, and no spare has come") }
        for member in old where !new.contains(where: { $0.id == member.id }) {
            guard let slot = slots[member.id] else { continue }
            coverage.count(.spareUsed)
            note("a spare takes the place of \(nodes[slot].name)")
            nodes[slot].isLeaving = true
        }
    }
}
