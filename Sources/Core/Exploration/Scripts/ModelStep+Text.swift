import EtcdBase
import Raft

/// A step as a line of a script: a verb, the member that acts or sends, and the rest.
extension ModelStep {
    private static let changes: [ConfigurationChange.Kind] = [.addVoter, .addLearner, .removeMember]

    private static var usage: String {
        "write deliver|drop FROM TO [NTH], delay|release FROM TO, propose MEMBER NAME, add-voter|add-learner|remove|transfer MEMBER OTHER, "
            + "takeover|set-voters MEMBER VOTER,VOTER, "
            + "\(MemberAction.Plain.allCases.map(\.rawValue).joined(separator: "|")) MEMBER, drop-all MEMBER, or settle [MEMBER ...]"
    }

    init(_ words: [String], in layout: ModelLayout) throws(ScriptMistake) {
        guard words.count >= 2 else { throw ScriptMistake(Self.usage) }
        let id: MemberID = try layout.member(words[1])
        switch (words[0], words.count) {
        case ("deliver", 3...4), ("drop", 3...4):
            guard let nth = words.count == 4 ? Int(words[3]) : 1, nth >= 1 else { throw ScriptMistake("count the messages of a link from 1") }
            let to: MemberID = try layout.member(words[2])
            self = words[0] == "drop" ? .drop(from: id, to: to, position: nth - 1) : .deliver(from: id, to: to, position: nth - 1)
        case ("delay", 3): self = .delay(from: id, to: try layout.member(words[2]))
        case ("release", 3): self = .release(from: id, to: try layout.member(words[2]))
        case ("propose", 3): self = .act(id, .propose(words[2]))
        case ("transfer", 3): self = .act(id, .transfer(to: try layout.member(words[2])))
        case ("takeover", 3): self = .act(id, .takeover(voters: try layout.members(words[2])))
        case ("set-voters", 3): self = .act(id, .setVoters(try layout.members(words[2])))
        case (let verb, 3):
            guard let kind = Self.changes.first(where: { $0.scriptText == verb }) else { throw ScriptMistake(Self.usage) }
            self = .act(id, .change(kind, try layout.member(words[2])))
        case (let verb, let count):
            guard count == 2, let plain = MemberAction.Plain(rawValue: verb) else { throw ScriptMistake(Self.usage) }
            self = .act(id, .plain(plain))
        }
    }

    var scriptText: String {
        switch self {
        case .deliver(let from, let to, let position): "deliver \(from) \(to)" + (position == 0 ? "" : " \(position + 1)")
        case .drop(let from, let to, let position): "drop \(from) \(to)" + (position == 0 ? "" : " \(position + 1)")
        case .delay(let from, let to): "delay \(from) \(to)"
        case .release(let from, let to): "release \(from) \(to)"
        case .act(let id, .plain(let plain)): "\(plain.rawValue) \(id)"
        case .act(let id, .propose(let name)): "propose \(id) \(name)"
        case .act(let id, .change(let kind, let member)): "\(kind.scriptText) \(id) \(member)"
        case .act(let id, .setVoters(let voters)): "set-voters \(id) \(voters.scriptText)"
        case .act(let id, .transfer(let target)): "transfer \(id) \(target)"
        case .act(let id, .takeover(let voters)): "takeover \(id) \(voters.scriptText)"
        }
    }
}

extension StringProtocol {
    var scriptWords: [String] { split(whereSeparator: \.isWhitespace).map { String($0) } }
}
