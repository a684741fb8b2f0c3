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
    }

    private enum Choice {
        case step(ModelStep)
        case drop
        case reorder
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
    private var events: [Event] = []

    init(_ scenario: RaftScenario) throws(ScriptMistake) {
        var script: InteractionScript = InteractionScript(try ModelLayout(scenario.opening[0].scriptWords))
        for line in scenario.opening.dropFirst() { _ = try script.perform(line.scriptWords) }
        (initialState, graph, termMax) = (State(cluster: script.cluster), script.graph, Term(scenario.termMax ?? .max))
        for (number, line) in scenario.events.enumerated() {
            var choices: [Choice] = []
            for words in line.split(separator: "|").map(\.scriptWords) {
                choices.append(words == ["drop"] ? .drop : words == ["reorder"] ? .reorder : .step(try ModelStep(words, in: script.layout)))
            }
            let earlier: Int? = scenario.events[..<number].lastIndex(of: line)
            events.append(Event(choices: choices, bit: 1 << number, earlierBit: earlier.map { 1 << $0 } ?? 0))
        }
    }

    func steps(from state: State) -> [Step] {
        var steps: [Step] = state.cluster.dueSteps(in: graph).map { Step(step: $0) }
        for event in events where state.spent & (event.bit | event.earlierBit) == event.earlierBit {
            func allow(_ step: ModelStep) { steps.append(Step(step: step, cost: event.bit)) }
            for choice in event.choices {
                switch choice {
                case .step(let step): allow(step)
                // Nobody can tell whether a message was lost before it became the oldest.
                case .drop: state.cluster.forEachMessage { if $2 == 0 { allow(.drop(from: $0, to: $1, position: 0)) } }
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
        return graph.vertices[edge.target].term <= termMax ? next : nil
    }

    func fingerprint(of state: State) -> UInt64 {
        var hasher: StateHasher = StateHasher()
        hasher.add(state.spent)
        state.cluster.add(to: &hasher)
        return hasher.value
    }

    func violation(in state: State) -> String? { state.cluster.violation }
}
