import EtcdBase

/// Decides which steps the bounds of a `RaftScenario` still allow.
struct RaftModel: ExplorableModel {
    struct State {
        var cluster: ModelCluster
        /// One bit for each event that has happened.
        var spent: UInt64 = 0
    }

    struct Step {
        var step: ModelStep
        var cost: UInt64 = 0
        /// If `step` is a delivery, all further messages between its two members follow it.
        var beginsExchange: Bool = false
    }

    private enum Choice {
        case step(ModelStep)
        case drop
        case reorder
        case deliver
        case delay

        init(_ words: [String], in layout: ModelLayout) throws(ScriptMistake) {
            switch words {
            case ["drop"]: self = .drop
            case ["reorder"]: self = .reorder
            case ["deliver"]: self = .deliver
            case ["delay"]: self = .delay
            default: self = .step(try ModelStep(words, in: layout))
            }
        }
    }

    private struct Event {
        var choices: [Choice]
        var bit: UInt64
        /// Equal events are spent in their order, so that no states differ only in which of them is spent.
        var earlierBit: UInt64
    }

    let initialState: State
    private let graph: MemberGraph
    private let termMax: Term
    private let delivery: RaftScenario.Delivery
    private var events: [Event] = []

    /// Two members can answer each other for ever, as while a snapshot is refused.
    private static let exchangedMessagesMax: Int = 100

    init(_ scenario: RaftScenario) throws(ScriptMistake) {
        var script: InteractionScript = InteractionScript(try ModelLayout(scenario.opening[0].scriptWords))
        for line in scenario.opening.dropFirst() { _ = try script.perform(line.scriptWords) }
        (initialState, graph, termMax) = (State(cluster: script.cluster), script.graph, Term(scenario.termMax ?? .max))
        delivery = scenario.delivery
        for (number, line) in scenario.events.enumerated() {
            var choices: [Choice] = []
            for words in line.split(separator: "|").map(\.scriptWords) {
                choices.append(try Choice(words, in: script.layout))
            }
            let earlier: Int? = scenario.events[..<number].lastIndex(of: line)
            events.append(Event(choices: choices, bit: 1 << number, earlierBit: earlier.map { 1 << $0 } ?? 0))
        }
    }

    func steps(from state: State) -> [Step] {
        var steps: [Step] = state.cluster.dueSteps(in: graph).map { Step(step: $0, beginsExchange: delivery == .exchanges) }
        for transit in state.cluster.delayed {
            steps.append(Step(step: .release(from: MemberID(UInt64(transit.from)), to: MemberID(UInt64(transit.to)))))
        }
        for event in events where state.spent & (event.bit | event.earlierBit) == event.earlierBit {
            func allow(_ step: ModelStep) { steps.append(Step(step: step, cost: event.bit)) }
            for choice in event.choices {
                switch choice {
                case .step(let step): allow(step)
                // Nobody can tell whether a message was lost before it became the oldest.
                case .drop: state.cluster.forEachMessage { if $2 == 0 { allow(.drop(from: $0, to: $1, position: 0)) } }
                case .deliver: state.cluster.forEachMessage { if $2 == 0 { allow(.deliver(from: $0, to: $1, position: 0)) } }
                case .delay: state.cluster.forEachMessage { if $2 == 0 { allow(.delay(from: $0, to: $1)) } }
                case .reorder: state.cluster.forEachMessage { if $2 > 0 { allow(.deliver(from: $0, to: $1, position: $2)) } }
                }
            }
        }
        return steps
    }

    func apply(_ step: Step, to state: State) -> State? {
        var next: State = State(cluster: state.cluster, spent: state.spent | step.cost)
        guard let edge = next.cluster.take(step.step, in: graph), next.cluster.violation == nil else { return next }
        if case .act(let id, _) = step.step, edge.sent.isEmpty, edge.target == state.cluster.vertex(of: id) { return nil }
        _ = finishExchange(after: step, in: &next.cluster)
        let isWithinBounds: Bool = next.cluster.members.allSatisfy { graph.vertices[$0].term <= termMax }
        return isWithinBounds || next.cluster.violation != nil ? next : nil
    }

    /// Returns the deliveries that it has made.
    private func finishExchange(after step: Step, in cluster: inout ModelCluster) -> [ModelStep] {
        guard step.beginsExchange, case .deliver(var from, var to, _) = step.step else { return [] }
        var deliveries: [ModelStep] = []
        while cluster.violation == nil, deliveries.count < Self.exchangedMessagesMax {
            if cluster.place(from: from, to: to, position: 0) == nil { swap(&from, &to) }
            guard cluster.place(from: from, to: to, position: 0) != nil else { break }
            let delivery: ModelStep = .deliver(from: from, to: to, position: 0)
            _ = cluster.take(delivery, in: graph)
            deliveries.append(delivery)
        }
        return deliveries
    }

    /// A path from the first state, with each exchange written out.
    func singleSteps(of path: [Step]) -> [ModelStep] {
        var cluster: ModelCluster = initialState.cluster
        return path.flatMap { step in
            _ = cluster.take(step.step, in: graph)
            return [step.step] + finishExchange(after: step, in: &cluster)
        }
    }

    func fingerprint(of state: State) -> UInt64 {
        var hasher: StateHasher = StateHasher()
        hasher.add(state.spent)
        state.cluster.add(to: &hasher)
        return hasher.value
    }

    func violation(in state: State) -> String? { state.cluster.violation }
}
