import EtcdBase
import Raft
import Testing

/// The leader was reverted to a disk image, and has written other entries in term 2 than its follower has.
@Suite struct LogMatchingTests {
    private func node(_ id: UInt64, _ texts: [String], commit: Int) throws -> RaftNode {
        let entries = texts.enumerated().map { Entry(term: Term(2), index: LogIndex(UInt64($0) + 1), data: Bytes($1)) }
        let state = RecoveredState(
            hardState: HardState(term: Term(2), commit: LogIndex(UInt64(commit))),
            confState: ConfState(voters: [MemberID(1)], learners: [MemberID(2)]), entries: entries, applied: LogIndex(UInt64(commit)))
        return try RaftNode(configuration: RaftConfiguration(id: MemberID(id)), recovered: state, random: RandomSource(seed: id))
    }

    /// Returns the follower's last index after the leader has written one more entry, and whether the follower has reported a contradiction.
    private func replicate(_ theirs: [String], to own: [String], commit: Int) throws -> (last: UInt64, isReported: Bool) {
        let leader = try TestNode()
        let follower = try TestNode()
        leader.node = try node(1, theirs, commit: theirs.count)
        follower.node = try node(2, own, commit: commit)
        leader.node.campaign()
        var isReported = false
        for round in 0..<12 {
            if round == 6 { _ = try leader.node.propose(Bytes("later")) }
            leader.node.tick()
            for message in leader.turn() { follower.node.step(message) }
            for message in follower.turn() { leader.node.step(message) }
            isReported = isReported || follower.output.refusals.contains(where: \.isContradiction)
        }
        return (follower.node.lastIndex.rawValue, isReported)
    }

    static let forks: [(theirs: [String], own: [String])] = [
        (["shared", "kept 1", "kept 2", "kept 3"], ["shared", "discarded"]),
        (["shared", "kept"], ["shared", "discarded"]),
        (["shared", "kept", ""], ["shared", "discarded", ""]),
        (["shared", "", ""], ["shared", "discarded", ""]),
    ]

    @Test(arguments: forks.indices, [0, 1, 2])
    func `a member appends nothing to the entries of another history`(fork: Int, commit: Int) throws {
        let (theirs, own) = Self.forks[fork]
        let outcome = try replicate(theirs, to: own, commit: commit)
        #expect(outcome.last == UInt64(own.count))
        #expect(outcome.isReported)
    }

    @Test(arguments: [0, 1, 2]) func `a member that is only behind catches up`(commit: Int) throws {
        let outcome = try replicate(["shared", "kept", "", "kept"], to: ["shared", "kept", ""], commit: commit)
        #expect(outcome.last == 6)
        #expect(!outcome.isReported)
    }

    @Test func `an entry that a member already has is compared even if the leader sends no checksum`() throws {
        let one = try TestNode(terms: [2, 2], commit: 1)
        one.step(.append, from: 2, term: 2) {
            $0.index = LogIndex(1)
            $0.logTerm = Term(2)
            $0.entries = [Entry(term: Term(2), index: LogIndex(2), data: Bytes("other"))]
        }
        one.append(term: 2, after: (2, 2), [2])
        #expect(one.turn().isEmpty)
        #expect(one.reasons == [.otherEntryOfSameTerm(at: LogIndex(2)), .otherEntryOfSameTerm(at: LogIndex(2))])
        #expect(one.terms == [2, 2])
    }
}
