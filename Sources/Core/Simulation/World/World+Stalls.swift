import EtcdBase
import Replica

/// Disks and processes that stand still, and what must hold meanwhile.
extension World {
    func stallDisk(of node: Node) -> Bool {
        guard !node.isDiskStalled else { return false }
        node.note("its disk stalls")
        node.isDiskStalled = true
        at(faultDice.interval(.milliseconds(100)...limits.replica.electionTimeout.scaled(by: 15))) { node.endStall() }
        watchStalledLeader(node, behindSince: nil)
        return true
    }

    /// A leader whose followers commit what its own disk does not take must hand over, unless other faults keep it from that.
    private func watchStalledLeader(_ node: Node, behindSince: Instant?) {
        guard node.isDiskStalled else { return }
        let isBehind = node.isRunning && node.commitment.leads != nil && node.commitment.index > node.durable.last
        let since = isBehind && areOthersWell(than: node) ? behindSince ?? now : nil
        // The handover itself takes some messages and syncs, and an attempt that began before may have to time out.
        if let since, now - since > limits.replica.electionTimeout.scaled(by: 3) + .seconds(1) {
            return violate(.liveness, "\(node.name) still leads, although its disk has stalled since \(since.inSeconds)")
        }
        at(.milliseconds(50)) { [unowned self] in watchStalledLeader(node, behindSince: since) }
    }

    private func areOthersWell(than node: Node) -> Bool {
        guard profile.kind == .disks else { return false }
        return nodes.allSatisfy { other in
            other.slot == node.slot || other.condition == .removed
                || other.isRunning && !other.isDiskStalled && !other.isMismatched && other.disk.slowness == 1 && other.status.leader == node.memberID
                    && other.durable.last >= node.commitment.index
        }
    }

    /// A pause has ended. Where no other member can have taken over, nobody has served renewals.
    func continued(_ node: Node) {
        guard nodes.count == 1 else { return }
        // Two ticks without a turn are no pause yet, and a slow clock counts less than true time.
        let time: Interval = now - (node.pausedAt + limits.replica.tick.scaled(by: 3))
        if time > .zero { observer?.stoodStill(from: node.pausedAt, for: .nanoseconds(time.nanoseconds / 10 * 7)) }
    }
}
