import EtcdBase
import Raft

/// Something that one member has shown at one moment. The rules say which facts must never meet in one run (Raft §5, figure 3).
///
/// They hold within one history, which the entry of a takeover begins. An old site that has heard its term can reach the same terms.
enum SafetyFact: Hashable {
    case leads(Term, MemberID, history: Term)
    case holds(LogPosition, previous: Term, data: Bytes, history: Term)
    case committed(LogPosition, history: Term)
    case configured(by: LogIndex, voters: [MemberID], learners: [MemberID], history: Term)
    case tookOver(ModelStore.Takeover, from: Term)
    case appliedTwice(Bytes)

    /// `known`: the other facts of the run.
    func violation(among known: Set<SafetyFact>) -> String? {
        if case .appliedTwice(let write) = self { return "write \(write.string) is applied twice" }
        return known.compactMap { $0 == self ? nil : conflict(with: $0, known) }.min()
    }

    private func conflict(with other: SafetyFact, _ known: Set<SafetyFact>) -> String? {
        switch self {
        case .leads(let term, let member, let history):
            guard case .leads(term, let first, history) = other else { return nil }
            return "members \(first) and \(member) both lead term \(term)"
        case .holds(let position, _, let data, let history):
            if !data.isEmpty, case .holds(position, _, data, let first) = other, first != history {
                return "entry \(position.scriptText) has passed from one history into another"
            }
            // By induction, two logs that share an entry then share all before it.
            guard case .holds(position, _, _, history) = other else { return nil }
            return "two logs have entry \(position.scriptText), and differ up to it"
        case .committed(let position, let history):
            guard case .committed(let first, history) = other, first.index == position.index else { return nil }
            return "entries \(first.scriptText) and \(position.scriptText) are both committed"
        case .configured(let index, _, _, let history):
            guard case .configured(index, _, _, history) = other else { return nil }
            return "two members have different configurations after entry \(index)"
        case .tookOver(let takeover, let history):
            guard case .tookOver(let first, history) = other, first.voters == takeover.voters, first.position != takeover.position,
                !known.contains(where: { $0.mayOverrule(first) || $0.mayOverrule(takeover) })
            else { return nil }
            return "takeovers \(first.position.scriptText) and \(takeover.position.scriptText) by the same members both succeed"
        case .appliedTwice: return nil
        }
    }

    /// The old site can overrule a takeover until it is confirmed (ARCHITECTURE §5.5).
    private func mayOverrule(_ takeover: ModelStore.Takeover) -> Bool {
        guard case .leads(let term, let member, _) = self else { return false }
        return !takeover.isConfirmed && term > takeover.position.term && !takeover.voters.contains(member)
    }
}

extension ModelMember {
    /// A term counts when it is durable. Until then nobody hears of it, and a crash takes it back.
    var facts: [SafetyFact] {
        var facts: [SafetyFact] = []
        let newest: ModelStore = writes.compactMap(\.snapshot).last ?? store
        var history: Term = newest.takeovers.last { $0.position.index < node.firstIndex }?.position.term ?? .zero
        for entry in entries where entry.term <= disk.hardState.term {
            let position: LogPosition = LogPosition(index: entry.index, term: entry.term)
            if entry.change?.isTakeover == true { history = entry.term }
            facts.append(.holds(position, previous: node.term(at: entry.index.previous) ?? .zero, data: entry.data, history: history))
            if entry.index <= node.committed { facts.append(.committed(position, history: history)) }
        }
        if node.isLeader, node.term == disk.hardState.term { facts.append(.leads(node.term, node.id, history: history)) }
        if store.lastChange != .zero {
            facts.append(
                .configured(by: store.lastChange, voters: store.confState.voters, learners: store.confState.learners, history: store.history))
        }
        facts += zip(store.takeovers, [.zero] + store.takeovers.map(\.position.term)).map { .tookOver($0, from: $1) }
        for (count, write) in store.writes.enumerated() where store.writes.prefix(count).contains(write) { facts.append(.appliedTwice(write)) }
        return facts
    }
}
