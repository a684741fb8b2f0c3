/// A model with its bounds, under a name.
package protocol ExplorableScenario: Sendable {
    var name: String { get }
    /// For people, one line each.
    var bounds: [String] { get }
    /// The path to a violation is given as the lines of a script.
    func explore(statesMax: Int) -> SearchResult<String>
}

/// `etcd-sim explore`. Its caller prints.
package struct ExploreCommand {
    private let scenarios: [any ExplorableScenario]
    private let statesMax: Int

    package init(_ scenarios: [any ExplorableScenario], statesMax: Int = 20_000_000) {
        self.scenarios = scenarios
        self.statesMax = statesMax
    }

    private var usage: String {
        "etcd-sim explore [SCENARIO] [--bug NAME], where SCENARIO is one of \(scenarios.map(\.name).joined(separator: ", "))"
    }

    /// Returns the exit status: 1 if a rule is broken or a search is incomplete, 2 for a mistake in the arguments.
    package func run(_ arguments: ArraySlice<String>, plant: (String) -> Void, say: (String) -> Void, complain: (String) -> Void) -> Int32 {
        var rest: ArraySlice<String> = arguments.flatMap { $0.split(separator: "=", maxSplits: 1).map(String.init) }[...]
        var chosen: [any ExplorableScenario] = []
        while let argument = rest.popFirst() {
            if let scenario = scenarios.first(where: { $0.name == argument }) {
                chosen.append(scenario)
            } else if argument == "--bug", let bug = rest.popFirst() {
                plant(bug)
            } else if argument == "--help" || argument == "-h" {
                say("usage: \(usage)")
                return 0
            } else {
                complain("\(argument): write \(usage)")
                return 2
            }
        }
        #if DEBUG || PLANTED_BUGS
            return (chosen.isEmpty ? scenarios : chosen).allSatisfy { passes($0, say: say) } ? 0 : 1
        #else
            complain("this build cannot compare states; build with `-Xswiftc -DPLANTED_BUGS`")
            return 2
        #endif
    }

    private func passes(_ scenario: any ExplorableScenario, say: (String) -> Void) -> Bool {
        say(([scenario.name] + scenario.bounds).joined(separator: "\n    "))
        let result: SearchResult<String> = scenario.explore(statesMax: statesMax)
        let size: String = "    \(result.states) states, depth \(result.depth)"
        switch result.end {
        case .exhausted:
            say("\(size): exhausted, no violation")
            return true
        case .tooManyStates: say("\(size): not exhausted; lower the bounds")
        case .violation(let text, let script): say((["\(size): VIOLATION: \(text)", ""] + script).joined(separator: "\n"))
        }
        return false
    }
}
