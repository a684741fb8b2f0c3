import EtcdBase

/// A cluster, and the bounds of what may happen to it. Deliveries and disk writes are not bounded, and may be delayed for ever, as by a partition.
package struct RaftScenario: ExplorableScenario {
    package enum Delivery: Sendable {
        /// Each message is a step.
        case single
        /// In one step, two members exchange messages until none is left between them. That leaves out orders, and so allows more members and events.
        case exchanges
    }

    package let name: String
    /// The lines of a script that leads to the first state.
    let opening: [String]
    /// Each line allows one step, at any time: one of those that `|` separates. `drop` loses any message, and `reorder` lets any message overtake
    /// the earlier ones on its link. `delay` lets any message arrive at any later time. `deliver` lets a single message arrive,
    /// also where delivery is by exchanges.
    let events: [String]
    /// Needed where a split election repeats by itself.
    let termMax: UInt64?
    let delivery: Delivery

    /// In `opening` and `events`, a semicolon ends a line.
    package init(_ name: String, opening: String, events: String, termMax: UInt64? = nil, delivery: Delivery = .single) {
        func lines(_ text: String) -> [String] { text.split(separator: ";").map { $0.scriptWords.joined(separator: " ") } }
        (self.name, self.opening, self.events, self.termMax) = (name, lines(opening), lines(events), termMax)
        self.delivery = delivery
    }

    package var bounds: [String] {
        var lines: [String] = ["after: " + opening.joined(separator: "; "), "each at most once: " + events.joined(separator: "; ")]
        if let termMax { lines.append("terms up to \(termMax)") }
        if delivery == .exchanges { lines.append("messages arrive in whole exchanges between two members") }
        return lines
    }

    package func explore(statesMax: Int) -> SearchResult<String> {
        let model: RaftModel
        do throws(ScriptMistake) { model = try RaftModel(self) } catch {
            // An opening names messages, which a changed node may no longer send.
            return SearchResult(states: 0, depth: 0, end: .violation("the scenario cannot be played: \(error)", path: opening))
        }
        return model.search(statesMax: statesMax).described { path in
            do throws(ScriptMistake) { return try InteractionScript.run(opening + model.singleSteps(of: path).map(\.scriptText)) } catch {
                preconditionFailure("the violation in scenario \(name) cannot be repeated: \(error)")
            }
        }
    }
}
