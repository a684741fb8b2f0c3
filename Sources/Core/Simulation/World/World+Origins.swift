import EtcdBase
import EtcdWire
import Histories
import Replica
import Storage

/// Members that began with different data, and members that have none yet.
extension World {
    /// The founders begin empty. In some runs an operator has restored a snapshot for one of them alone, which is replaced later.
    func chooseOrigins() {
        let empty = Origin(of: Backend.inMemory(), rewoundAt: 0)
        for node in nodes { node.origin = empty }
        guard [.disks, .membership, .hostile].contains(profile.kind), nodes.count >= 3, operatorDice.happens(1, in: 3) else { return }
        let node = operatorDice.pick(nodes)
        var restored = Backend.inMemory()
        restored.append(Revision(main: 2, sub: 0), tombstone: false, Bytes("restored").span)
        node.origin = Origin(of: restored, rewoundAt: 1)
        node.isMismatched = true
        // The operator changes nothing else meanwhile.
        (operations.isBusy, operations.damaged) = (true, node.slot)
        coverage.count(.mismatchedRestore)
        note("\(node.name) is restored from a snapshot, and the others are empty")
        replaceMismatched(node)
    }

    /// Empty members that meet a restored one end, so that the others have to serve before it starts.
    private func replaceMismatched(_ node: Node) {
        node.condition = .out("it is not started yet")
        at(.seconds(1)) { [unowned self] in
            guard nodes.allSatisfy({ $0.isMismatched || $0.status.isReady }) else { return replaceMismatched(node) }
            node.condition = .down
            node.start()
            at(faultsActive ? operatorDice.interval(.seconds(1) ... .seconds(30)) : .zero) { [unowned self] in
                switchOff(node, "it has other data")
                operations.isBusy = false
                replaceLater(node)
            }
        }
    }

    /// What the transports of two members do when they connect. False: they refuse each other.
    func agreeOnOrigin(_ node: Node, _ sender: Node) -> Bool {
        var theirs: MemberHistory = sender.peers.history ?? MemberHistory(sender.memberID)
        theirs.origin = sender.origin
        let isAccepted: Bool = Origin.conflict(sender.origin, with: node.origin) == nil
        // A connection may be made anew at any time, so the member is told every state of its peer, in both directions.
        if exchange(&node.histories[sender.memberID], with: theirs) != theirs {
            let answer: Encounter.Answer = isAccepted ? .accepted : .refused
            node.post(.met(Encounter(with: theirs.asTold, target: theirs.id, expected: isAccepted ? theirs.directory : nil, answer: answer)))
            node.post(.met(Encounter(with: theirs.asTold, target: node.memberID, expected: isAccepted ? node.memberID.rawValue : nil, answer: nil)))
        }
        if node.origin == nil, let origin = node.histories[node.status.leader]?.origin {
            node.origin = origin
            node.post(.adopted(origin))
        }
        return Origin.conflict(sender.origin, with: node.origin) == nil
    }

    func checkAnswer(_ answer: Answer, of node: Node) {
        guard answer.kind != .failure, sites.callsWithoutData.remove(answer.ticket) == nil else { return }
        if node.isMismatched { return violate(.state, "\(node.name) serves a client, although it began with other data than its cluster") }
        // A member that joins is in the log by an entry that follows all that was acknowledged before it started.
        guard node.founders == nil, inspect(node.slot, { $0.hasBeenMember }) == false else { return }
        violate(.state, "\(node.name) serves a client before it has caught up")
    }
}
