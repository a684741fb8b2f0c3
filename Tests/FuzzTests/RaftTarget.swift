import EtcdBase
import Peer
import Raft

extension FuzzTarget {
    /// A member that gets these messages from another, one in each turn. The upper bit of the first byte says whether they have certainly come from it.
    static let raft = FuzzTarget(
        name: "raft",
        seeds: { [[0] + PeerBytes.messages, [128] + PeerBytes.messages] },
        prefixBytes: 1,
        check: { (input) throws(Finding) in
            guard let first = input.first else { return }
            var member = FuzzedMember()
            for message in PeerBytes.messages(in: [Array(input.dropFirst())]).messages { try member.take(message, isConfirmed: first < 128) }
        })
}

/// Member 1 of 3, with four entries in its log, two of them applied. Its disk is fast, and loses nothing.
private struct FuzzedMember: ~Copyable {
    private var node: RaftNode
    private var output = RaftOutput()

    init() {
        let voters = (1...3).map { MemberID($0) }
        let entries = ([1, 1, 2, 2] as [UInt64]).enumerated().map { Entry(term: Term($1), index: LogIndex(UInt64($0) + 1), data: Bytes("x")) }
        let state = RecoveredState(
            hardState: HardState(term: Term(2), commit: LogIndex(2)), confState: ConfState(voters: voters, learners: [MemberID(4)]), entries: entries,
            applied: LogIndex(2))
        do throws(RaftError) {
            node = try RaftNode(configuration: RaftConfiguration(id: MemberID(1), electionTicks: 3), recovered: state, random: RandomSource(seed: 1))
        } catch { fatalError("\(error)") }
    }

    mutating func take(_ message: Message, isConfirmed: Bool) throws(Finding) {
        let (term, committed) = (node.term, node.committed)
        node.step(message, isConfirmed: isConfirmed)
        node.tick()
        node.takeOutput(into: &output)
        if let write = output.write, write.mustSync { node.persisted(through: write.number) }
        if let snapshot = output.snapshot { node.snapshotApplied(snapshot.metadata.index) }
        if output.hasEntriesToApply { apply(output.firstToApply, output.lastToApply) }
        try require(node.term >= term && node.committed >= committed, "the term or the commit index went back")
        try require(node.committed <= node.lastIndex, "entries are committed that are not in the log")
        guard !isConfirmed else { return }
        try require(node.term.rawValue <= term.rawValue + 1 << 33, "a term of \(node.term) was taken over from anybody")
    }

    private mutating func apply(_ first: LogIndex, _ last: LogIndex) {
        var index = first
        while index <= last {
            let entry = node.entry(at: index)
            if entry.kind != .normal, let change = try? ConfigurationChange(decoding: entry.data, kind: entry.kind) {
                _ = try? node.applyConfigurationChange(change)
            }
            index = index.next
        }
        node.applied(through: last)
    }
}
