import EtcdBase
import Membership
import Startup
import Testing

@Suite struct StartRuleTests {
    @Test func `no combination of settings, files and answers violates an invariant`() {
        let search = StartSearch()
        #expect(search.violations.isEmpty)
        let waits = ["setup", "addition", "restore", "initial-members", "other-cluster", "join"].map { "wait for " + $0 }
        #expect(search.steps == Set(waits + ["refuse", "restart", "lock", "putAside", "checkForce", "found", "join", "rejoin", "resume", "force"]))
        print("\(search.stepCount) steps")
    }

    @Test(arguments: zip(StartMistake.allCases, StartInvariant.allCases))
    func `a planted mistake violates an invariant`(mistake: StartMistake, invariant: StartInvariant) {
        #expect(StartSearch(mistake: mistake).violations.contains(invariant))
    }

    private func stepOfFounder(_ first: StartScene.Peer, _ second: StartScene.Peer) -> StartStep {
        var facts = StartFacts()
        (facts.isLocked, facts.initialCluster) = (true, StartScene.cluster)
        facts.founderAnswers = [first.answer(from: "b"), second.answer(from: "c")]
        return StartRule(StartScene.settings, facts).next
    }

    private func text(_ step: StartStep) -> String {
        if case .wait(let wait) = step { return "waits: \(wait.reason). \(wait.advice)" }
        if case .refuse(let refusal) = step { return "refuses: " + refusal.message(StartScene.settings) }
        return "\(step)"
    }

    @Test func `a member founds when all others wait for the same cluster, or when that cluster runs`() {
        for (first, second) in [(StartScene.Peer.waiting, StartScene.Peer.waiting), (.silent, .running), (.otherRunning, .running)] {
            #expect(stepOfFounder(first, second) == .act(.found(StartScene.cluster)))
        }
    }

    @Test func `etcd 12227: a member that has run before is refused, whatever the other address answers`() {
        for other in StartScene.Peer.allCases { #expect(text(stepOfFounder(other, .hasSeenMe)).hasPrefix("refuses")) }
        let id = StartScene.me.id.hex
        #expect(text(stepOfFounder(.silent, .hasSeenMe)).contains("member remove \(id), then etcdctl member add a --peer-urls=http://a:2380"))
    }

    @Test func `a member that has run before is refused also if the cluster has another ID`() {
        var facts = StartFacts()
        var answer = StartScene.Peer.hasSeenMe.answer(from: "b")
        answer.clusterID = StartScene.otherID
        (facts.isLocked, facts.initialCluster, facts.founderAnswers) = (true, StartScene.cluster, [answer])
        #expect(text(StartRule(StartScene.settings, facts).next).contains("has already been bootstrapped"))
    }

    @Test func `a removed member and a member of a restored cluster are refused`() {
        #expect(text(stepOfFounder(.silent, .hasRemovedMe)).contains("was removed from cluster"))
        #expect(text(stepOfFounder(.silent, .otherRestored)).contains("founds no other cluster"))
    }

    @Test func `a wait names the address and its cluster, and says when the settings differ`() {
        #expect(text(stepOfFounder(.waiting, .otherRunning)).contains("http://c:2380 still belongs to cluster 8"))
        #expect(text(stepOfFounder(.otherWaiting, .waiting)).contains("the settings differ: the initial member at http://b:2380 waits too"))
    }

    @Test func `a member with data is named before one that waits, also after it has fallen silent`() {
        #expect(text(stepOfFounder(.otherWaiting, .otherRunning)).contains("http://c:2380 still belongs"))
        var facts = StartFacts()
        (facts.isLocked, facts.initialCluster) = (true, StartScene.cluster)
        facts.note(.otherCluster(StartScene.Peer.otherRunning.answer(from: "c"), own: StartScene.cluster.id), StartScene.settings)
        facts.founderAnswers = [StartScene.Peer.waiting.answer(from: "b"), StartScene.Peer.silent.answer(from: "c")]
        #expect(text(StartRule(StartScene.settings, facts).next).contains("http://c:2380 still belongs"))
        facts.founderAnswers?[1] = StartScene.Peer.waiting.answer(from: "c")
        #expect(StartRule(StartScene.settings, facts).next == .act(.found(StartScene.cluster)))
    }

    @Test func `an address of another cluster no longer counts when its member answers for this one at a second address`() {
        let other = MemberRecord(id: MemberID(2), name: "b", peerURLs: ["http://b:2380", "http://c:2380"])
        let cluster = InitialCluster([StartScene.me, other], me: StartScene.me)
        var (facts, agreement) = (StartFacts(), MembersAnswer(url: "http://c:2380"))
        (agreement.clusterID, agreement.members) = (cluster.id, cluster.members)
        (facts.isLocked, facts.initialCluster) = (true, cluster)
        facts.note(.otherCluster(StartScene.Peer.otherRunning.answer(from: "b"), own: cluster.id), StartScene.settings)
        facts.founderAnswers = [StartScene.Peer.silent.answer(from: "b"), agreement]
        #expect(StartRule(StartScene.settings, facts).next == .act(.found(cluster)))
    }

    @Test func `the first advice about a silent member is to start it`() throws {
        let advice = text(stepOfFounder(.waiting, .silent))
        #expect(
            try #require(advice.firstRange(of: "Start the missing")).lowerBound < #require(advice.firstRange(of: "--initial-cluster=")).lowerBound)
    }

    @Test func `DNS records are read again while one of them answers for another cluster`() {
        var (settings, facts) = (StartScene.settings, StartFacts())
        (settings.source, facts.isLocked, facts.initialCluster) = (.dns, true, StartScene.cluster)
        facts.note(.otherCluster(StartScene.Peer.otherRunning.answer(from: "b"), own: StartScene.cluster.id), settings)
        #expect(StartRule(settings, facts).next == .ask(.initialCluster))
    }

    @Test func `a member that a cluster has not listed keeps waiting when that cluster falls silent`() {
        var (settings, facts) = (StartScene.settings, StartFacts())
        (settings.joinsWhenAdded, settings.initialID) = (true, StartScene.me.id)
        facts.note(.addition(denial: "cluster 8"), settings)
        facts.additionAnswers = [StartScene.Peer.silent.answer(from: "b")]
        #expect(StartRule(settings, facts).next == .wait(.addition(denial: "cluster 8")))
    }
}
