import Exploration
import Testing

// Other builds cannot compare the states of nodes.
#if DEBUG || PLANTED_BUGS
    @Suite struct RaftScenarioTests {
        static let tiny: [(opening: String, events: String)] = [
            ("cluster voters=1,2 slow-disks=2 pre-vote=off", "timeout 1; timeout 2|restart 2"),
            ("cluster voters=1,2; timeout 1; settle", "propose 2 a; fence 2; drop|reorder"),
            ("cluster voters=1,2,3; timeout 1; settle; crash 1; give-up 3", "give-up 2; succeed 2; succeed 3"),
            ("cluster voters=1 joiners=2 pre-vote=off; timeout 1; add-voter 1 2", "announce 2|propose 1 a; timeout 2"),
            ("cluster voters=1,2,3; timeout 1; settle", "propose 1 a; read 1|read 2"),
            ("cluster voters=1,2; timeout 1; settle; read 2", "retry-reads 2; propose 1 a; read 2"),
            ("cluster voters=1,2; timeout 1; settle", "propose 1 a; lose-store 2; tick 1"),
            ("cluster voters=1 learners=2,3; timeout 1; settle", "takeover 2 2,3; propose 1 a|restart 2"),
            ("cluster voters=1,2 slow-disks=2 appends=small; timeout 1; settle", "set-voters 1 1; propose 1 a; delay|tear 2"),
        ]

        /// In another order, other paths stand for the states. If equal fingerprints hid a difference, the numbers could differ.
        @Test(arguments: tiny)
        func `tiny bounds hold no violation, and the same states in either order`(opening: String, events: String) {
            let result: SearchResult<String> = RaftScenario("tiny", opening: opening, events: events).explore(statesMax: 10_000)
            #expect(result.isExhausted && result.states > 50, "\(result.path?.joined(separator: "\n") ?? "")")
            let reversed: String = events.split(separator: ";").reversed().joined(separator: ";")
            #expect(RaftScenario("tiny", opening: opening, events: reversed).explore(statesMax: 10_000).states == result.states)
        }

        @Test func `every named scenario begins without a violation`() {
            for scenario in RaftScenario.all { #expect(scenario.explore(statesMax: 20).states == 20, "\(scenario.name)") }
        }

        @Test func `an opening that cannot be played fails its scenario`() {
            let scenario = RaftScenario("wrong", opening: "cluster voters=1,2; deliver 1 2", events: "tick 1")
            #expect(scenario.explore(statesMax: 20).path == ["cluster voters=1,2", "deliver 1 2"])
        }

        @Test(arguments: [RaftScenario.Delivery.single, .exchanges])
        func `a violation prints as a script that repeats it`(delivery: RaftScenario.Delivery) throws {
            let opening: String = "cluster voters=1,2; timeout 1; settle; propose 2 a; delay 2 1"
            let scenario = RaftScenario("twice", opening: opening, events: "propose 2 a", delivery: delivery)
            let script: [String] = try #require(scenario.explore(statesMax: 1000).path)
            #expect(script.last == "    VIOLATION: write a is applied twice")
            #expect(try InteractionScript.run(script) == script)
        }
    }
#endif
