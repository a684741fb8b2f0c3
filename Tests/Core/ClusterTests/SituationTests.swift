import Cluster
import EtcdBase
import EtcdWire
import Testing

/// In each example the caller dials the address of member 1.
@Suite struct SituationTests {
    struct Example: CustomTestStringConvertible {
        let testDescription: String
        let situation: Situation
        let caller: MemberHistory
        let answerer: MemberHistory
        let expected: UInt64?

        init(_ story: String, _ situation: Situation, _ caller: MemberHistory, _ answerer: MemberHistory, expected: UInt64? = 1) {
            testDescription = story
            self.situation = situation
            self.caller = caller
            self.answerer = answerer
            self.expected = expected
        }

        var seenByCaller: Situation {
            let answer: Encounter.Answer = answerer.removed?.contains(caller.id) == true ? .removed(spare: nil) : .refused
            return Encounter(with: answerer.told, target: MemberID(1), expected: expected, answer: answer).situation(of: caller)
        }

        var seenByAnswerer: Situation { Encounter(with: caller.told, target: MemberID(1), expected: expected, answer: nil).situation(of: answerer) }
    }

    static let first = MemberHistory.member(1)
    static let second = MemberHistory.member(2)
    static let alone = MemberHistory.member(1, of: [1])
    static let recovered = first.forced().written(removing: [2, 3])
    static let restored = alone.restored().written()
    static let awaitingFirst = second.with { $0.unstarted = [MemberID(1)] }

    static let examples: [Example] = [
        Example("a fenced member was forced", .fencedMember, second, recovered.with { $0.isFenced = true }),
        Example("another site has taken over", .takeover, second, first.with { $0.lineage.takeoverRevision = 1 << 44 }),
        Example("forced, with a write", .recovery, second, recovered),
        Example("restored, with a write", .recovery, second, restored),
        Example("the same snapshot again", .recovery, restored.colleague(2, of: [1, 2, 3]), alone.restored(number: 60).written(), expected: 51),
        Example("forced in 1970", .recovery, restored.colleague(2, of: [1, 2, 3]), restored.forced(atSecond: 9).written(), expected: 51),
        Example("the caller has a directory of etcd", .recovery, second.with { $0.origin = nil }, recovered),
        Example("the last voter is restored last", .unfinishedRestore, awaitingFirst.restored(), alone.written(removing: [2, 3]), expected: nil),
        Example("it comes after the first write", .formerHistory, awaitingFirst.restored().written(), alone.written(removing: [2]), expected: nil),
        Example("an image from before a forced start", .formerHistory, restored.forced().written().colleague(4, of: [1, 4]), restored, expected: 51),
        Example("an image of a removed member", .removal, second, alone.written(removing: [2, 3])),
        Example("a leftover at the address of a new member", .unrelatedRecovery, awaitingFirst, restored, expected: nil),
        Example("forced, without a write", .provisionalRecovery, second, first.forced()),
        Example("restored, without a write", .provisionalRecovery, second, alone.restored()),
        Example("an image of the only voter", .oldImage, second, alone),
        Example("the same of a forced cluster", .oldImage, recovered.colleague(4, of: [1, 4, 5]), recovered),
        Example("an image that has grown", .oldImage, second, .member(1, of: [1, 4])),
        Example("an image with a learner", .oldImage, second, alone.with { $0.learners = [MemberID(2)] }),
        Example("it dials that learner", .oldImageDials, MemberHistory.member(2, of: [2]).with { $0.learners = [MemberID(1)] }, first),
        Example("a lost disk", .emptyStart, second, alone.with { $0.directory = 99 }),
        Example("a copy still has the original's address", .otherData, recovered.colleague(4, of: [1, 4]), alone, expected: nil),
        Example("empty founders beside a forced member", .emptyCaller, awaitingFirst.with { $0.isBlank = true }, first.forced(), expected: nil),
        Example("they have had another member there", .emptyCaller, second.with { $0.isBlank = true }, first.forced(), expected: 99),
        Example("a leftover has removed the caller", .unprovenRefusal, awaitingFirst, first.written(removing: [2]), expected: nil),
        Example("two members", .sameHistory, second, first),
        Example("the answerer is behind", .sameHistory, .member(4, of: [1, 2, 3, 4]), first, expected: nil),
        Example("the caller has missed a replacement", .sameHistory, restored.colleague(2, of: [1, 2, 3]), restored.colleague(4, of: [2, 3, 4])),
    ]

    @Test(arguments: examples) func `both sides come to the same situation`(example: Example) {
        #expect(example.seenByCaller == example.situation)
        #expect(example.seenByAnswerer == example.situation)
    }

    @Test func `every situation has an example`() { #expect(Set(Self.examples.map(\.situation)) == Set(Situation.allCases)) }

    @Test func `a forced member that has only just started fences nobody`() {
        var starting = MemberHistory(MemberID(1))
        starting.directory = 1
        starting.origin = Self.recovered.origin
        #expect(Example("", .recovery, Self.second, starting).seenByCaller.rules.caller == .goOn)
    }

    @Test func `nobody yields to a member that it has removed`() {
        let removed = MemberHistory.member(7, of: [2, 3, 7]).forced().written(removing: [2, 3])
        #expect(Example("", .recovery, Self.second, removed).seenByCaller == .recovery)
        #expect(Example("", .recovery, Self.second.written(removing: [7]), removed).seenByCaller == .formerHistory)
        #expect(Example("", .recovery, Self.second.written(removing: [7]), removed).seenByAnswerer == .formerHistory)
        let restoredFounder = MemberHistory.member(7, of: [7]).restored().written()
        #expect(Example("", .recovery, Self.second.written(removing: [7]), restoredFounder).seenByCaller == .recovery)
    }

    @Test func `a member of an earlier release is sent its fence only after the first write`() {
        var earlier = MemberHistory(MemberID(2), .earlier)
        earlier.origin = Self.second.origin
        let dial = Encounter(with: earlier, target: MemberID(1), expected: 1, answer: nil)
        #expect(dial.needsFence(from: Self.recovered))
        #expect(!dial.needsFence(from: Self.first.forced()))
        #expect(!dial.needsFence(from: Self.first))
    }

    @Test func `the founders of a restored cluster agree on one descent`() {
        let one = Self.first.restored(number: 60).written().descent
        let other = Self.second.restored(number: 50).descent
        #expect(one.merged(with: other) == other.merged(with: one))
        #expect(!other.merged(with: one).isProvisional)
        #expect(other.merged(with: Self.recovered.descent) == other)
    }
}
