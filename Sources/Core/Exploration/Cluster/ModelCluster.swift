import EtcdBase
import Raft

/// One step of a cluster. `position` counts the messages on the link from 0, the oldest.
enum ModelStep: Equatable {
    case act(MemberID, MemberAction)
    case deliver(from: MemberID, to: MemberID, position: Int)
    case drop(from: MemberID, to: MemberID, position: Int)
    /// Sets the oldest message of the link aside, so that any number of later ones can overtake it.
    case delay(from: MemberID, to: MemberID)
    /// Delivers the message that was first set aside.
    case release(from: MemberID, to: MemberID)
}

/// One state of a cluster: its members, the messages under way, and what the rules need to know of its past. Its numbers refer to a `MemberGraph`.
struct ModelCluster {
    private struct Read {
        var member: MemberID
        var context: UInt64
        var history: Term
        /// The last entry that was committed anywhere in that history when the read began.
        var floor: LogIndex
    }

    /// In the order of their ids.
    private(set) var members: [Int]
    /// Ordered by link, and on each link by age.
    private(set) var network: [MemberGraph.Transit] = []
    private(set) var delayed: [MemberGraph.Transit] = []
    private var ledger: Int = 0
    private var reads: [Read] = []
    /// After a takeover, logs may contradict each other. The replica then decides who is shut out.
    private var mayHaveForked: Bool = false
    /// The model goes on where the replica would decide, so from then on an acknowledgement proves nothing.
    private var hasContradiction: Bool = false
    private(set) var violation: String?

    init(_ layout: ModelLayout) { members = Array(layout.members.indices) }

    func vertex(of id: MemberID) -> Int { members[Int(id.rawValue) - 1] }

    /// The place of a message in `network`.
    func place(from: MemberID, to: MemberID, position: Int) -> Int? {
        guard let first = network.firstIndex(where: { $0.from == from.rawValue && $0.to == to.rawValue }) else { return nil }
        return position < network.count - first && network[first + position].link == network[first].link ? first + position : nil
    }

    /// The place of a message in `delayed`.
    func delayedPlace(from: MemberID, to: MemberID) -> Int? { delayed.firstIndex { $0.from == from.rawValue && $0.to == to.rawValue } }

    /// Returns what a member did; nil if none was involved. Requires that the step's message exists.
    mutating func take(_ step: ModelStep, in graph: MemberGraph) -> MemberGraph.Edge? {
        switch step {
        case .act(let id, let action):
            if case .takeover = action { mayHaveForked = true }
            if case .plain(.crash) = action { network.removeAll { $0.to == id.rawValue } }
            return feed(graph.input(for: action), to: id, in: graph)
        case .deliver(let from, let to, let position):
            return feed(.packet(Int(remove(from: from, to: to, position: position).packet)), to: to, in: graph)
        case .drop(let from, let to, let position):
            _ = remove(from: from, to: to, position: position)
            return nil
        case .delay(let from, let to):
            delayed.append(remove(from: from, to: to, position: 0))
            return nil
        case .release(let from, let to):
            guard let place = delayedPlace(from: from, to: to) else { preconditionFailure("no such message is delayed") }
            return feed(.packet(Int(delayed.remove(at: place).packet)), to: to, in: graph)
        }
    }

    private mutating func remove(from: MemberID, to: MemberID, position: Int) -> MemberGraph.Transit {
        guard let place = place(from: from, to: to, position: position) else { preconditionFailure("no such message is under way") }
        return network.remove(at: place)
    }

    private mutating func feed(_ input: MemberGraph.Input, to id: MemberID, in graph: MemberGraph) -> MemberGraph.Edge {
        let edge: MemberGraph.Edge = graph.edge(from: vertex(of: id), by: input)
        let earlierLedger: Int = ledger
        check(edge.effects, before: graph.vertices[vertex(of: id)], after: graph.vertices[edge.target], in: graph)
        members[Int(id.rawValue) - 1] = edge.target
        violation = violation ?? edge.effects.violation ?? refute(edge.effects.conclusions, of: id, after: earlierLedger, in: graph)
        for transit in edge.sent where graph.vertices[members[Int(transit.to) - 1]].isUp {
            network.insert(transit, at: network.firstIndex { $0.link > transit.link } ?? network.count)
        }
        return edge
    }

    private mutating func check(_ effects: ModelEffects, before: MemberGraph.Vertex, after: MemberGraph.Vertex, in graph: MemberGraph) {
        violation = nil
        if after.readsBegun > before.readsBegun {
            let floor: LogIndex = graph.ledgers.lastCommitted(in: before.history, of: ledger)
            let read: Read = Read(member: after.id, context: after.readsBegun, history: before.history, floor: floor)
            reads.insert(read, at: reads.count { $0.member <= after.id })
        }
        if after.facts != before.facts { (ledger, violation) = graph.ledgers.add(list: after.facts, to: ledger) }
        for answer in effects.served {
            guard let place = reads.firstIndex(where: { $0.member == after.id && $0.context == answer.context }) else {
                return violation = "member \(after.id) answers a read twice"
            }
            let read: Read = reads.remove(at: place)
            guard read.history == after.history, answer.index < read.floor else { continue }
            violation = "a read is stale: member \(after.id) serves it at entry \(answer.index), and \(read.floor) was committed before it began"
        }
        guard let refusal = effects.refusals.first(where: \.isContradiction) else { return }
        hasContradiction = true
        if violation == nil, !mayHaveForked {
            violation = "the logs of members \(refusal.from) and \(after.id) contradict each other: \(refusal.reason)"
        }
    }

    private func refute(_ conclusions: [Conclusion], of id: MemberID, after ledger: Int, in graph: MemberGraph) -> String? {
        guard !conclusions.isEmpty, !hasContradiction else { return nil }
        let committed: LogIndex = graph.ledgers.lastCommitted(in: .zero, of: ledger)
        let evidence = Conclusion.Evidence(members: members.map { graph.views[$0] }, committed: committed, mayHaveForked: mayHaveForked)
        return conclusions.compactMap { $0.violation(by: id, in: evidence) }.first
    }

    func add(to hasher: inout StateHasher) {
        for member in members { hasher.add(count: member) }
        hasher.add(count: ledger << 2 | (hasContradiction ? 2 : 0) | (mayHaveForked ? 1 : 0))
        hasher.add(count: network.count)
        for transit in network { hasher.add(count: Int(transit.packet) << 16 | transit.link) }
        hasher.add(count: delayed.count)
        for transit in delayed { hasher.add(count: Int(transit.packet) << 16 | transit.link) }
        for read in reads { hasher.add([read.member.rawValue, read.context, read.history.rawValue, read.floor.rawValue]) }
    }

    /// The steps that need no cause: a slow disk finishes a write, or the oldest message of a link arrives.
    func dueSteps(in graph: MemberGraph) -> [ModelStep] {
        var steps: [ModelStep] = []
        steps.reserveCapacity(16)
        for member in members where graph.vertices[member].hasWrites { steps.append(.act(graph.vertices[member].id, .plain(.persist))) }
        forEachMessage { from, to, position in if position == 0 { steps.append(.deliver(from: from, to: to, position: 0)) } }
        return steps
    }

    func forEachMessage(_ body: (_ from: MemberID, _ to: MemberID, _ position: Int) -> Void) {
        var position: Int = 0
        for (place, transit) in network.enumerated() {
            position = place > 0 && network[place - 1].link == transit.link ? position + 1 : 0
            body(MemberID(UInt64(transit.from)), MemberID(UInt64(transit.to)), position)
        }
    }
}
