import EtcdBase
import EtcdWire
import Exploration
import Histories

/// Explores `HistoryRule` in every order of an operator's steps. The rules get the facts that the transport would give them, and the checks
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
        case isolateFirst
        /// An address or a host name moves to another machine.
        case moveAddress(of: Int, to: Int)
        case mend
        case makeSecondCluster(fromSnapshot: Bool)
        /// From now on, `--force-new-cluster` is set at every start of every member.
        case shareForceFlag
        /// Stops all machines. The following steps start them in any order.
        case powerCut
        /// Puts the first machine's previous data directory back.
        case undo
        /// `etcdctl cluster keep` for the side of this machine.
        case keep(Int)
    }

    package let name: String
    private let others: MemberHistory.Program
    private let stepsMax: Int
    /// A client at every member writes as soon as it can.
    private let hasWriters: Bool
    private static let machines: Int = 5
    private static let historiesMax: Int = 3

    package static let all: [HistoryModel] = [
        HistoryModel(name: "histories", others: .current, stepsMax: 5),
        HistoryModel(name: "histories-with-writers", others: .current, stepsMax: 5, hasWriters: true),
        HistoryModel(name: "histories-with-upstream", others: .upstream, stepsMax: 5),
    ]

    package init(name: String, others: MemberHistory.Program, stepsMax: Int, hasWriters: Bool = false) {
        self.name = name
        self.others = others
        self.stepsMax = stepsMax
        self.hasWriters = hasWriters
    }

    package var bounds: [String] {
        ["3 voters and 2 spare machines; \(stepsMax) steps, of which 2 wipe, restore, force, copy or boot an image; one moved address"]
    }

    package var initialState: ModelMachines { ModelMachines(machines: Self.machines, others: others) }

    package func explore(statesMax: Int) -> SearchResult<String> { search(statesMax: statesMax).described { $0.map { "\($0)" } } }

    package func steps(from state: ModelMachines) -> [Step] {
        guard state.stepsTaken < stepsMax else { return [] }
        var steps: [Step] = (0..<Self.machines).map(Step.startOrStop)
        steps += [.startOrStopOthers, .write(at: 0), .write(at: 1), .add(1), .add(3), .cut(from: 0, to: 1), .cut(from: 1, to: 0), .mend]
        steps += [.isolateFirst, .shareForceFlag, .powerCut, .undo, .keep(0), .keep(1)]
        if state.disks[4] != nil { steps += [.moveAddress(of: 0, to: 3), .moveAddress(of: 3, to: 0), .moveAddress(of: 4, to: 1)] }
        guard state.histories.count < Self.historiesMax else { return steps }
        steps += [.force(0), .force(1), .wipeFirst, .restoreFirst, .bootImage]
        if state.disks[3] == nil { steps += [.makeSecondCluster(fromSnapshot: true), .makeSecondCluster(fromSnapshot: false)] }
        return steps
    }

    package func apply(_ step: Step, to state: ModelMachines) -> ModelMachines? {
        var next: ModelMachines = state
        switch step {
        case .startOrStop(let address):
            guard state.disks[address] != nil else { return nil }
            startOrStop(address, &next)
        case .startOrStopOthers: for address in 1...2 { startOrStop(address, &next) }
        case .write(let address):
            guard serves(address, state) else { return nil }
            next.write(at: address)
        case .force(let address):
            guard state.disks[address]?.facts.program == .current else { return nil }
            next.start(address, withForceFlag: true)
        case .wipeFirst: next.wipeFirst()
        case .restoreFirst: next.restoreFirst()
        case .bootImage: next.bootImage()
        case .add(let address):
            guard !state.running.contains(address), state.disks[0]?.addresses.values.contains(address) == false else { return nil }
            // The stand-in for Raft lets nobody catch up.
            guard state.quorum(of: 0).count == state.disks[0]?.facts.voters.count, serves(0, state) else { return nil }
            next.add(address, through: 0)
        case .cut(let from, let to): next.cut = ModelMachines.Link(from: from, to: to)
        case .isolateFirst: next.isFirstIsolated = true
        case .moveAddress(let from, let to): next.movedAddress = ModelMachines.Link(from: from, to: to)
        case .mend:
            next.cut = nil
            next.movedAddress = nil
            next.isFirstIsolated = false
        case .makeSecondCluster(let fromSnapshot): next.makeSecondCluster(fromSnapshot: fromSnapshot)
        case .shareForceFlag: next.isFlagShared = true
        case .powerCut: for address in state.running { next.stop(address) }
        case .undo:
            guard let original = state.original else { return nil }
            next.boot(0, from: original)
        case .keep(let address):
            guard next.keepSide(of: address) else { return nil }
        }
        next.stepsTaken += 1
        let serving: [Int] = settle(&next)
        if hasWriters {
            for address in serving { next.write(at: address) }
            settle(&next)
        }
        return next
    }

    private func startOrStop(_ address: Int, _ state: inout ModelMachines) {
        if state.running.contains(address) { state.stop(address) } else { state.start(address, withForceFlag: state.isFlagShared) }
    }

    private func serves(_ address: Int, _ state: ModelMachines) -> Bool { !state.quorum(of: address).isEmpty && state.verdicts()[address] == .goOn }

    /// Lets the members react until nothing changes. Returns the machines that serve.
    @discardableResult
    private func settle(_ state: inout ModelMachines) -> [Int] {
        for _ in 0..<20 where state.violation == nil {
            let verdicts: [(key: Int, value: Verdict)] = state.verdicts().ordered { $0.key < $1.key }
            state.violation = verdicts.filter { $0.value != .goOn }.compactMap { state.objection(toStopping: $0.key) }.first
            state.violation = state.violation ?? verdicts.compactMap { state.objection(toKeptMember: $0.key, getting: $0.value) }.first
            let earlier: ModelMachines = state
            let changes: [Bool] = verdicts.map { state.obey($0.value, at: $0.key, decidedIn: earlier) }
            guard !changes.contains(true) else { continue }
            let serving: [Int] = verdicts.filter { $0.value == .goOn && !state.quorum(of: $0.key).isEmpty }.map(\.key)
            let entering: [Int] = serving.filter { !state.inService.contains($0) && state.disks[$0]?.facts.isProvisional == false }
            state.violation = state.violation ?? entering.compactMap(state.objection(toServing:)).first
            state.inService.formUnion(entering)
            guard entering.isEmpty else { continue }
            let reporting: Set<Int> = reportSplitBrain(&state)
            state.violation = state.violation ?? state.objectionToUndo ?? state.objection(toReportsBy: reporting)
            return serving
        }
        state.violation = state.violation ?? "the members never come to rest"
        return []
    }

    /// Returns the machines that report split brain. They remember the other side.
    private func reportSplitBrain(_ state: inout ModelMachines) -> Set<Int> {
        let all: [MemberHistory?] = state.disks.indices.map(state.facts)
        var reporting: Set<Int> = []
        for address in state.inService {
            guard let others = state.evidence(at: address, among: all)?.splitBrain, !others.isEmpty, let disk = state.disks[address] else { continue }
            reporting.insert(address)
            state.disks[address]?.rivals = Set(disk.rivals + others.filter(\.peer.isRecovery).map(\.peer.fingerprint)).ordered()
        }
        return reporting
    }

    package func violation(in state: ModelMachines) -> String? { state.violation }

    /// The search is breadth first, so a state is first reached with the most steps left.
    package func fingerprint(of state: ModelMachines) -> UInt64 {
        var hasher = StateHasher()
        for machines in [state.running, state.inService] { hasher.add(machines.map { UInt64($0) }.ordered()) }
        for link in [state.cut, state.movedAddress] { hasher.add(link.map { [UInt64($0.from), UInt64($0.to)] } ?? []) }
        hasher.add(flags: [state.isFirstIsolated, state.isFlagShared, state.violation != nil])
        hasher.add(state.histories.map(\.beginning.rawValue))
        for case let disk? in state.disks + [state.original] {
            let facts: MemberHistory = disk.facts
            hasher.add([UInt64(disk.history), facts.id.rawValue, facts.directory ?? 0])
            hasher.add(flags: [facts.isBlank, facts.isFenced, disk.hadForceFlag])
            hasher.add([disk.supersededAt?.rawValue ?? 0] + disk.rivals)
            for fingerprints in [disk.fencedBy, disk.overruledRivals] { hasher.add(fingerprints) }
            hasher.add(facts.descent.encoded())
            for ids in [facts.voters, facts.removed ?? [], disk.forcedOut] { hasher.add(ids.map(\.rawValue).ordered()) }
            hasher.add(disk.addresses.values.map { UInt64($0) }.ordered())
        }
        return hasher.value
    }
}
