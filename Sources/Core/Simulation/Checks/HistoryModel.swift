import Cluster
import EtcdBase
import EtcdWire
import Exploration

/// Explores `Disputes`: some members of a cluster lose their disks, or are restored or forced, and begin a younger history at their addresses.
///
/// Raft and the transport are left out. A history has a leader while most of its voters run, and two members meet when an older one dials a younger one.
package struct HistoryModel: ExplorableModel, ExplorableScenario {
    package enum Step {
        case startOrStop(UInt64)
        /// The younger history takes its first write.
        case write
        /// It was restored or forced, and not bootstrapped.
        case restore
        /// It adds a voter at a new address.
        case grow
        /// The answer or the question back may be lost, so each side learns in a step of its own.
        case learn(UInt64, from: UInt64)
        /// A fenced member reaches those to which it passes its fence on.
        case passOn
        /// So long that all which was said is forgotten.
        case wait
    }

    package struct State {
        fileprivate var running: Set<UInt64> = []
        /// They are fenced, or have exited.
        fileprivate var ended: Set<UInt64> = []
        fileprivate var fencedWith: Set<UInt64> = []
        fileprivate var younger: [UInt64]
        fileprivate var isBlank: Bool = true
        fileprivate var rewoundAt: Int64 = 0
        fileprivate var disputes: [UInt64: Disputes] = [:]
        /// Stands for `disputes` in the fingerprint: by listener and speaker, all that a record is made of.
        fileprivate var told: [UInt64: [UInt64]] = [:]
    }

    package let name: String
    private let older: [UInt64]
    /// So many of them, from the first on, begin anew.
    private let anew: Int
    private let additionsMax: Int

    package static let all: [HistoryModel] = [
        HistoryModel(name: "one-of-three-anew", older: [1, 2, 3], anew: 1, additionsMax: 2),
        HistoryModel(name: "two-of-three-anew", older: [1, 2, 3], anew: 2, additionsMax: 1),
        HistoryModel(name: "one-of-four-anew", older: [1, 2, 3, 4], anew: 1, additionsMax: 1),
    ]

    package init(name: String, older: [UInt64], anew: Int, additionsMax: Int) {
        (self.name, self.older, self.anew, self.additionsMax) = (name, older, anew, additionsMax)
    }

    package var bounds: [String] { ["\(anew) of \(older.count) voters begin anew and add up to \(additionsMax); any starts, stops and meetings"] }
    package var initialState: State { State(younger: Array(older.prefix(anew))) }
    private var kept: [UInt64] { Array(older.dropFirst(anew)) }
    private var meetings: [Step] { kept.flatMap { old in older.prefix(anew).flatMap { [Step.learn(old, from: $0), .learn($0, from: old)] } } }

    package func explore(statesMax: Int) -> SearchResult<String> { search(statesMax: statesMax).described { $0.map { "\($0)" } } }

    package func steps(from state: State) -> [Step] { older.map(Step.startOrStop) + [.write, .restore, .grow, .passOn, .wait] + meetings }

    private func isLed(younger isYounger: Bool, _ state: State) -> Bool {
        state.running.subtracting(state.ended).intersection(isYounger ? state.younger : kept).count * 2 > (isYounger ? state.younger : older).count
    }

    private func report(of id: UInt64, _ state: State) -> Sitepb.MemberState {
        let isYounger: Bool = state.younger.contains(id)
        var own: Sitepb.MemberState = Sitepb.MemberState()
        (own.id, own.members, own.lastTerm) = (id, isYounger ? state.younger : older, 2)
        own.listed = own.members.map { member in .with { ($0.id, $0.peerURLs, $0.clientURLs) = (member, ["\(member)"], ["\(member)"]) } }
        (own.blank, own.lacksData) = (isYounger && state.isBlank, state.ended.contains(id))
        own.rewoundAt = isYounger ? state.rewoundAt : 0
        if isLed(younger: isYounger, state) { own.leader = isYounger ? older[0] : kept[0] }
        return own
    }

    package func apply(_ step: Step, to state: State) -> State? {
        var next: State = state
        switch step {
        case .startOrStop(let id):
            next.running.formSymmetricDifference([id])
            (next.disputes[id], next.told) = (nil, state.told.filter { $0.key >> 8 != id })
        case .write: next.isBlank = false
        case .restore:
            guard state.isBlank, state.told.isEmpty, state.younger.count == anew else { return nil }
            (next.isBlank, next.rewoundAt) = (false, 1)
        case .grow:
            guard isLed(younger: true, state), state.younger.count < anew + additionsMax else { return nil }
            next.younger.append(UInt64(100 + state.younger.count))
            next.running.formUnion(next.younger.suffix(1))
        case .passOn: next.ended.formUnion(state.fencedWith)
        case .wait: (next.disputes, next.told) = ([:], [:])
        case .learn(let id, let peer):
            guard state.running.isSuperset(of: [id, peer]), !state.ended.contains(id) else { return nil }
            let (own, theirs): (Sitepb.MemberState, Sitepb.MemberState) = (report(of: id, state), report(of: peer, state))
            var disputes: Disputes = state.disputes[id] ?? Disputes(origin: nil, patience: .seconds(3))
            let encounter: Encounter = Encounter(with: MemberID(peer), kept.contains(peer) ? .older(theirs) : .younger(theirs))
            disputes.note(encounter, leader: MemberID(own.leader), now: Instant(nanoseconds: 0))
            next.disputes[id] = disputes
            next.told[id << 8 | peer] = theirs.lacksData ? nil : [own.leader, theirs.leader, UInt64(theirs.members.count), theirs.blank ? 1 : 0]
            switch disputes.verdict(own, own.leader == 0 ? .lost : .current) {
            case .goOn, .diverged: break
            case .fenced(_, let others): (next.ended, next.fencedWith) = (state.ended.union([id]), state.fencedWith.union(others))
            case .exit, .removed: next.ended.insert(id)
            }
        }
        return next
    }

    package func fingerprint(of state: State) -> UInt64 {
        var hasher: StateHasher = StateHasher()
        for numbers in [
            state.running.sorted(), state.ended.sorted(), state.fencedWith.sorted(), state.younger, [state.isBlank ? 2 : UInt64(state.rewoundAt)],
        ] {
            hasher.add(numbers)
        }
        for (pair, numbers) in state.told.sorted(by: { $0.key < $1.key }) { hasher.add([pair] + numbers) }
        return hasher.value
    }

    package func violation(in state: State) -> String? {
        let mustYield: Bool = state.younger.count <= 2 * anew || state.rewoundAt == 0
        if kept.count * 2 > older.count, mustYield, !state.ended.isDisjoint(with: kept) { return "the majority has lost a member" }
        if state.isBlank, !state.ended.isDisjoint(with: kept) { return "an empty history has ended a member with data" }
        // What was said before is replaced by then, so it is enough to look at the states without any.
        guard state.told.isEmpty else { return nil }
        var met: State = state
        met.running.formUnion(older)
        for step in meetings + [.passOn] { met = apply(step, to: met) ?? met }
        return isLed(younger: true, met) == isLed(younger: false, met) ? "once all members have met, both histories take writes, or none" : nil
    }
}
