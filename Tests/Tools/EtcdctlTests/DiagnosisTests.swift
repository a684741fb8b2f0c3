import CommandLine
import EtcdSystem
import EtcdWire
import Testing

@testable import Doctor

@Suite struct DiagnosisTests {
    private static let now: Int64 = 1_800_000_000

    /// Members m1, m2 and so on, observed once a second for ten seconds. Member 1 leads, an entry is committed in each second, and all is well.
    private func cluster(_ count: UInt64 = 3) -> DoctorFacts {
        var facts = DoctorFacts(seconds: 10, now: Self.now)
        for id in 1...count {
            var member = DoctorFacts.Member(listed: .with { ($0.id, $0.name, $0.peerURLs) = (id, "m\(id)", ["http://m\(id):2380"]) })
            for second in 0...10 {
                let at = Double(second)
                var status = Etcdserverpb.StatusResponse.with { ($0.leader, $0.version, $0.dbSize, $0.dbSizeQuota) = (1, "3.6.0", 1000, 1 << 31) }
                (status.raftIndex, status.raftAppliedIndex, status.header) = (UInt64(second), UInt64(second), .with { $0.revision = 7 })
                member.statuses.append(.init(at: at, value: status))
                member.scrapes.append(.init(at: at, value: ScrapedMetrics()))
                member.reads.append(.init(at: at, value: 0.002))
                member.statusSeconds.append(0.001)
            }
            member.clocks[.dateField] = .init(least: -0.5, most: 0.5)
            member.hash = .init(revision: 7, compactRevision: 0, value: 1)
            facts.members.append(member)
            set(.syncs, of: id, &facts) { 1000 + $0 }
            set(.syncSeconds, of: id, &facts) { 5000 + $0 / 1000 }
        }
        return facts
    }

    private func set(_ name: ScrapedMetrics.Name, labels: String = "", of id: UInt64, _ facts: inout DoctorFacts, _ value: (Double) -> Double) {
        for second in 0...10 { facts.members[Int(id) - 1].scrapes[second].value.series[name] = [.init(labels: labels, value: value(Double(second)))] }
    }

    private func change(_ id: UInt64, _ facts: inout DoctorFacts, _ body: (inout Etcdserverpb.StatusResponse) -> Void) {
        for second in 0...10 { body(&facts.members[Int(id) - 1].statuses[second].value) }
    }

    private func silence(_ id: UInt64, after second: Double, _ facts: inout DoctorFacts) {
        facts.members[Int(id) - 1].statuses.removeAll { $0.at > second }
        facts.members[Int(id) - 1].scrapes.removeAll { $0.at > second }
        facts.members[Int(id) - 1].reads.removeAll { $0.at > second }
    }

    private func found(_ facts: DoctorFacts) -> [String] { Diagnosis(facts).findings.map { "\($0.name.rawValue) \($0.members)" } }

    @Test func slowSyncsBeforeTheObservationAndOneOutlierInItAreNoFinding() {
        var facts = cluster()
        #expect(found(facts).isEmpty && Diagnosis(facts).omitted.isEmpty && !Diagnosis(facts).wantsMoreTime)
        set(.syncSeconds, of: 2, &facts) { $0 / 1000 + ($0 > 4 ? 3 : 0) }
        #expect(found(facts).isEmpty)
    }

    @Test(arguments: [("systemd", "journalctl"), ("container", "docker"), ("kubernetes", "kubectl")])
    func commandsSuitWhatRunsTheMembers(manager: String, program: String) {
        var facts = cluster()
        change(2, &facts) { $0.raftAppliedIndex = 0 }
        set(.processManager, labels: "manager=\"\(manager)\"", of: 1, &facts) { _ in 1 }
        #expect(Diagnosis(facts).findings.flatMap(\.commands).map { $0.hasPrefix(program + " ") } == [true])
    }

    @Test func commandsInAComposeContainerNameTheProjectAndAService() {
        var facts = cluster(5)
        facts.processManager = .container
        facts.compose = ComposeEnvironment(Variables([("ETCDCOMPOSE_COMMAND", "docker compose -p shop"), ("ETCDCOMPOSE_IGNORED", "")]))
        for index in 2...4 { facts.members[index] = DoctorFacts.Member(listed: facts.members[index].listed) }
        facts.members[3].listed.name = ""
        facts.members[4].listed = .with { $0.id = 5 }
        for index in 0...1 { facts.members[index].reads = [] }
        let commands = ["start m3", "start m4", "start", "exec m1 etcdctl cluster status"]
        #expect(Diagnosis(facts).findings.flatMap(\.commands) == commands.map { "docker compose -p shop " + $0 })
    }

    @Test func aMemberThatLagsBecauseOfItsDiskHasOneFinding() {
        var facts = cluster()
        change(2, &facts) { $0.raftAppliedIndex = 0 }
        #expect(found(facts) == ["member-lagging [2]"])
        set(.syncSeconds, of: 2, &facts) { $0 * 0.2 }
        facts.members[1].reads = facts.members[1].reads.map { .init(at: $0.at, value: 0.4) }
        #expect(found(facts) == ["slow-disk [2]"])
        #expect(Diagnosis(facts).findings[0].severity == .critical)
    }

    @Test func aSilentMemberIsDownOnlyIfTheLeaderDoesNotHearIt() {
        var facts = cluster(5)
        facts.members[4] = DoctorFacts.Member(listed: facts.members[4].listed)
        set(.receivedBytes, labels: "From=\"5\"", of: 1, &facts) { $0 }
        #expect(found(facts) == ["member-cut-off [5]"])
        facts.members[4].listed.clientURLs = ["http://m5:2379"]
        #expect(found(facts).isEmpty && Diagnosis(facts).omitted.map(\.members) == [[5]])
        set(.receivedBytes, labels: "From=\"5\"", of: 1, &facts) { min($0, 4) }
        #expect(found(facts) == ["member-down [5]"])
    }

    @Test(arguments: [2.0, 3.5]) func aMemberThatHasJustStoppedAnsweringIsObservedForLonger(seconds: Double) {
        var facts = cluster()
        facts.members[2].listed.clientURLs = ["http://m3:2379"]
        silence(3, after: 10 - seconds, &facts)
        set(.receivedBytes, labels: "From=\"3\"", of: 1, &facts) { min($0, 8) }
        #expect(found(facts).isEmpty && Diagnosis(facts).wantsMoreTime)
    }

    @Test func aMemberIsCutOffOnlyIfTheOthersHaveHadALeaderSinceItLostItsOwn() {
        var facts = cluster()
        for second in 9...10 { facts.members[2].statuses[second].value.leader = 0 }
        #expect(found(facts) == ["member-cut-off [3]"])
        for id in UInt64(1)...2 { silence(id, after: 8, &facts) }
        #expect(found(facts).isEmpty && Diagnosis(facts).omitted.contains { $0.checks == [.availability] && $0.members == [3] })
    }

    @Test func twoVotersTolerateNoFailureAndOneIsNotExpectedTo() {
        #expect(found(cluster(2)) == ["no-tolerance []"])
        #expect(found(cluster(1)).isEmpty)
    }

    @Test func aSecondVoterThatHasNotStartedIsAWarningWhoseFirstCommandStartsIt() {
        var facts = cluster(2)
        facts.members[1] = DoctorFacts.Member(listed: .with { ($0.id, $0.peerURLs) = (2, ["http://m2:2830"]) })
        #expect(found(facts) == ["member-down [2]"])
        let finding = Diagnosis(facts).findings[0]
        #expect(finding.severity == .warning && finding.cure.contains("http://m2:2830"))
        #expect(finding.commands == ["systemctl start etcd  # on 2", "# Only if it will never start: etcdctl member remove 2"])
    }

    @Test func aLearnerThatRemembersALeaderProvesNoQuorum() {
        var facts = cluster()
        for id in UInt64(1)...3 { facts.members[Int(id) - 1].reads = [] }
        for id in UInt64(1)...2 { change(id, &facts) { $0.leader = 0 } }
        (facts.members[2].listed.isLearner, facts.members[2].failures[.read]) = (true, "refused")
        #expect(found(facts) == ["no-quorum []"])
    }

    @Test func slowLinksAreBlamedOnTheMemberThatTheyShare() {
        var facts = cluster()
        for id in UInt64(1)...2 {
            set(.roundTrips, labels: "To=\"3\"", of: id, &facts) { ($0 / 4).rounded(.down) }
            set(.roundTripSeconds, labels: "To=\"3\"", of: id, &facts) { ($0 / 4).rounded(.down) * 0.3 }
        }
        #expect(found(facts) == ["slow-link [3]"])
    }

    @Test func onlyHashesOfTheSameRevisionsAreCompared() {
        var facts = cluster()
        facts.members[2].hash = .init(revision: 7, compactRevision: 5, value: 2)
        #expect(found(facts).isEmpty && Diagnosis(facts).omitted.map(\.checks) == [[.hashes]])
        facts.members[1].hash?.value = 3
        #expect(found(facts) == ["hashes-differ [1, 2]"])
        #expect(Diagnosis(facts).findings[0].cure.hasPrefix("No majority"))
    }

    @Test func aMemberThatHasLostTheNewestWriteIsFound() {
        var facts = cluster()
        change(3, &facts) { $0.header?.revision = 6 }
        #expect(found(facts) == ["hashes-differ [3]"])
    }

    @Test func historyIsAFindingOnlyIfNobodyCompacts() {
        var facts = cluster(1)
        change(1, &facts) { $0.header?.revision = 900_000 }
        set(.keys, of: 1, &facts) { _ in 1000 }
        #expect(found(facts) == ["no-compaction []"])
        set(.compactRevision, of: 1, &facts) { _ in 100_000 }
        set(.lastCompaction, of: 1, &facts) { _ in Double(Self.now - 300) }
        #expect(found(facts).isEmpty)
    }

    @Test func freeSpaceInTheFileCountsTowardsTheQuotaOnlyInTheOfficialEtcd() {
        var facts = cluster(1)
        change(1, &facts) { ($0.dbSize, $0.dbSizeInUse) = (2_000_000_000, 1000) }
        #expect(found(facts) == ["low-space [1]"])
        set(.diskStalled, of: 1, &facts) { _ in 0 }
        #expect(found(facts) == ["fragmented [1]"])
    }

    @Test func anAlarmFarBelowTheQuotaIsNotBlamedOnTheKeys() {
        var facts = cluster(1)
        set(.diskStalled, of: 1, &facts) { _ in 0 }
        change(1, &facts) { $0.errors = ["memberID:1 alarm:NOSPACE "] }
        #expect(Diagnosis(facts).findings.map(\.commands) == [["etcdctl alarm disarm"]])
        set(.diskNearlyFull, of: 1, &facts) { _ in 1 }
        #expect(found(facts) == ["no-space [1]"] && Diagnosis(facts).findings[0].cure.hasPrefix("Free space on that disk"))
    }

    @Test func watchersLeakIfTheyRiseSteadilyButNotAfterOneStep() {
        var facts = cluster(1)
        set(.watchers, of: 1, &facts) { $0 > 4 ? 3000 : 0 }
        #expect(found(facts).isEmpty)
        set(.slowWatchers, of: 1, &facts) { _ in 500 }
        #expect(found(facts) == ["slow-watchers [1]"])
        set(.watchers, of: 1, &facts) { $0 * 30 }
        #expect(found(facts) == ["leaking-watchers [1]"])
    }

    @Test func theCallersOwnClockIsNoFaultOfTheCluster() {
        var facts = cluster()
        for position in 0..<3 { facts.members[position].clocks[.dateField] = .init(least: 60, most: 61) }
        #expect(found(facts).isEmpty)
        facts.members[0].clocks[.dateField] = .init(least: 0, most: 1)
        #expect(found(facts) == ["clock-skew [1]"])
    }

    @Test func onlyTheNewestAuthorityThatHasSignedSomethingCounts() {
        func certificate(_ subject: String, days: Int64) -> CertificateSummary {
            .init(subject: subject, issuer: "ca", notAfter: Self.now + days * 86_400)
        }
        var facts = cluster()
        facts.listeners = [.init(url: "https://m1:2379", member: 1, certificates: [certificate("m1", days: 90)])]
        facts.authorities = .init(flag: "--cacert", path: "ca.pem", certificates: [certificate("other", days: -9), certificate("ca", days: 2)])
        #expect(found(facts) == ["certificate-expiring []"])
        facts.authorities?.certificates.append(certificate("ca", days: 900))
        #expect(found(facts).isEmpty)
        set(.certificateExpiry, labels: "certificate=\"peer\"", of: 2, &facts) { _ in -5 }
        #expect(found(facts) == ["certificate-expired [2]"])
    }

    @Test func aContainerCannotTellWhetherItsNetworkIsOpen() {
        var facts = cluster()
        facts.listeners = [.init(url: "http://m1:2379", member: 1, isExposed: true, access: .open)]
        #expect(found(facts) == ["open-cluster []"])
        facts.isInContainer = true
        #expect(found(facts).isEmpty && Diagnosis(facts).omitted.map(\.checks) == [[.access]])
    }

    @Test func anOpenPeerPortInAContainerIsNotReportedAsMissingAuthentication() {
        var facts = cluster()
        facts.isInContainer = true
        facts.listeners = [.init(url: "http://m1:2380", member: 1, isPeer: true, isExposed: true, access: .open)]
        #expect(Diagnosis(facts).omitted.map { $0.reason.hasPrefix("the peer ports require no certificate") } == [true])
    }

    @Test func linesOfMetricsThatMakeNoSenseAreLeftOut() {
        let page = """
            etcd_server_id{server_id="ab"} 1\r
            etcd_server_has_leader NaN
            etcd_server_is_leader 1e300
            etcd_server_version{server_version="3
            etcd_server_version
            etcd_debugging_mvcc_keys_total 1.5e+06 1700000000
            """
        let metrics = ScrapedMetrics(page: Array(page.utf8))
        #expect(metrics.memberID == 0xAB && metrics[.keys] == 1_500_000 && metrics.series.count == 2)
    }

    @Test func namesCannotControlATerminal() { #expect(DoctorReport.printable("é\u{1B}[2J\r\n") == "é\\x1b[2J\\r\\n") }
}
