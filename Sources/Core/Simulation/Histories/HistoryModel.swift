import Cluster
import EtcdBase
import EtcdWire
import Exploration

/// Explores `Situation` and `Disputes` in every order of an operator's steps. They get the facts that the transport would give them, and the checks
/// know what has really happened.
package struct HistoryModel: ExplorableModel, ExplorableScenario {
    package enum Step {
        case startOrStop(Int)
        /// Both other machines at once.
        case startOrStopOthers
        case write(at: Int)
        case force(Int)
        case wipeFirst
        case restoreFirst
        case bootImage
        /// The first member adds a voter on a machine that does not run.
        case add(Int)
        /// Dials in this direction fail. Only one link is cut at a time.
        case cut(from: Int, to: Int)
        case mend
    }

    package let name: String
    private let others: MemberHistory.Program
    private let stepsMax: Int
    private static let machines: Int = 4
    private static let historiesMax: Int = 3

    package static let all: [HistoryModel] = [
        HistoryModel(name: "histories", others: .current, stepsMax: 9),
        HistoryModel(name: "histories-with-upstream", others: .upstream, stepsMax: 9),
    ]

    package init(name: String, others: MemberHistory.Program, stepsMax: Int) {
        self.name = name
        self.others = others
        self.stepsMax = stepsMax
    }

    package var bounds: [String] {
        ["3 voters and a spare machine; \(stepsMax) steps, of which 2 wipe, restore, force or boot an image; one link cut in one direction"]
    }

    package var initialState: ModelMachines { ModelMachines(machines: Self.machines, others: others) }

    package func explore(statesMax: Int) -> SearchResult<String> { search(statesMax: statesMax).described { $0.map { "\($0)" } } }

    package func steps(from state: ModelMachines) -> [Step] {
        guard state.stepsTaken < stepsMax else { return [] }
        var steps: [Step] = (0..<Self.machines).map(Step.startOrStop)
        steps += [.startOrStopOthers, .write(at: 0), .write(at: 1), .add(1), .add(3), .cut(from: 0, to: 1), .cut(from: 1, to: 0), .mend]
        if state.histories.count < Self.historiesMax { steps += [.force(0), .force(1), .wipeFirst, .restoreFirst, .bootImage] }
        return steps
    }

    package func apply(_ step: Step, to state: ModelMachines) -> ModelMachines? {
        var next: ModelMachines = state
        switch step {
        case .startOrStop(let address):
            guard state.disks[address] != nil else { return nil }
            next.running.formSymmetricDifference([address])
        case .startOrStopOthers: next.running.formSymmetricDifference([1, 2])
        case .write(let address):
            guard serves(address, state) else { return nil }
            next.write(at: address)
        case .force(let address):
            guard state.disks[address]?.facts.program == .current else { return nil }
            next.force(address)
        case .wipeFirst: next.wipeFirst()
        case .restoreFirst: next.restoreFirst()
        case .bootImage: next.bootImage()
        case .add(let address):
            guard !state.running.contains(address), state.disks[0]?.addresses.values.contains(address) == false else { return nil }
            // The stand-in for Raft lets nobody catch up.
            guard state.quorum(of: 0).count == state.disks[0]?.facts.voters.count, serves(0, state) else { return nil }
            next.add(address, through: 0)
        case .cut(let from, let to): next.cut = ModelMachines.Link(from: from, to: to)
        case .mend: next.cut = nil
        }
        next.stepsTaken += 1
        settle(&next)
        return next
    }

    private func serves(_ address: Int, _ state: ModelMachines) -> Bool { !state.quorum(of: address).isEmpty && state.verdicts()[address] == nil }

    private func settle(_ state: inout ModelMachines) {
        while state.violation == nil {
            let verdicts: [Int: Verdict] = state.verdicts()
            let final: [Int: Verdict] = verdicts.filter { if case .wait = $0.value { false } else { true } }
            state.violation = verdicts.keys.ordered().compactMap { objection(toStopping: $0, in: state) }.first
            guard !final.isEmpty else {
                state.violation = state.violation ?? split(in: state, waiting: Set(verdicts.keys))
                return
            }
            for (address, verdict) in final { state.obey(verdict, at: address) }
        }
    }

    // MARK: The checks

    /// The founded history and a recovery with a write give way only to another recovery with a write, which is not one of their ancestors.
    private func objection(toStopping address: Int, in state: ModelMachines) -> String? {
        guard let own = state.disks[address]?.history, !state.quorum(of: address).isEmpty else { return nil }
        let history: ModelMachines.History = state.histories[own]
        guard history.hasWritten, history.beginning == .founded || history.beginning == .recovery else { return nil }
        // A forced start of an empty member has recovered nothing.
        guard state.disks[address]?.facts.isBlank == false else { return nil }
        let hasSuccessor: Bool = state.histories[(own + 1)...].contains { $0.beginning == .recovery && $0.hasWritten }
        return hasSuccessor ? nil : "machine \(address) is stopped, although no later recovery has acknowledged a write"
    }

    /// No history serves beside another one at the address of one of its members.
    private func split(in state: ModelMachines, waiting: Set<Int>) -> String? {
        guard state.cut == nil else { return nil }
        for (link, _) in state.dials {
            guard let caller = state.disks[link.from], let answerer = state.disks[link.to], caller.history != answerer.history else { continue }
            let bothServe: Bool = [link.from, link.to].allSatisfy { !state.quorum(of: $0).isEmpty && !waiting.contains($0) }
            // Only a removal stops an upstream member, and only a single voter can tell that it is of another history.
            let other: ModelMachines.History = state.histories[answerer.history]
            let goesOn: Bool = other.beginning == .recovery && other.hasWritten || answerer.facts.voters.count > 1
            let isBeyondReach: Bool = caller.facts.program == .upstream && goesOn
            if bothServe, !isBeyondReach { return "machine \(link.from) dials machine \(link.to), and both serve different histories" }
        }
        return nil
    }

    package func violation(in state: ModelMachines) -> String? { state.violation }

    /// The search is breadth first, so a state is first reached with the most steps left.
    package func fingerprint(of state: ModelMachines) -> UInt64 {
        var hasher = StateHasher()
        hasher.add(state.running.map { UInt64($0) }.ordered())
        hasher.add(state.cut.map { [UInt64($0.from), UInt64($0.to)] } ?? [])
        for history in state.histories { hasher.add(flags: [history.hasWritten, history.beginning == .recovery, history.beginning == .image]) }
        for case let disk? in state.disks {
            let facts: MemberHistory = disk.facts
            hasher.add([UInt64(disk.history), facts.id.rawValue, facts.directory ?? 0])
            hasher.add(flags: [facts.isBlank, facts.isFenced])
            hasher.add(facts.descent.encoded())
            for ids in [facts.voters, facts.removed ?? [], disk.forcedOut] { hasher.add(ids.map(\.rawValue).ordered()) }
            hasher.add(disk.addresses.values.map { UInt64($0) }.ordered())
        }
        return hasher.value
    }
}
