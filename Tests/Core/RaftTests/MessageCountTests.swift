import EtcdBase
import Raft
import Testing

/// How few messages a read or a write needs, and that those which are left out are not missed.
@Suite struct MessageCountTests {
    private func led(_ voters: [UInt64]) throws -> SimulatedCluster {
        let cluster = try SimulatedCluster(voters: voters, seed: 1)
        cluster.elect(1)
        cluster.tickAll(2)
        return cluster
    }

    /// The messages that `body` causes.
    private func messages(_ cluster: SimulatedCluster, _ body: () throws -> Void) rethrows -> [Message] {
        var seen: [Message] = []
        let drop = cluster.drop
        cluster.drop = {
            seen.append($0)
            return drop?($0) ?? false
        }
        try body()
        cluster.settle()
        cluster.drop = drop
        return seen
    }

    private func read(_ cluster: SimulatedCluster, at member: UInt64) -> [Message] { messages(cluster) { cluster.read(at: cluster[member]) } }

    @Test func `a read at a follower of three takes one round trip`() throws {
        let cluster = try led([1, 2, 3])
        #expect(read(cluster, at: 2).map(\.kind) == [.readIndex, .readIndexResponse])
        #expect(cluster[2].readsAnswered == 1 && cluster.violations == [])
    }

    @Test func `a leader and one follower of five cannot read without the others`() throws {
        let cluster = try led([1, 2, 3, 4, 5])
        for member in [3, 4, 5] as [UInt64] { cluster.isolate(member) }
        _ = read(cluster, at: 2)
        #expect(cluster[2].readsAnswered == 0)
        cluster.cut = []
        cluster.tickAll(1)
        #expect(cluster[2].readsAnswered == 1 && cluster.violations == [])
    }

    @Test(arguments: [(2, 1, true, true), (4, 1, true, false), (2, 0, true, false), (2, 2, true, false), (2, 1, false, false)])
    func `only a voter's own request of the leader's term confirms the leader`(from: Int, term: Int, isConfirmed: Bool, confirms: Bool) throws {
        let one = try TestNode(learners: [4])
        one.lead()
        one.turn()
        one.acknowledge(from: 2, 1)
        one.turn()
        one.step(.readIndex, from: UInt64(from), term: 0, isConfirmed: isConfirmed) {
            $0.detail = term == 0 ? .none : .senderTerm(Term(UInt64(term)))
            $0.entries = [Entry(term: .zero, index: .zero, data: Bytes("context"))]
        }
        #expect(one.turn().map(\.kind) == (confirms ? [.readIndexResponse] : [.heartbeat, .heartbeat]))
    }

    @Test func `between two ticks, further reads at the leader ask one follower of three`() throws {
        let cluster = try led([1, 2, 3])
        #expect(read(cluster, at: 1).count == 4)
        #expect(read(cluster, at: 1).count == 2)
        #expect(read(cluster, at: 1).count == 2)
        cluster.tickAll(1)
        #expect(read(cluster, at: 1).count == 4)
        #expect(cluster[1].readsAnswered == 4 && cluster.violations == [])
    }

    enum Remedy: CaseIterable { case tick, nextRead, lostLink }

    @Test(arguments: Remedy.allCases) func `the other follower confirms a read when the one that was asked is silent`(remedy: Remedy) throws {
        let cluster = try led([1, 2, 3])
        _ = read(cluster, at: 1)
        let asked = try #require(read(cluster, at: 1).first).to
        cluster.isolate(asked.rawValue)
        _ = read(cluster, at: 1)
        #expect(cluster[1].readsAnswered == 2)
        switch remedy {
        case .tick: cluster.tickAll(1)
        case .nextRead: cluster.read(at: cluster[1])
        case .lostLink: cluster[1].node.reportUnreachable(asked)
        }
        cluster.settle()
        #expect(cluster[1].readsAnswered == (remedy == .nextRead ? 4 : 3))
        #expect(!read(cluster, at: 1).isEmpty && cluster[1].readsAnswered == (remedy == .nextRead ? 5 : 4))
    }

    @Test func `a follower does not answer a commit notice`() throws {
        let cluster = try led([1, 2, 3])
        let sent = try messages(cluster) { try cluster.propose(1, "x") }
        #expect(sent.count == 6 && sent.count(where: \.isCommitNotice) == 2)
        #expect(cluster.members.allSatisfy { $0.node.committed == cluster[1].node.lastIndex })
    }

    @Test func `a follower that lacks the entries rejects a commit notice, and gets them`() throws {
        let cluster = try led([1, 2, 3])
        var hasDropped = false
        cluster.drop = { $0.to == MemberID(3) && !$0.entries.isEmpty && !exchange(&hasDropped, with: true) }
        try cluster.propose(1, "x")
        cluster.settle()
        #expect(hasDropped && cluster.members.allSatisfy { $0.node.committed == cluster[1].node.lastIndex })
    }

    @Test func `a lost acknowledgement is asked for again after the next heartbeat`() throws {
        let cluster = try led([1, 2, 3])
        cluster.drop = { $0.from == MemberID(3) }
        try cluster.propose(1, "x")
        cluster.settle()
        cluster.drop = nil
        cluster.tickAll(1)
        let (match, last) = (cluster[1].node.memberStatus(of: MemberID(3))?.match, cluster[1].node.lastIndex)
        #expect(match == last)
    }
}
