import Cluster
import EtcdBase
import EtcdWire
import Testing

@Suite struct DisputesTests {
    private let forced = MemberHistory.member(1).forced()

    /// The callers dial one second apart.
    private func verdict(of own: MemberHistory, dialledBy callers: [MemberHistory], thenSilentFor seconds: Int64 = 0) -> Verdict {
        var disputes = Disputes(patience: .seconds(3))
        var now = Instant(nanoseconds: 0)
        for caller in callers {
            now = now + .seconds(1)
            disputes.note(Encounter(with: caller.told, target: own.id, expected: 1, answer: nil), Disputes.Own(own, .current), now: now)
        }
        disputes.age(removed: own.removed ?? [], term: Term(3), now: now + .seconds(seconds))
        return disputes.verdict(Disputes.Own(own, .current))
    }

    @Test func `a forced member yields to a majority before its first write, and never after`() {
        let majority: [MemberHistory] = [.member(2), .member(3), .member(2)]
        #expect(verdict(of: forced, dialledBy: majority) == .yielded(to: MemberID(3), with: []))
        #expect(verdict(of: forced.written(removing: [2, 3]), dialledBy: majority) == .goOn)
        #expect(verdict(of: forced, dialledBy: [.member(2), .member(2)]) == .goOn)
    }

    @Test func `members that run one after the other are no majority, and the wait ends with its cause`() {
        let callers: [MemberHistory] = [.member(2), .member(3), .member(3)]
        #expect(verdict(of: forced, dialledBy: callers) == .wait(.peerHasData(MemberID(2))))
        #expect(verdict(of: forced, dialledBy: callers, thenSilentFor: 4) == .goOn)
    }

    @Test func `one caller proves a majority when it keeps its leader`() {
        let follower = MemberHistory.member(2, leader: 3)
        #expect(verdict(of: forced, dialledBy: [follower]) == .wait(.peerHasData(MemberID(2))))
        #expect(verdict(of: forced, dialledBy: Array(repeating: follower, count: 4)) == .yielded(to: MemberID(2), with: []))
    }

    @Test func `a member that may yet apply a removal proves no majority`() {
        let changing = MemberHistory.member(2).with { $0.view = .changing }
        #expect(verdict(of: forced, dialledBy: [changing, .member(3), changing]) == .goOn)
    }

    @Test func `a removed member that still names a leader does not stop the last voter`() {
        let last = MemberHistory.member(1, of: [1])
        #expect(verdict(of: last, dialledBy: [.member(2, leader: 2)]) != .goOn)
        #expect(verdict(of: last.written(removing: [2, 3]), dialledBy: [.member(2, leader: 2), .member(3), .member(2)]) == .goOn)
    }

    @Test func `the majority goes on when it removes a forced member that it has just met`() {
        let now = Instant(nanoseconds: 0)
        let own = Disputes.Own(.member(2, leader: 2), .current)
        var disputes = Disputes(patience: .seconds(3))
        disputes.note(Encounter(with: forced.told, target: MemberID(1), expected: 1, answer: .refused), own, now: now)
        #expect(disputes.verdict(own) == .goOn)
        disputes.age(removed: [MemberID(1)], term: Term(3), now: now)
        #expect(disputes.verdict(Disputes.Own(.member(2, of: [2, 3], leader: 2), .current)) == .goOn)
    }

    @Test(arguments: [MemberHistory.Program.current, .upstream])
    func `a member that has joined counts against one that was not restored, unless it is upstream`(program: MemberHistory.Program) {
        let own = Disputes.Own(MemberHistory.member(1, leader: 1).restored().written(), .current)
        let now = Instant(nanoseconds: 0)
        var disputes = Disputes(patience: .seconds(3))
        disputes.note(Encounter(with: MemberHistory(MemberID(3), program), target: MemberID(3), answer: .accepted), own, now: now)
        disputes.note(Encounter(with: MemberHistory.member(2).told, target: MemberID(2), answer: .refused), own, now: now)
        #expect((disputes.verdict(own) == .goOn) == (program == .current))
    }

    @Test func `a flag that was left is ignored beside a majority or a later recovery, and not beside empty members`() {
        func finds(_ peer: MemberHistory, as own: MemberHistory = .member(1)) -> Bool {
            var search = ClusterSearch(own)
            search.note(Encounter(with: peer.told, target: MemberID(2), expected: 2, answer: .refused))
            return search.hasFoundCluster
        }
        #expect(finds(.member(2)))
        #expect(finds(MemberHistory.member(2).forced().written()))
        #expect(!finds(MemberHistory.member(2, leader: 3).with { $0.directory = 99 }))
        #expect(!finds(.member(2), as: MemberHistory.member(1).with { $0.isFenced = true }))
    }
}
