import TestSupport
import Testing

@testable import Pods

/// docs/develop/explorer.md describes the model, and its limits.
struct PodModelTests {
    private static let crashes = PodEvent.each(PodEvent.crash) + PodEvent.each(PodEvent.deletePod)
    private static let lostVolumes = PodEvent.each(PodEvent.loseVolume)
    private static let outdatedVolumes = PodEvent.each(PodEvent.outdateVolume)
    private static let staleAnswers = PodEvent.each(PodEvent.delay) + [.staleReadiness]
    private static let failedCalls = PodEvent.each(PodEvent.loseAnswer) + PodEvent.each(PodEvent.startWithoutAPI) + [.failWrite(0)]
    private static let operations: [PodEvent] = (0...3).map(PodEvent.scale) + [.request(.lostCluster), .request(.startEmpty), .clientWrite]
    private static let allButOutdating = [crashes, lostVolumes, staleAnswers, failedCalls, operations, [.loseRecord]].flatMap { $0 }
    private static let allEvents = allButOutdating + outdatedVolumes
    /// The first pod makes every new cluster.
    private static let firstPodFaults: [PodEvent] = [.crash(0), .loseVolume(0), .delay(0), .loseAnswer(0), .failWrite(0), .staleReadiness]
    private static let copyFaults = firstPodFaults + [.startWithoutAPI(1)]

    private static let majorityLost: [PodEvent] = [.loseVolume(0), .loseVolume(1)]
    private static let recovery: [[PodEvent]] = [majorityLost, [.request(.lostCluster)]]
    private static let restore: [[PodEvent]] = [[.request(.restore)]]
    private static let smallerRestart: [[PodEvent]] = [[.scale(0)], [.scale(1)]]
    private static let growthAfterForce = smallerRestart + [[.scale(3)]]
    private static let oneInFullRun = Repetitions.count(1, few: 0)

    private static func happening(
        _ events: [PodEvent], after opening: [[PodEvent]], replicas: Int = 3, backups: PodScenario.Backups = .off, name: String
    ) -> PodScenario {
        PodScenario(name: name, replicas: replicas, backups: backups, opening: opening, events: events, eventsMax: events.count)
    }

    private static let startsWithoutAPI: [PodEvent] = [.startWithoutAPI(1), .startWithoutAPI(2)]

    static let scenarios: [PodScenario] = [
        PodScenario(name: "first install of one pod", replicas: 1, isInstalled: false, events: allEvents, eventsMax: 1),
        PodScenario(name: "first install of three pods", isInstalled: false, events: allEvents, eventsMax: oneInFullRun),
        PodScenario(name: "two members", replicas: 2, events: allButOutdating, eventsMax: 2),
        PodScenario(name: "three members", events: allEvents, eventsMax: Repetitions.count(2, few: 1)),
        PodScenario(
            name: "shrinking removes the leader", leaderOrder: [2, 1, 0], opening: [[.scale(1)]], events: allEvents, eventsMax: oneInFullRun),
        PodScenario(name: "growing on old volumes", opening: [[.scale(1)], [.scale(3)]], events: [.loseRecord], eventsMax: oneInFullRun),
        PodScenario(name: "stopping during writes", opening: [[.scale(0)]], events: [.clientWrite, .scale(1)], eventsMax: 2),
        PodScenario(name: "restarting with one pod", opening: smallerRestart, events: allButOutdating, eventsMax: 1),
        PodScenario(name: "growing after a forced start", opening: growthAfterForce),
        PodScenario(name: "unused request", opening: [[.request(.lostCluster)], [.crash(2), .clientWrite] + majorityLost]),
        PodScenario(name: "lost record of a stopped cluster", opening: [[.scale(0)], [.loseRecord, .loseVolume(0), .scale(3)]]),
        PodScenario(
            name: "recovery from a survivor", opening: recovery, events: Repetitions.count(allEvents, few: [.crash(2), .startWithoutAPI(0)]),
            eventsMax: 1),
        PodScenario(
            name: "giving up the data", opening: [majorityLost, [.request(.startEmpty)]],
            events: Repetitions.count(firstPodFaults, few: []) + [.loseRecord], eventsMax: 1),
        PodScenario(name: "all volumes lost", opening: [lostVolumes], events: [.request(.lostCluster), .request(.startEmpty)], eventsMax: 1),
        PodScenario(name: "all volumes and the record lost", backups: .on, opening: [lostVolumes + [.loseRecord]], events: allEvents, eventsMax: 1),
        PodScenario(name: "automatic restore", backups: .autoRestore, opening: [lostVolumes], events: firstPodFaults, eventsMax: oneInFullRun),
        PodScenario(name: "restore of two members", replicas: 2, backups: .on, opening: restore, events: allButOutdating, eventsMax: 1),
        PodScenario(name: "restore of three members", backups: .on, opening: restore, events: firstPodFaults, eventsMax: oneInFullRun),
        PodScenario(name: "restore while growing", replicas: 1, backups: .on, opening: [[.scale(3)]], events: restore[0], eventsMax: oneInFullRun),
        PodScenario(name: "copied volumes", opening: [[.copyVolumes, .loseRecord]], events: copyFaults, eventsMax: oneInFullRun),
        PodScenario(name: "copied volumes and record", opening: [[.outdateVolume(0), .copyVolumes]]),
        PodScenario(name: "one copied volume", opening: [[.outdateVolume(2), .copyVolumes, .loseRecord] + majorityLost]),
        happening([.outdateVolume(0)], after: smallerRestart, name: "survivor outdated before its start"),
        happening([.outdateVolume(0)], after: [[.scale(1)]], replicas: 2, name: "last voter outdated after shrinking"),
        happening([.outdateVolume(0)], after: [[.scale(2)]], replicas: 1, name: "only voter outdated while growing"),
        happening([.loseRecord], after: growthAfterForce, name: "record lost after a forced start"),
        happening([.loseRecord], after: restore, backups: .on, name: "record lost during a restore"),
        happening(startsWithoutAPI, after: growthAfterForce, name: "no API server after a forced start"),
        happening(startsWithoutAPI, after: restore, backups: .on, name: "no API server during a restore"),
    ]

    @Test(arguments: scenarios) func `the rules keep the invariants in every reachable state`(scenario: PodScenario) {
        let search = PodSearch(scenario)
        #expect(search.violations.map(\.description) == [])
        #expect(search.isComplete)
        print("\(scenario.name): \(search.states) states")
    }

    // MARK: Planted mistakes

    /// The scenario is one of `scenarios`, so the rules pass it without the mistake.
    static func exposure(of mistake: PodMistake) -> (scenario: String, invariant: PodInvariant) {
        switch mistake {
        case .takesSilenceForEmptyVolume: ("lost record of a stopped cluster", .noEmptyCluster)
        case .ignoresRecordedCluster: ("all volumes lost", .noEmptyCluster)
        case .restoresWhileEarlierClusterRuns: ("restore of three members", .oneCluster)
        case .startsRemovedMember: ("restore of three members", .oneCluster)
        case .forcesSmallerClusterWithoutProof: ("stopping during writes", .noUnrequestedForce)
        case .keepsUnusedRequest: ("unused request", .noUnrequestedForce)
        case .keepsRemovedMembersData: ("growing on old volumes", .wayOut)
        case .startsCopy: ("copied volumes", .oneCluster)
        case .restoresAnyCopy: ("copied volumes and record", .noUnrequestedForce)
        case .restartsForcedMember: ("restarting with one pod", .wayOut)
        }
    }

    @Test(arguments: PodMistake.allCases) func `a planted mistake violates an invariant`(mistake: PodMistake) throws {
        let exposure = Self.exposure(of: mistake)
        let scenario = try #require(Self.scenarios.first { $0.name == exposure.scenario })
        #expect(PodSearch(scenario, mistake: mistake).violations.first?.invariant == exposure.invariant)
    }

    // MARK: The known limit

    /// The pods that missed the forced start have nobody to ask. To prevent this, no member could start while the API server is down.
    @Test func `removed members form a cluster if both the survivor and the API server are down`() {
        let scenario = PodScenario(opening: Self.smallerRestart + [[.crash(0), .scale(3)] + Self.startsWithoutAPI])
        #expect(PodSearch(scenario).violations.first?.invariant == .oneCluster)
    }
}
