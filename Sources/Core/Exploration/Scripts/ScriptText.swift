import EtcdBase
import Raft

// How scripts show messages and statuses. What is zero or empty is left out.

extension LogPosition {
    var scriptText: String { "\(index)@\(term)" }
}

extension [MemberID] {
    var scriptText: String { map(\.description).joined(separator: ",") }
}

extension ConfigurationChange.Kind {
    var scriptText: String {
        switch self {
        case .addVoter: "add-voter"
        case .addLearner: "add-learner"
        case .removeMember: "remove"
        case .updateMember: "update"
        }
    }
}

extension Entry {
    fileprivate var scriptText: String {
        let place: String = index == .zero ? "" : "\(index)@\(term):"
        guard let change else { return place + (isFence ? "fence" : data.string) }
        if change.isTakeover { return place + "takeover(\(change.takeoverVoters.scriptText))" }
        if change.leavesJoint { return place + "leave-joint" }
        return place + change.changes.map { "\($0.kind.scriptText)(\($0.member))" }.joined(separator: "+")
    }
}

private func fields(_ pairs: KeyValuePairs<String, any CustomStringConvertible>) -> [String] {
    pairs.filter { !["", "0", "false"].contains($1.description) }.map { $1.description == "true" ? $0 : "\($0)=\($1)" }
}

private func list(_ entries: [Entry]) -> [String] { entries.isEmpty ? [] : ["[\(entries.map(\.scriptText).joined(separator: " "))]"] }

extension Message {
    var scriptText: String {
        var words: [String] = ["\(kind)"]
        words += fields(["term": term, "index": index, "logTerm": logTerm, "commit": commit, "reject": reject, "hint": rejectHint])
        words += detailWords
        // The context of a read ends with its number. The rest is random.
        if kind == .readIndex || kind == .readIndexResponse {
            words += fields(["request": entries.first?.data.array.last ?? 0])
        } else {
            words += kind == .vote ? fields(["context": context.string]) : fields(["round": context.array.last ?? 0])
            words += list(entries)
        }
        return words.joined(separator: " ")
    }

    private var detailWords: [String] {
        switch detail {
        case .none, .memberReport, .checksumOfPrevious: []
        case .fenced(let index): ["fencedAfter=\(index)"]
        case .commitNotice: ["notice"]
        case .snapshot(let snapshot): [snapshot.metadata.position.scriptText]
        case .leaderReport(let report):
            fields(["lastFence": report.lastFence, "missesAnswers": report.missesAnswers, "lacksEntries": report.lacksEntries])
        case .senderTerm(let term): ["senderTerm=\(term)"]
        }
    }
}

extension ModelMember {
    /// It ends with the entries that are not applied.
    var scriptText: String {
        guard isUp else { return "down" }
        var words: [String] = ["\(node.role)"]
        words += fields(["term": node.term, "vote": node.hardState.vote, "leader": node.leader, "commit": node.committed])
        words += fields(["voters": store.confState.voters.scriptText, "learners": store.confState.learners.scriptText, "newcomer": node.newcomer])
        words += fields(["outgoing": store.confState.votersOutgoing.scriptText])
        words += fields(["history": store.history, "unconfirmed": store.takeovers.last?.isConfirmed == false, "storeLost": node.needsSnapshot])
        words += fields(["unwritten": writes.count, "held": clients.held.map(\.string).joined(separator: ",")])
        words += fields(["applied": store.writes.map(\.string).joined(separator: ",")])
        words += list(entries.filter { $0.index > store.applied.index })
        return words.joined(separator: " ")
    }
}
