import EtcdBase
import Raft
import Replica
import Storage

/// Damage to files, and members that report that they can't continue.
extension World {
    /// Flips one bit in a stopped member's files. Only one member at a time, of at least three voters, may be damaged, so that a
    /// quorum remains. If it refuses to start, it is replaced.
    func flipBit(_ node: Node) -> Bool {
        guard operations.damaged == nil, !operations.isBusy, voters.count >= 3, nodes.allSatisfy({ $0.condition == .up || $0.condition == .removed })
        else {
            return false
        }
        let names = node.disk.list().filter { $0.hasSuffix(".wal") || $0.hasSuffix(".snap") }
        guard !names.isEmpty else { return false }
        node.note("is killed")
        node.end(power: false)
        let name = faultDice.pick(names)
        operations.damaged = node.slot
        node.note("a bit of \(name) flips")
        return node.disk.flipBit(in: name, &faultDice)
    }

    /// A member has reported that it can't start or continue.
    func refused(_ node: Node, _ text: String) {
        guard operations.damaged == node.slot else {
            // An injected fault explains this.
            if text.contains("sync") || text.contains("no space left") { return }
            return violate(.refusal, "\(node.name) stops with: \(text)")
        }
        node.note("is out until it is replaced")
        node.condition = .out(text)
        replaceLater(node)
    }

    /// A start must find everything that was durable, followed by as much of the unsynced writes as reached the disk.
    func checkRecovered(_ node: Node, _ found: RecoveredLog) {
        let difference = node.durable.difference(from: found.entries, behind: found.snapshot, unsynced: node.unsynced)
        guard operations.damaged != node.slot else {
            // The damage had no effect, or the member found it and set the file aside.
            if let difference {
                violate(.durability, "\(node.name) starts \(difference) after a bit flipped, and does not report it")
            }
            operations.damaged = nil
            return
        }
        if let difference { violate(.durability, "\(node.name) starts \(difference)") }
        let (state, durable) = (found.state, node.durableState)
        if state.term < durable.term || state.term == durable.term && state.vote != durable.vote && durable.vote != .zero {
            violate(
                .durability,
                "\(node.name) starts in term \(state.term) with vote \(state.vote.hex); term \(durable.term) and vote \(durable.vote.hex) were durable"
            )
        }
    }
}
