import EtcdBase

/// A system whose states can be listed. It decides which steps are possible and what is a violation; the search decides nothing but their order.
package protocol ExplorableModel {
    associatedtype State
    associatedtype Step

    var initialState: State { get }
    /// Those within the model's bounds, always in the same order.
    func steps(from state: State) -> [Step]
    /// Nil if the step has no effect, or leads out of the bounds.
    func apply(_ step: Step, to state: State) -> State?
    /// States with the same fingerprint count as one, so it must cover all that can affect a later step or a violation.
    func fingerprint(of state: State) -> UInt64
    func violation(in state: State) -> String?
}

package struct SearchResult<Step> {
    package enum End {
        /// Every state within the bounds keeps the rules.
        case exhausted
        case tooManyStates
        /// No shorter path breaks a rule.
        case violation(String, path: [Step])
    }

    package var states: Int
    /// The number of steps to the farthest state.
    package var depth: Int
    package var end: End

    /// The same result, with the path to a violation as lines of text.
    package func described(by describe: ([Step]) -> [String]) -> SearchResult<String> {
        let described: SearchResult<String>.End =
            switch end {
            case .exhausted: .exhausted
            case .tooManyStates: .tooManyStates
            case .violation(let text, let path): .violation(text, path: describe(path))
            }
        return SearchResult<String>(states: states, depth: depth, end: described)
    }
}

/// How a state was first reached: from which one, and by which of its steps.
private typealias Arrival = (parent: Int32, choice: Int32)

extension ExplorableModel {
    /// Visits the states breadth first. Of those that it has left it keeps only the fingerprint and the arrival.
    package func search(statesMax: Int) -> SearchResult<Step> {
        if let text = violation(in: initialState) { return SearchResult(states: 1, depth: 0, end: .violation(text, path: [])) }
        var seen: Set<UInt64> = [fingerprint(of: initialState)]
        var arrivals: [Arrival] = [(0, 0)]
        var level: [State] = [initialState]
        var depth: Int = 0
        while !level.isEmpty {
            var following: [State] = []
            depth += 1
            for (number, state) in zip((arrivals.count - level.count)..., level) {
                for (choice, step) in steps(from: state).enumerated() {
                    guard let next = apply(step, to: state) else { continue }
                    if let text = violation(in: next) {
                        return SearchResult(states: seen.count, depth: depth, end: .violation(text, path: path(to: number, arrivals) + [step]))
                    }
                    guard seen.insert(fingerprint(of: next)).inserted else { continue }
                    guard seen.count <= statesMax else { return SearchResult(states: statesMax, depth: depth, end: .tooManyStates) }
                    arrivals.append((Int32(number), Int32(choice)))
                    following.append(next)
                }
            }
            level = following
        }
        return SearchResult(states: seen.count, depth: depth - 1, end: .exhausted)
    }

    private func path(to number: Int, _ arrivals: [Arrival]) -> [Step] {
        let numbers: [Int] = sequence(first: number) { Int(arrivals[$0].parent) }.prefix { $0 != 0 }
        var state: State = initialState
        return numbers.reversed().map { number in
            let step: Step = steps(from: state)[Int(arrivals[number].choice)]
            guard let next = apply(step, to: state) else { preconditionFailure("the model is not deterministic") }
            state = next
            return step
        }
    }
}
