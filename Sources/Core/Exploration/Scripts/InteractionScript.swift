import EtcdBase
import Raft

package struct ScriptMistake: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Runs a text of steps, and writes below each one, indented, the messages that were sent and the statuses that have changed.
///
/// The first line is a `ModelLayout`, and `#` begins a line of comment. Besides each `ModelStep` there are two abbreviations: `settle` delivers and
/// persists until nothing is left, among all members or among those named, and `drop-all` loses what is under way from or to a member.
package struct InteractionScript {
    let layout: ModelLayout
    let graph: MemberGraph
    private(set) var cluster: ModelCluster

    private static let settleRoundsMax: Int = 100

    init(_ layout: ModelLayout) { (self.layout, graph, cluster) = (layout, MemberGraph(layout), ModelCluster(layout)) }

    /// Returns the script with what has happened in place of its indented lines. It passes if that changes nothing.
    package static func run(_ lines: [String]) throws(ScriptMistake) -> [String] {
        var script: InteractionScript?
        var result: [String] = []
        for (number, line) in zip(1..., lines) where line.first?.isWhitespace != true {
            result.append(line)
            guard !line.isEmpty, line.first != "#" else { continue }
            do throws(ScriptMistake) {
                if let output = try script?.perform(line.scriptWords) {
                    result += output.map { "    " + $0 }
                } else {
                    script = InteractionScript(try ModelLayout(line.scriptWords))
                }
            } catch {
                throw ScriptMistake("line \(number), `\(line)`: \(error)")
            }
        }
        return result
    }

    /// Nothing happens after a violation.
    mutating func perform(_ words: [String]) throws(ScriptMistake) -> [String] {
        guard cluster.violation == nil else { return [] }
        let before: [Int] = cluster.members
        var output: [String] =
            switch (words[0], words.count) {
            case ("settle", 1): try settle(layout.members)
            case ("settle", _): try settle(try words.dropFirst().map(layout.member))
            case ("drop-all", 2): try dropAll(of: try layout.member(words[1]))
            default: try take(try ModelStep(words, in: layout))
            }
        for (old, new) in zip(before, cluster.members) where old != new {
            let status: String = graph.replay(new).scriptText
            if status != graph.replay(old).scriptText { output.append("\(graph.vertices[new].id): \(status)") }
        }
        return output + (cluster.violation.map { ["VIOLATION: \($0)"] } ?? [])
    }

    private mutating func settle(_ members: [MemberID]) throws(ScriptMistake) -> [String] {
        var output: [String] = []
        for _ in 0..<Self.settleRoundsMax {
            let steps: [ModelStep] = cluster.dueSteps(in: graph).filter { step in
                switch step {
                case .act(let id, _): members.contains(id)
                case .deliver(let from, let to, _), .drop(let from, let to, _), .delay(let from, let to), .release(let from, let to):
                    members.contains(from) && members.contains(to)
                }
            }
            guard !steps.isEmpty, cluster.violation == nil else { return output }
            for step in steps where cluster.violation == nil { output += effects(of: step) }
        }
        throw ScriptMistake("messages are still under way after \(Self.settleRoundsMax) rounds; deliver them one by one")
    }

    private mutating func dropAll(of member: MemberID) throws(ScriptMistake) -> [String] {
        var steps: [ModelStep] = []
        cluster.forEachMessage { from, to, _ in if from == member || to == member { steps.append(.drop(from: from, to: to, position: 0)) } }
        var output: [String] = []
        for step in steps { output += try take(step) }
        return output
    }

    /// Also names the message that the step is about.
    private mutating func take(_ step: ModelStep) throws(ScriptMistake) -> [String] {
        let transit: MemberGraph.Transit?
        switch step {
        case .act: return effects(of: step)
        case .deliver(let from, let to, let position), .drop(let from, let to, let position):
            transit = cluster.place(from: from, to: to, position: position).map { cluster.network[$0] }
        case .delay(let from, let to): transit = cluster.place(from: from, to: to, position: 0).map { cluster.network[$0] }
        case .release(let from, let to): transit = cluster.delayedPlace(from: from, to: to).map { cluster.delayed[$0] }
        }
        guard let transit else { throw ScriptMistake("no such message is under way") }
        return ["(\(text(of: transit)))"] + effects(of: step)
    }

    private mutating func effects(of step: ModelStep) -> [String] {
        guard let edge = cluster.take(step, in: graph) else { return [] }
        let id: MemberID = graph.vertices[edge.target].id
        var output: [String] = edge.sent.map(text)
        output += edge.effects.served.map { "\(id) serves read \($0.context) at entry \($0.index)" }
        output += edge.effects.refusals.map { "\(id) refuses \($0.kind) from \($0.from): \($0.reason)" }
        return output + (edge.effects.failure.map { ["\(id) refuses: \($0)"] } ?? [])
    }

    private func text(of transit: MemberGraph.Transit) -> String {
        "\(transit.from)>\(transit.to) \(graph.packets[Int(transit.packet)].message.scriptText)"
    }
}
