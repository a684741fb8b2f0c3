import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine
import Testing

@testable import Safeguards

@Suite struct SiteTrackingTests {
    private let own: Sitepb.MemberState = .with { state in
        state.id = Fixtures.me.rawValue
        state.lastIndex = 10
        state.listed = Fixtures.membership.sorted.map { member in .with { $0.id = member.id.rawValue } }
    }

    private func tracking(site: String) -> SiteTracking {
        var configuration = SiteTracking.Configuration(
            clusterID: ClusterID(1), memberID: Fixtures.me, electionTicks: 10, electionTimeout: .seconds(1), leaderSilenceMin: .milliseconds(300),
            patience: Fixtures.patience)
        configuration.site = site
        var sites = SiteTracking(configuration, memory: Sitepb.Memory())
        sites.refresh(Fixtures.membership, version: 1, applied: [], joined: [])
        return sites
    }

    @Test(arguments: [false, true])
    func `the news of a takeover shuts the old site out only if it comes from the peer's own address`(isConfirmed: Bool) {
        var takeover = Sitepb.Takeover()
        takeover.confirmed = true
        takeover.revision = 1000
        takeover.sharedRevision = 7
        takeover.shutOut = [Fixtures.me.rawValue]
        var theirs = Sitepb.MemberState()
        theirs.id = Fixtures.peers[0].rawValue
        theirs.takeovers = [takeover]
        var sites: SiteTracking = tracking(site: "east")
        let output: SiteOutput = sites.take(.greeting(theirs), from: Fixtures.peers[0], isConfirmed: isConfirmed, own: own, now: Fixtures.start)
        #expect(sites.restriction == (isConfirmed ? .shutOut : nil))
        #expect(output.memory?.sharedRevision == (isConfirmed ? 7 : nil))
        #expect(output.messages.map(\.to) == (isConfirmed ? Fixtures.peers : []))
    }

    @Test func `a call waits for its survey until half an election timeout has passed`() throws {
        var sites: SiteTracking = tracking(site: "east")
        let output: SiteOutput = try sites.beginSurvey(for: SiteCall(.move, .init(), loop: 0, ticket: 9), own: own, now: Fixtures.start)
        #expect(output.questions.map(\.peer) == Fixtures.peers)
        let end: Instant = Fixtures.start + .milliseconds(500)
        #expect(sites.nextDeadline == end)
        let tickets: [UInt64?] = [Fixtures.start, end].map { sites.takeSurveyedCall(now: $0)?.call.ticket }
        #expect(tickets == [nil, 9])
        #expect(sites.nextDeadline == .distantFuture)
    }

    @Test func `the fence of a recovery is stored and reported, and can be lifted`() {
        var sites: SiteTracking = tracking(site: "")
        let fenced: SiteOutput = sites.apply(.supersede(at: Fixtures.peers[0], by: [], sharedRevision: 7), now: Fixtures.start)
        #expect(fenced.memory?.supersededAt == Fixtures.peers[0].rawValue)
        #expect(fenced.errors.count == 1)
        #expect(sites.restriction == .fenced && sites.isInUse)
        let lifted: SiteOutput = sites.apply(.liftFence, now: Fixtures.start)
        #expect(lifted.memory == Sitepb.Memory())
        #expect(sites.restriction == nil && !sites.isInUse)
    }
}
