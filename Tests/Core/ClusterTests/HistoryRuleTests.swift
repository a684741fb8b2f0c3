import EtcdBase
import EtcdWire
import Histories
import Membership
import Testing

@Suite struct HistoryRuleTests {
    /// A member, and the peers that it meets again and again.
    struct Example: CustomTestStringConvertible {
        let testDescription: String
        var standing: Standing
        var encounters: [Encounter] = []

        init(_ description: String, _ own: MemberHistory, _ change: (inout Standing) -> Void = { _ in }) {
            testDescription = description
            standing = Standing(own)
            change(&standing)
        }

        func dialling(_ peer: MemberHistory, at target: UInt64 = 1, expected: UInt64? = 1, answer: Encounter.Answer = .refused) -> Example {
            var example = self
            let answer = peer.removed?.contains(standing.history.id) == true ? .removed(spare: nil) : answer
            example.encounters.append(Encounter(with: peer.told, target: MemberID(target), expected: expected, answer: answer))
            return example
        }

        func dialled(by peer: MemberHistory, expected: UInt64? = 1) -> Example {
            var example = self
            example.encounters.append(Encounter(with: peer.told, target: standing.history.id, expected: expected, answer: nil))
            return example
        }

        func evidence(after seconds: Int64 = 4, thenSilentFor silence: Int64 = 0) -> Evidence {
            var disputes = Disputes(patience: .seconds(3))
            let start = Instant(nanoseconds: 0)
            for second in 0...seconds {
                for encounter in encounters { disputes.note(encounter, own: standing.history, now: start + .seconds(second)) }
            }
            return disputes.evidence(for: standing, now: start + .seconds(seconds + silence))
        }

        var verdict: Verdict { HistoryRule.decide(evidence()) }
    }

    static let first = MemberHistory.member(1)
    static let serving = MemberHistory.member(2, leader: 3)
    static let starting = MemberHistory.member(2).starting
    static let alone = MemberHistory.member(1, of: [1])
    static let forced = first.forced().written(removing: [2, 3])
    static let restored = alone.restored().written()
    static let drill = serving.restored().written()
    static let newSite = serving.with {
        $0.lineage.takeoverRevision = 1 << 44
        $0.shutOut = [MemberID(1)]
    }
    static let wiped = alone.with { $0.directory = 99 }
    static let awaitingFirst = starting.with { $0.unstarted = [MemberID(1)] }

    static func example(of rule: HistoryRule) -> Example {
        switch rule {
        case .recoveredPeer: Example("a peer was forced first", starting.forcing).dialling(first.forced())
        case .sharedFlag: Example("both have the flag", starting.forcing).dialling(first.forcing)
        case .leftoverFlag: Example("one peer is back", starting.forcing) { $0.isFlagLeftOver = true }.dialling(first)
        case .runningMajority: Example("the others serve", first.forcing).dialled(by: serving)
        case .forcedVoter: Example("forced behind a cut link", serving).dialling(forced)
        case .missedRecovery: Example("down during a restore", starting).dialling(restored)
        case .removal: Example("an image of a removed member", serving).dialling(alone.written(removing: [2, 3]))
        case .oldSite: Example("forced after a takeover", forced).dialled(by: newSite)
        case .singleVoter: Example("a lost disk", wiped).dialled(by: serving)
        case .firstWrite:
            Example("the last voter is restored last", awaitingFirst.restored()).dialling(restored.written(removing: [2]), expected: nil)
        case .rejection: Example("empty", starting) { $0.hasNothingToLose = true }.dialling(first, expected: nil, answer: .lostData("lost"))
        case .leftoverMember: Example("created again", MemberHistory.member(2, of: [1, 2]).starting).dialling(wiped)
        case .differentRestores: Example("not restored", awaitingFirst) { $0.hasHadLeader = false }.dialling(first.restored(), expected: nil)
        case .outdatedStart: Example("an image of the only voter", alone.starting).dialled(by: starting)
        case .emptyMember: Example("a minority has the data", wiped.with { $0.isBlank = true }).dialled(by: starting)
        }
    }

    @Test(arguments: HistoryRule.allCases) func `each rule stops a member that no other rule stops`(rule: HistoryRule) {
        let evidence = Self.example(of: rule).evidence()
        #expect(HistoryRule.decide(evidence) != .goOn)
        #expect(HistoryRule.decide(evidence, by: HistoryRule.allCases.filter { $0 != rule }) == .goOn)
    }

    static let splitBrains: [Example] = [
        Example("a drill dials production", .member(1, leader: 3)).dialled(by: drill, expected: 51),
        Example("a drill dials a production of one", alone).dialled(by: drill, expected: 51),
        Example("production dials a restored member", serving).dialling(restored),
        Example("a restored member with a write is dialled", restored).dialled(by: serving),
        Example("a forced copy has a voter's address", serving).dialling(forced.with { $0.descent.forcedOnCopy = true }),
        Example("a learner was forced", MemberHistory.member(2, of: [2]).with { $0.learners = [MemberID(1)] }).dialling(forced),
        Example("an old image has grown", .member(1, of: [1, 4], leader: 4)).dialled(by: serving),
        Example("an old image has grown beside its former learner", grownImage).dialled(by: serving),
        Example("a former learner dials an old image that has grown", serving).dialling(grownImage),
    ]

    static let grownImage = MemberHistory.member(1, of: [1, 4], leader: 4).with { $0.learners = [MemberID(2)] }
    static let forks: [Example] = [
        Example("the image is dialled", grownImage).dialled(by: serving),
        Example("the image dials", grownImage).dialling(serving, at: 2, expected: 2),
        Example("a new member of the image dials", grownImage.with { $0.id = MemberID(4) }).dialling(serving, at: 2, expected: nil),
        Example("the other side has removed the image", grownImage).dialling(
            MemberHistory.member(2, of: [2, 3]).written(removing: [1]), at: 2, expected: 2),
        Example("the image dials a learner of both sides", alone.with { $0.learners = [MemberID(2)] })
            .dialling(MemberHistory.member(2, of: [1, 3, 5]).with { $0.learners = [$0.id] }, at: 2, expected: 2),
    ]

    @Test(arguments: forks) func `an old image and the cluster that continued stay apart after changes of their members`(example: Example) {
        #expect(example.encounters[0].obstacle(for: example.standing.history) != nil)
        #expect(example.evidence().rejections.isEmpty)
    }

    @Test func `a member that has missed a replacement and a promotion is only behind`() {
        let behind = MemberHistory.member(2).with { $0.learners = [MemberID(4)] }
        let ahead = MemberHistory.member(1, of: [1, 2, 4, 5], leader: 1).written(removing: [3])
        #expect(Example("", behind).dialling(ahead).encounters[0].obstacle(for: behind) == nil)
        #expect(Example("", ahead).dialling(behind, at: 2, expected: 2).encounters[0].obstacle(for: ahead) == nil)
    }

    @Test(arguments: splitBrains) func `two sides in service keep serving, and report it once it lasts`(example: Example) {
        #expect(example.verdict == .goOn)
        #expect(example.evidence().splitBrain.count == 1)
        #expect(example.evidence(after: 1).splitBrain.isEmpty)
        #expect(example.evidence(thenSilentFor: 5).splitBrain.isEmpty)
    }

    static let removedForced = MemberHistory.member(7, of: [2, 3, 7]).forced().written(removing: [2, 3])
    static let harmless: [Example] = [
        Example("the answerer is behind", MemberHistory.member(4, of: [1, 2, 3, 4]).starting).dialling(first, expected: nil),
        Example("a drill dials a starting member", first.starting).dialled(by: drill, expected: 51),
        Example("the recovery has no write", starting).dialling(first.forced()),
        Example("the recovery is fenced", starting).dialling(forced.with { $0.isFenced = true }),
        Example("the recovery has only just started", starting).dialling(forced.with { $0.view = .unknown }),
        Example("the forced member was removed", starting.written(removing: [7])).dialling(removedForced),
        Example("a leftover has a new member's address", awaitingFirst).dialling(restored, expected: nil)
            .dialling(.member(3), at: 3, expected: 3, answer: .accepted),
        Example("an image of an earlier recovery", restored.forced().written().colleague(4, of: [1, 4, 5]).starting).dialling(restored, expected: 51),
        Example("a restart during split brain", starting) { $0.rivals = [restored.fingerprint] }.dialling(restored),
        Example("it has written since the restore", starting.with { $0.lastWriteSeconds = 1001 }).dialling(restored),
        Example("a peer has written since", starting).dialling(restored)
            .dialling(MemberHistory.member(3).with { $0.lastWriteSeconds = 1001 }, at: 3, expected: 3, answer: .accepted),
        Example("a refused flag took effect on stale data", starting) { $0.revision = 9 }.dialling(
            forced.with { $0.descent.forcedAfterRefusal = true }),
        Example("its peers are in service", starting).dialling(restored)
            .dialling(.member(3, leader: 3), at: 3, expected: 3, answer: .accepted),
        Example("the new site restarts", newSite.starting.with { ($0.voters, $0.learners) = ([$0.id], $0.shutOut) }).dialling(forced),
        Example("a minority dials a forced member", first.forced().starting).dialled(by: starting),
        Example("a minority dials a forced start", first.forcing).dialled(by: starting),
        Example("the majority cannot dial a forced start", first.forcing).dialling(serving, at: 2, expected: 2),
        Example("a removed member still names a leader", alone.written(removing: [2, 3])).dialled(by: serving),
        Example("a leftover flag and empty peers", starting.forcing) { $0.isFlagLeftOver = true }.dialling(wiped),
    ]

    @Test(arguments: harmless) func `no rule stops a member without cause`(example: Example) {
        #expect(example.verdict == .goOn)
        #expect(example.evidence().splitBrain.isEmpty)
    }

    @Test func `a shared flag forces at most one fenced member, and none whose flag was refused`() {
        let newer = Self.first.forcing.with { ($0.isFenced, $0.lastIndex) = (true, LogIndex(9)) }
        let older = Self.starting.forcing.with { $0.isFenced = true }
        #expect(Example("", older).dialling(newer).verdict == .ignoreForce(.peerHasFlag(newer.id)))
        #expect(Example("", newer).dialled(by: older).verdict == .goOn)
        let refused = Example("", newer) {
            $0.isFlagLeftOver = true
            $0.wasFlagRefused = true
            $0.supersededAt = MemberID(3)
        }
        #expect(refused.verdict == .ignoreForce(.dataIsStale))
    }

    @Test func `recoveries are ordered without the clock`() {
        let member = Example("", Self.restored.colleague(2, of: [1, 2, 3]).starting)
        let fenced = Verdict.superseded(at: MemberID(1), sharedRevision: 0)
        #expect(member.dialling(Self.alone.restored(number: 60).written(), expected: 51).verdict == fenced)
        #expect(member.dialling(Self.restored.forced(atSecond: 9).written(), expected: 51).verdict == fenced)
        #expect(Example("", Self.starting.with { $0.origin = nil }).dialling(Self.forced).verdict == fenced)
    }

    @Test func `a single voter is fenced only when the caller has kept its leader`() {
        let example = Example("", Self.first.forced().starting).dialled(by: Self.serving)
        #expect(HistoryRule.decide(example.evidence(after: 1)) == .wait(.peerHasData(MemberID(2))))
        #expect(HistoryRule.decide(example.evidence(after: 1, thenSilentFor: 5)) == .goOn)
        #expect(example.verdict == .yielded(to: MemberID(2)))
    }

    @Test func `a fence holds while the recovery is silent, and ends when the original directory answers`() {
        let fenced = Example("", Self.starting.with { $0.isFenced = true }) { $0.supersededAt = MemberID(1) }
        #expect(fenced.verdict == .stayFenced)
        #expect(fenced.dialling(Self.wiped).verdict == .stayFenced)
        #expect(fenced.dialling(Self.first, answer: .accepted).verdict == .goOn)
    }

    @Test(arguments: [MemberHistory.Program.current, .upstream])
    func `a member that has joined counts against one that was not restored, unless it is upstream`(program: MemberHistory.Program) {
        let example = Example("", Self.first.restored().written().starting).dialling(Self.starting, at: 2, expected: nil)
            .dialling(MemberHistory(MemberID(3), program), at: 3, expected: nil, answer: .accepted)
        #expect((example.verdict == .goOn) == (program == .current))
    }

    @Test(arguments: [true, false]) func `a choice against one program holds against the other program in the same history`(metUpstream: Bool) {
        let upstream = MemberHistory.member(3, leader: 3).with { ($0.program, $0.origin, $0.directory) = (.upstream, nil, nil) }
        let (met, unmet) = metUpstream ? (upstream, Self.serving) : (Self.serving, upstream)
        let kept = Example("", Self.first.forced().starting)
        let marks = kept.dialled(by: met).evidence().rivals.marks
        #expect(kept.dialled(by: unmet).verdict != .goOn)
        #expect(kept.dialled(by: unmet).evidence().verdict(overruling: marks) == .goOn)
        let laterRestore = Self.serving.restored(number: 60).written()
        #expect(!Self.first.forced().marks(fitting: laterRestore).contains(where: marks.contains))
    }

    @Test func `an upstream member that has not listed its voters yet stands for its history`() {
        let kept = Example("", Self.alone)
        let marks = kept.dialled(by: MemberHistory(MemberID(3), .upstream)).evidence().rivals.marks
        #expect(kept.dialled(by: Self.serving).verdict != .goOn)
        #expect(kept.dialled(by: Self.serving).evidence().verdict(overruling: marks) == .goOn)
    }

    @Test func `the founders of a restored cluster agree on one descent`() {
        let one = Self.first.restored(number: 60).written().descent
        let other = Self.starting.restored(number: 50).descent
        #expect(one.merged(with: other) == other.merged(with: one))
        #expect(!other.merged(with: one).isProvisional)
        #expect(other.merged(with: Self.forced.descent) == other)
    }
}
