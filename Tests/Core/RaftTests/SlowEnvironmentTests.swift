import EtcdBase
import Raft
import Testing

@Suite struct SlowEnvironmentTests {
    /// Lets ticks pass while leader 2 sends heartbeats, and returns the read requests that the follower has sent.
    private func readRequests(of follower: TestNode, ticks: Int) -> [Message] {
        (0..<ticks).flatMap { _ in
            follower.step(.heartbeat, from: 2, term: 1)
            follower.node.tick()
            return follower.turn().filter { $0.detail == .senderTerm(Term(1)) }
        }
    }

    private func readsServed(by request: Message, at follower: TestNode) -> [UInt64] {
        follower.step(.readIndexResponse, from: 2, term: 1) { $0.entries = request.entries }
        follower.turn()
        return follower.output.readStates.map(\.context)
    }

    @Test(arguments: [0, 1])
    func `a late read index serves the reads that began before its request, and no later read`(attempt: Int) throws {
        let follower = try TestNode(term: 1)
        try follower.node.readIndex(context: 1)
        let attempts = readRequests(of: follower, ticks: 7)
        try #require(attempts.count == 2)
        try follower.node.readIndex(context: 2)
        let later = try #require(readRequests(of: follower, ticks: 1).first)
        #expect(readsServed(by: attempts[attempt], at: follower) == [1])
        #expect(readsServed(by: attempts[1 - attempt], at: follower) == [])
        #expect(readsServed(by: later, at: follower) == [2])
    }

    private func candidate(afterSyncTicks ticks: Int) throws -> TestNode {
        let candidate = try TestNode { $0.preVote = false }
        candidate.node.campaign()
        candidate.turn(persist: false)
        let written = candidate.output.write
        let write = try #require(written)
        for _ in 0..<ticks { candidate.node.tick() }
        candidate.node.persisted(through: write.number)
        return candidate
    }

    @Test(arguments: [5, 12, 25])
    func `a candidate waits for a voter whose disk is as slow as its own`(syncTicks: Int) throws {
        let one = try candidate(afterSyncTicks: syncTicks)
        for _ in 0..<syncTicks { one.node.tick() }
        one.step(.voteResponse, from: 2, term: 1)
        #expect(one.isLeader)
    }

    @Test func `a long stall of its disk delays a candidate's next election by at most two election timeouts`() throws {
        let one = try candidate(afterSyncTicks: 6000)
        for _ in 0..<40 { one.node.tick() }
        #expect(one.turn().contains { $0.kind == .vote && $0.term == Term(2) })
    }

    @Test func `large entries are sent again only after an empty probe has shown that they are missing`() throws {
        let leader = try TestNode(voters: 2)
        leader.lead()
        _ = try leader.node.propose(Bytes([UInt8](repeating: 1, count: 2000)))
        func appendedCounts() -> [Int] { leader.turn().filter { $0.kind == .append }.map(\.entries.count) }
        #expect(appendedCounts() == [2])
        for _ in 0..<3 {
            leader.step(.heartbeatResponse, from: 2, term: 1)
            #expect(appendedCounts() == [0])
        }
        leader.acknowledge(from: 2, 0)
        #expect(appendedCounts() == [2])
    }
}
