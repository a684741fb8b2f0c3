import EtcdBase

/// The first line of a script: `cluster voters=1,2 learners=3 joiners=4 slow-disks=1 pre-vote=off`. All members begin with the founding state at
/// entry 1. Joiners run, and are not in its configuration.
struct ModelLayout {
    private(set) var voters: [MemberID] = []
    private(set) var learners: [MemberID] = []
    private var joiners: [MemberID] = []
    private(set) var slowDisks: [MemberID] = []
    /// Check-quorum goes with it. Without them, any timeout begins a term at once.
    private(set) var hasPreVote: Bool = true
    /// `appends=small`: each has at most one entry, as if the entries were large.
    private(set) var hasSmallAppends: Bool = false
    /// `snapshots=trusted`: a member takes one without waiting for the leader's next append.
    private(set) var trustsSnapshots: Bool = false

    var members: [MemberID] { (voters + learners + joiners).sorted() }

    init(_ words: [String]) throws(ScriptMistake) {
        guard words.first == "cluster" else { throw ScriptMistake("begin with a line such as `cluster voters=1,2,3`") }
        for word in words.dropFirst() {
            let parts: [Substring] = word.split { $0 == "=" || $0 == "," }
            let ids: [MemberID] = parts.dropFirst().map { MemberID(UInt64($0) ?? 0) }.sorted()
            switch parts.first {
            case "voters": voters = ids
            case "learners": learners = ids
            case "joiners": joiners = ids
            case "slow-disks": slowDisks = ids
            case "pre-vote" where word == "pre-vote=off": hasPreVote = false
            case "appends" where word == "appends=small": hasSmallAppends = true
            case "snapshots" where word == "snapshots=trusted": trustsSnapshots = true
            default: throw ScriptMistake("\(word): write voters=, learners=, joiners=, slow-disks=, pre-vote=off, appends=small or snapshots=trusted")
            }
        }
        guard !voters.isEmpty, (1...9).starts(with: members.map(\.rawValue)), slowDisks.allSatisfy(members.contains) else {
            throw ScriptMistake("number the members from 1 to at most 9 without a gap, and name at least one voter")
        }
    }

    func members(_ list: String) throws(ScriptMistake) -> [MemberID] { try list.split(separator: ",").map(String.init).map(member).ordered() }

    func member(_ word: String) throws(ScriptMistake) -> MemberID {
        guard let id = members.first(where: { $0.description == word }) else { throw ScriptMistake("\(word): name one of \(members.scriptText)") }
        return id
    }
}
