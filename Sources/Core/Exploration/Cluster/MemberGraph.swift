import EtcdBase
import Raft

/// The states that single members have reached, and the steps between them. It is used by one thread.
///
/// A node cannot be copied, so a state is made again by replaying the inputs that first led to it. That is needed once for each state and input:
/// the many states of a cluster are combinations of far fewer states of its members.
final class MemberGraph {
    enum Input: Hashable {
        case action(Int)
        case packet(Int)
    }

    struct Vertex {
        var id: MemberID
        /// Nil at the founding.
        var source: (vertex: Int, input: Input)?
        /// A list of `ledgers`.
        var facts: Int
        var term: Term
        var history: Term
        var readsBegun: UInt64
        var isUp: Bool
        var hasWrites: Bool
    }

    /// A packet's number with its link.
    struct Transit: Equatable {
        var packet: Int32
        var from: UInt8
        var to: UInt8

        var link: Int { Int(from) << 8 | Int(to) }
    }

    final class Edge {
        let target: Int
        let sent: [Transit]
        /// Without its packets.
        let effects: ModelEffects

        init(target: Int, sent: [Transit], effects: ModelEffects) { (self.target, self.sent, self.effects) = (target, sent, effects) }
    }

    private let layout: ModelLayout
    private(set) var vertices: Numbering<UInt64, Vertex> = Numbering()
    /// One for each vertex. They are kept apart, because every step copies vertices and few need a view.
    private(set) var views: [NodeFacts] = []
    private(set) var packets: Numbering<UInt64, ModelPacket> = Numbering()
    private var actions: Numbering<MemberAction, MemberAction> = Numbering()
    private var edges: [Int: Edge] = [:]
    var ledgers: SafetyLedgers = SafetyLedgers()

    /// The first vertices are the members at the founding, in the order of their ids.
    init(_ layout: ModelLayout) {
        self.layout = layout
        for id in layout.members { _ = vertex(of: ModelMember(id, of: layout), source: nil) }
    }

    func input(for action: MemberAction) -> Input { .action(actions.number(of: action, action)) }

    func edge(from source: Int, by input: Input) -> Edge {
        let key: Int =
            switch input {
            case .action(let number): source << 32 | number << 1
            case .packet(let number): source << 32 | number << 1 | 1
            }
        if let edge = edges[key] { return edge }
        let member: ModelMember = replay(source)
        member.audit = StepAudit(member)
        var effects: ModelEffects = feed(input, to: member)
        effects.violation = member.audit?.violation
        effects.conclusions = member.audit?.conclusions ?? []
        let sent: [Transit] = exchange(&effects.sent, with: []).map {
            Transit(packet: Int32(packets.number(of: $0.fingerprint, $0)), from: UInt8(member.node.id.rawValue), to: UInt8($0.message.to.rawValue))
        }
        let edge: Edge = Edge(target: vertex(of: member, source: (source, input)), sent: sent, effects: effects)
        edges[key] = edge
        return edge
    }

    func replay(_ vertex: Int) -> ModelMember {
        var (first, inputs): (Int, [Input]) = (vertex, [])
        while let source = vertices[first].source {
            inputs.append(source.input)
            first = source.vertex
        }
        let member: ModelMember = ModelMember(vertices[first].id, of: layout)
        for input in inputs.reversed() { _ = feed(input, to: member) }
        return member
    }

    private func feed(_ input: Input, to member: ModelMember) -> ModelEffects {
        switch input {
        case .action(let number): member.perform(actions[number])
        case .packet(let number): member.receive(packets[number])
        }
    }

    /// Without fingerprints every state counts as new, which is enough for scripts.
    private func vertex(of member: ModelMember, source: (vertex: Int, input: Input)?) -> Int {
        let number: Int = vertices.number(
            of: member.fingerprint ?? UInt64(vertices.count),
            Vertex(
                id: member.node.id, source: source, facts: ledgers.number(ofList: member.facts), term: member.node.term,
                history: member.store.history, readsBegun: member.readsBegun, isUp: member.isUp, hasWrites: !member.writes.isEmpty))
        if number == views.count { views.append(NodeFacts(member)) }
        return number
    }
}
