import EtcdBase
import EtcdWire
import Histories
import Membership
import Testing

/// Members 1 to 3 vote at `east`, and 4 to 6 are the standby at `west`.
private func twoSites() -> Membership {
    let members = (1...6 as ClosedRange<UInt64>).map { id in
        var member = MemberRecord(id: MemberID(id), name: "m\(id)", peerURLs: ["http://m\(id):2380"], isLearner: id > 3)
        member.site = id > 3 ? "west" : "east"
        return member
    }
    return Membership(clusterID: ClusterID(1), members: members)
}

private func states(_ ids: [UInt64], _ change: (inout Sitepb.MemberState) -> Void = { _ in }) -> [MemberID: Sitepb.MemberState] {
    var all: [MemberID: Sitepb.MemberState] = [:]
    for id in ids {
        var state = Sitepb.MemberState.with { ($0.id, $0.term, $0.lastTerm, $0.lastIndex, $0.silenceMilliseconds) = (id, 2, 2, 10, 5000) }
        change(&state)
        all[MemberID(id)] = state
    }
    return all
}

private func logged(_ change: MembershipChange) throws -> LoggedChange {
    let context = Bytes(change.context ?? "")
    let description = try MemberDescription(json: context.span)
    return description.isPromotion ? .addVoter(change.member, description) : .addLearner(change.member, description)
}

@Suite struct SiteMoveTests {
    @Test(arguments: [[], [2]] as [[UInt64]])
    func `a move never has fewer working voters to spare than at its start`(dead: [UInt64]) throws {
        var (membership, leader, steps) = (twoSites(), UInt64(1), 0)
        func spare() -> Int { membership.voters.count { !dead.contains($0.id.rawValue) } - (membership.voters.count / 2 + 1) }
        let before = spare()
        while steps < 20 {
            steps += 1
            let answers = states((1...6).filter { !dead.contains($0) }) { ($0.leader, $0.voters) = (leader, membership.votersSum) }
            let step = SiteMove.nextStep(to: "west", membership, answers, isForced: false)
            switch step {
            case .promote(let member): membership.apply(try logged(.promote(member.id)))
            case .demote(let member): membership.apply(try logged(.demote(member.id, votersSum: membership.votersSum)))
            case .transfer(let member): leader = member.id.rawValue
            case .wait(let text), .refuse(let text): Issue.record("\(text)")
            case .done: break
            }
            if step == .done { break }
            #expect(spare() >= before && membership[MemberID(leader)]?.isLearner == false)
        }
        #expect(membership.voters.map(\.id.rawValue) == [4, 5, 6] && steps == 8)
    }

    @Test func `of two demotions from the same voters only one has effect`() throws {
        var membership = twoSites()
        let (first, second) = (
            try logged(.demote(MemberID(1), votersSum: membership.votersSum)), try logged(.demote(MemberID(2), votersSum: membership.votersSum))
        )
        #expect(membership.refusal(of: first, maxLearners: 1) == nil)
        membership.apply(first)
        #expect(membership.refusal(of: first, maxLearners: 1) != nil && membership.refusal(of: second, maxLearners: 1) != nil)
    }

    @Test func `the entry says whether there is room for a standby, so that members agree whatever they know of sites`() throws {
        let (membership, learner) = (twoSites(), MemberRecord(id: MemberID(7), name: "", peerURLs: ["http://m7:2380"], isLearner: true))
        #expect(membership.refusal(of: try logged(.add(learner)), maxLearners: 1) == .tooManyLearners)
        #expect(membership.refusal(of: try logged(.addLearner(learner, maxLearners: 1, isBesideStandby: true)), maxLearners: 1) == nil)
        #expect(membership.refusal(of: try logged(.addLearner(learner, maxLearners: 1, isBesideStandby: true)), maxLearners: 0) == .tooManyLearners)
    }
}

@Suite struct TakeoverRuleTests {
    private func plan(_ answers: [MemberID: Sitepb.MemberState], isForced: Bool = false) -> TakeoverPlan? {
        let verdict = TakeoverPlan.judge("west", twoSites(), answers, silenceMin: .milliseconds(300), isForced: isForced, unixSeconds: 1)
        if case .begin(let plan) = verdict { return plan }
        return nil
    }

    @Test func `no takeover begins beside a quorum or a leader, also by force`() {
        #expect(plan(states([1, 4, 5, 6])) != nil)
        #expect(plan(states([1, 2, 4, 5, 6]), isForced: true) == nil)
        #expect(plan(states([4, 5, 6]) { if $0.id == 6 { ($0.leader, $0.silenceMilliseconds) = (1, 50) } }, isForced: true) == nil)
    }

    @Test func `a leader that has just lost its voters is not taken for a site that works`() {
        func isDone(_ ids: [UInt64]) -> Bool {
            let answers = states(ids) { ($0.leader, $0.silenceMilliseconds) = (1, 0) }
            let verdict = TakeoverPlan.judge("east", twoSites(), answers, silenceMin: .milliseconds(300), isForced: true, unixSeconds: 1)
            if case .done = verdict { return true }
            return false
        }
        #expect(isDone([1, 2]) && !isDone([1]))
    }

    @Test func `the newest log leads, with the greatest commit index of the site`() throws {
        let answers = states([4, 5, 6]) { ($0.lastIndex, $0.commitIndex) = ($0.id == 5 ? 12 : 10, $0.id == 6 ? 10 : 9) }
        let found = try #require(plan(answers))
        #expect(found.leader == MemberID(5) && found.order.commitIndex == 10 && found.order.takeover?.shutOut == [1, 2, 3])
    }

    @Test func `a minority needs force, and then votes alone`() {
        #expect(plan(states([4, 5]))?.order.takeover?.voters == [4, 5, 6])
        #expect(plan(states([4])) == nil)
        #expect(plan(states([4]), isForced: true)?.order.takeover?.voters == [4])
    }

    @Test func `members of different ranks never reach the same revision, however often they take over`() {
        var seen: Set<Int64> = []
        for rank in 0..<15 as Range<Int64> {
            var revision: Int64 = 5000
            for _ in 0..<20 {
                let next = Sitepb.Takeover.with { $0.rank = rank }.firstRevision(after: revision + 1000)
                #expect(next - revision > 1_000_000_000_000 && seen.insert(next).inserted)
                revision = next
            }
        }
    }

    private static let west = Sitepb.Takeover.with {
        ($0.voters, $0.shutOut, $0.keptTerm, $0.keptIndex) = ([4, 5, 6], [1, 2, 3], 2, 12)
        ($0.term, $0.sharedIndex, $0.sharedRevision, $0.revision, $0.confirmed) = (1000, 10, 7, 9000, true)
    }

    private func news(_ id: UInt64, _ change: (inout Sitepb.MemberState) -> Void = { _ in }) throws -> TakeoverNews {
        TakeoverNews(own: try #require(states([id], change)[MemberID(id)]), theirs: [Self.west])
    }

    @Test func `a member follows only if its log is a beginning of the new history`() throws {
        let shutOut = TakeoverNews.shutOut(sharedRevision: 7)
        #expect(try news(6) { ($0.lastIndex, $0.commitIndex, $0.commitTerm) = (12, 10, 2) } == .follow)
        #expect(try news(1) == shutOut)
        #expect(try news(6) { ($0.lastIndex, $0.commitIndex, $0.commitTerm) = (12, 11, 2) } == shutOut)
        #expect(try news(6) { $0.lastIndex = 13 } == shutOut)
        #expect(try news(6) { ($0.lastTerm, $0.commitTerm, $0.appliedTerm) = (1001, 1001, 1001) } == shutOut)
        #expect(try news(1) { $0.takeovers = [Self.west] } == TakeoverNews.none)
    }

    @Test(arguments: [8000, 9000, 10_000] as [Int64])
    func `of two sites that have taken over exactly one gives way`(revision: Int64) {
        var east = Self.west
        (east.voters, east.shutOut, east.revision) = ([1], [4, 5, 6], revision)
        let verdicts = [(1, east, Self.west), (4, Self.west, east)].map { (id: UInt64, own: Sitepb.Takeover, theirs: Sitepb.Takeover) in
            TakeoverNews(own: .with { ($0.id, $0.lastIndex, $0.takeovers) = (id, 20, [own]) }, theirs: [theirs])
        }
        #expect(verdicts.count { $0 == TakeoverNews.none } == 1 && verdicts[revision > 9000 ? 1 : 0] == .shutOut(sharedRevision: 7))
    }

    @Test func `the lag of a standby is that of the oldest entry that it lacks`() {
        var history = RevisionHistory()
        let start = Instant(nanoseconds: 0)
        for step in 1...5000 as ClosedRange<Int64> { history.note(LogIndex(UInt64(2 * step)), revision: step, now: start + .seconds(step)) }
        let lag = history.lag(of: LogIndex(2), behind: LogIndex(10_000), revision: 5000, now: start + .seconds(5000))
        #expect(lag.revisions == 4999 && lag.time > .seconds(4600) && lag.time <= .seconds(4998))
        #expect(history.lag(of: LogIndex(10_000), behind: LogIndex(10_000), revision: 5000, now: start + .seconds(9000)) == (0, .zero))
    }
}
