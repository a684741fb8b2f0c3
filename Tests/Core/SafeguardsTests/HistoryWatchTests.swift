import EtcdBase
import EtcdWire
import Histories
import Membership
import Testing

@testable import Safeguards

@Suite struct HistoryWatchTests {
    /// InternalRaftRequests that put the key "a", and that compact to revision 1.
    private static let put: [UInt8] = [0x22, 3, 0x0A, 1, 0x61]
    private static let compaction: [UInt8] = [0x3A, 2, 0x08, 1]

    private func watch(memory: Sitepb.Memory = .init()) -> HistoryWatch {
        let configuration = HistoryWatch.Configuration(memberID: Fixtures.me, directory: nil, patience: Fixtures.patience, keepCommand: "keep")
        return HistoryWatch(configuration, origin: nil, memory: memory)
    }

    @Test func `only a client's write in a later term confirms a recovery, and that is stored`() {
        var memory = Sitepb.Memory()
        memory.descent = .with { $0.provisionalTerm = 5 }
        memory.forcedOut = [2]
        var history: HistoryWatch = watch(memory: memory)
        func note(_ data: [UInt8], _ outcome: EntryOutcome, term: UInt64 = 6, isFenced: Bool = false) -> [HistoryDecision] {
            history.note(Fixtures.entry(data, term: term), outcome, revision: 2, isFenced: isFenced)
        }
        #expect(note(Self.put, .answered, term: 5) == [])
        #expect(note(Self.put, .ignored) == [])
        #expect(note(Self.put, .answered, isFenced: true) == [])
        #expect(note(Self.compaction, .answered) == [])
        #expect(history.isProvisional)
        let confirmed = HistoryRecord(.with { $0.descent = Descent() })
        #expect(note(Self.put, .applied) == [.store(.record(confirmed))])
        #expect(!history.isProvisional)
    }

    @Test(arguments: [false, true])
    func `a blank peer that claims a removal stops a member without a leader, but not a member in service`(isInService: Bool) {
        var history: HistoryWatch = watch()
        history.reviewService(isFenced: false, isReady: isInService)
        var facts = HistoryFacts()
        facts.members = Fixtures.membership.sorted
        facts.leader = isInService ? Fixtures.me : .zero
        facts.isLeaderless = !isInService
        var peer = MemberHistory(Fixtures.peers[0])
        peer.isBlank = true
        history.note(Encounter(with: peer, target: peer.id, answer: .removed(spare: nil)), facts, now: Fixtures.start)
        let decisions: [HistoryDecision] = history.review(facts, now: Fixtures.start)
        #expect(decisions.contains(.stop) == !isInService)
        #expect(history.peers == 1)
    }
}
