import EtcdBase
import Raft
import Testing

/// A member that has lost its store, and whose log no longer begins with the cluster.
@Suite struct LostStoreTests {
    /// Member 1 of three has acknowledged entry 10 of term 2.
    private func memberWithoutStore() throws -> TestNode {
        let one = try TestNode()
        var state = RecoveredState(hardState: HardState(term: Term(2)))
        state.retained = RetainedLog(
            base: LogPosition(index: LogIndex(7), term: Term(1)),
            entries: [8, 9, 10].map { Entry(term: Term($0 == 8 ? 1 : 2), index: LogIndex($0), data: Bytes("\($0)")) })
        one.node = try RaftNode(configuration: RaftConfiguration(id: MemberID(1)), recovered: state, random: RandomSource(seed: 7))
        return one
    }

    private func snapshot(_ one: TestNode, _ index: UInt64, _ term: UInt64) {
        one.step(.snapshot, from: 2, term: 3) {
            $0.snapshot = Snapshot(
                metadata: SnapshotMetadata(index: LogIndex(index), term: Term(term), confState: ConfState(voters: [MemberID(1), MemberID(2)])))
        }
        one.turn()
    }

    @Test func `it refuses the log from its beginning, and a heartbeat that counts on its entries`() throws {
        let one = try memberWithoutStore()
        one.append(term: 3, after: (0, 0), [1, 1], commit: 2)
        let refusal = try #require(one.turn().first)
        #expect(refusal.kind == .appendResponse && refusal.reject && refusal.index == .zero && refusal.rejectHint == .zero)
        one.step(.heartbeat, from: 2, term: 3) { $0.commit = LogIndex(9) }
        let answer = try #require(one.turn().first)
        #expect(answer.kind == .appendResponse && answer.reject && answer.index == LogIndex(9) && one.reasons.isEmpty)
        #expect(one.node.lastIndex == .zero && one.needsSnapshot)
    }

    @Test func `it refuses entries a few times in each tick, since a leader may answer at once with the same ones`() throws {
        let one = try memberWithoutStore()
        for _ in 0..<2 {
            let refusals = (0..<100).count { _ in
                one.append(term: 3, after: (0, 0), [3], commit: 2)
                return one.turn().contains { $0.reject }
            }
            #expect((1...10).contains(refusals))
            one.node.tick()
        }
    }

    @Test func `it votes for nobody who lacks what it has acknowledged, and does not stand itself`() throws {
        let one = try memberWithoutStore()
        func isGranted(_ term: UInt64, index: UInt64, logTerm: UInt64) throws -> Bool {
            one.step(.vote, from: 2, term: term) { ($0.index, $0.logTerm) = (LogIndex(index), Term(logTerm)) }
            return try !#require(one.turn().first { $0.kind == .voteResponse }).reject
        }
        #expect(try !isGranted(4, index: 9, logTerm: 2))
        #expect(try isGranted(5, index: 10, logTerm: 2))
        #expect(try isGranted(6, index: 3, logTerm: 3))
        for _ in 0..<100 { one.node.tick() }
        one.node.campaign()
        #expect(one.turn().isEmpty && one.role == .follower)
    }

    @Test func `it refuses a snapshot after which an acknowledged entry would be missing`() throws {
        for (index, term) in [(6, 1), (8, 2), (12, 1)] as [(UInt64, UInt64)] {
            let one = try memberWithoutStore()
            snapshot(one, index, term)
            #expect(one.output.snapshot == nil && one.reasons == [.snapshotTooOld(LogIndex(index), acknowledged: LogIndex(10))])
            #expect(one.needsSnapshot)
        }
    }

    @Test func `its own entries continue the snapshot, unless a later leader has replaced them`() throws {
        for (index, term, left) in [(7, 1, [1, 2, 2]), (9, 2, [2]), (10, 2, []), (12, 2, []), (8, 3, [])] as [(UInt64, UInt64, [UInt64])] {
            let one = try memberWithoutStore()
            snapshot(one, index, term)
            #expect(one.output.snapshot?.metadata.index == LogIndex(index) && !one.needsSnapshot)
            #expect(one.terms == left && one.output.entries.isEmpty, "they are on disk")
            one.node.snapshotApplied(LogIndex(index))
            // They are applied when they are committed.
            one.step(.heartbeat, from: 2, term: 3) { $0.commit = one.node.lastIndex }
            one.turn()
            #expect(one.output.hasEntriesToApply == !left.isEmpty)
        }
    }

    @Test func `its leader sends it a snapshot, even if the log is whole`() throws {
        let one = try TestNode()
        one.lead()
        one.turn()
        for member in [2, 3] as [UInt64] { one.acknowledge(from: member, 1) }
        one.turn()
        func refuse(_ index: UInt64, isConfirmed: Bool = true) -> [Message] {
            one.step(.appendResponse, from: 3, term: 1, isConfirmed: isConfirmed) { ($0.index, $0.reject) = (LogIndex(index), true) }
            return one.turn().filter { $0.to == MemberID(3) && $0.kind != .heartbeat }
        }
        #expect(refuse(0, isConfirmed: false).allSatisfy { $0.kind != .snapshot }, "anybody may have sent it")
        #expect(refuse(1).map(\.index) == [.zero], "the leader tries the beginning of the log")
        #expect(one.node.memberStatus(of: MemberID(3))?.match == .zero)
        #expect(refuse(0).map(\.kind) == [.snapshot])
    }
}
