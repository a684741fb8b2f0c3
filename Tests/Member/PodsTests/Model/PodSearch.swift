@testable import Pods

/// Visits every state that a scenario can reach: first those without an event, then those after one event, and so on.
struct PodSearch {
    struct Violation: CustomStringConvertible {
        let invariant: PodInvariant
        /// The events after the opening. No trace to the same state has fewer events.
        let events: [PodEvent]
        let trace: [String]

        var description: String { "\(invariant) is violated after:\n" + trace.joined(separator: "\n") }
    }

    private struct Node {
        let world: PodWorld
        let origin: (node: Int, step: PodModel.Step)?
        /// The nodes that lead to this node by a step other than an event.
        var predecessors: [Int] = []
        var isAtRest = false
        var canRest = false
    }

    /// A search that needs more states has found pods that create members or clusters without end, or has too wide a scenario.
    private static let statesMax = 500_000
    private static let remediesMax = 4

    private let model: PodModel
    private var nodes: [Node] = []
    private var indexes: [PodWorld: Int] = [:]
    private var repairable: Set<PodWorld> = []
    private(set) var violations: [Violation] = []
    /// Every state within the scenario's bounds was visited.
    private(set) var isComplete = false

    var states: Int { nodes.count }

    init(_ scenario: PodScenario, mistake: PodMistake? = nil, violationsMax: Int = 1) {
        model = PodModel(scenario, mistake: mistake)
        guard let start = model.open() else { return }
        add(start, from: nil)
        var layer = 0..<0
        for _ in 0...scenario.eventsMax {
            for node in layer where nodes[node].world.violation == nil { addEvents(after: node) }
            var node = layer.upperBound
            while node < nodes.count {
                guard violations.count < violationsMax, nodes.count < Self.statesMax else { return }
                expand(node)
                node += 1
            }
            layer = layer.upperBound..<node
            checkRest(of: layer)
        }
        isComplete = true
    }

    @discardableResult
    private mutating func add(_ world: PodWorld, from origin: (node: Int, step: PodModel.Step)?) -> Int {
        if let known = indexes[world] { return known }
        indexes[world] = nodes.count
        nodes.append(Node(world: world, origin: origin))
        return nodes.count - 1
    }

    private mutating func addEvents(after node: Int) {
        var world = nodes[node].world
        if nodes[node].isAtRest, model.isHealthy(world) { world.facts.endPermissions() }
        for event in model.scenario.events { add(model.taking(.event(event), in: world), from: (node, .event(event))) }
    }

    private mutating func expand(_ node: Int) {
        let world = nodes[node].world
        if let invariant = world.violation {
            nodes[node].canRest = true
            return report(invariant, at: node)
        }
        let steps = model.steps(in: world)
        for step in steps {
            let next = add(model.taking(step, in: world), from: (node, step))
            nodes[next].predecessors.append(node)
            if nodes[next].canRest { nodes[node].canRest = true }
        }
        guard steps.isEmpty else { return }
        nodes[node].isAtRest = true
        nodes[node].canRest = true
        if !isRepairable(world, remedies: Self.remediesMax) { report(.wayOut, at: node) }
    }

    /// Finds a state from which the pods keep taking steps in every order.
    private mutating func checkRest(of layer: Range<Int>) {
        var pending = layer.filter { nodes[$0].canRest }
        while let node = pending.popLast() {
            for earlier in nodes[node].predecessors where !nodes[earlier].canRest {
                nodes[earlier].canRest = true
                pending.append(earlier)
            }
        }
        if let restless = layer.first(where: { !nodes[$0].canRest }) { report(.wayOut, at: restless) }
    }

    private mutating func isRepairable(_ world: PodWorld, remedies: Int) -> Bool {
        if model.isHealthy(world) || repairable.contains(world) { return true }
        guard remedies > 0 else { return false }
        for remedy in advice(in: world) {
            guard let next = model.rest(model.taking(.event(remedy), in: world)), isRepairable(next, remedies: remedies - 1) else { continue }
            repairable.insert(world)
            return true
        }
        return false
    }

    /// What the operator may do: scale up, or follow the message of a waiting pod. Giving up the data is allowed only if no voter's data is left.
    private func advice(in world: PodWorld) -> [PodEvent] {
        var remedies: [PodEvent] = world.replicas < PodWorld.podNumbers.count ? [.scale(PodWorld.podNumbers.count)] : []
        for number in PodWorld.podNumbers where world.pods[number].exists {
            let reason = model.decisions.decision(for: PodView(of: number, in: world)).reasonToWait
            if reason.contains("recovery.lostCluster=") { remedies.append(.request(.lostCluster)) }
            if reason.hasPrefix("no voter's data is left, and the release has no backups") { remedies.append(.request(.startEmpty)) }
            if reason.contains("then delete the claim") { remedies.append(.loseVolume(number)) }
            if reason.contains("kubectl delete pod --now") { remedies.append(.deletePod(number)) }
        }
        return remedies
    }

    private mutating func report(_ invariant: PodInvariant, at last: Int) {
        var events: [PodEvent] = []
        var trace: [String] = []
        var node = last
        while let origin = nodes[node].origin {
            if case .event(let event) = origin.step { events.append(event) }
            trace.append(describe(origin.step, from: nodes[origin.node].world, to: nodes[node].world))
            node = origin.node
        }
        violations.append(Violation(invariant: invariant, events: events.reversed(), trace: trace.reversed()))
    }

    private func describe(_ step: PodModel.Step, from before: PodWorld, to after: PodWorld) -> String {
        let changes = model.decisions.changes(from: before.record, to: after.record)
        return (["\(step)"] + changes).joined(separator: "; ")
    }
}
