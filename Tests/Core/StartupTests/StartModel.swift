import EtcdBase
import Membership
import Startup

enum StartInvariant: CaseIterable {
    /// Unless an initial member shows that this cluster runs, it is founded only when all others wait for the same cluster.
    case foundsOnlyByAgreement
    /// A member founds or joins only in a locked directory that has no data, or whose data it has put aside.
    case neverStartsOverData
    /// A start that the rule refuses has changed no data.
    case refusalChangesNothing
}

/// A wrong step in place of the rule's, to show that the search finds each kind of violation.
enum StartMistake: CaseIterable {
    case takesOtherClusterForAgreement, takesDatabaseForEmpty, putsAsideBeforeAsking

    func step(_ settings: StartSettings, _ facts: StartFacts) -> StartStep {
        var facts = facts
        switch (self, StartRule(settings, facts).next) {
        case (.takesOtherClusterForAgreement, .wait(.otherCluster)): return .act(.found(StartScene.cluster))
        case (.takesDatabaseForEmpty, .refuse(.databaseWithoutLog)): facts.data = DataContents()
        case (.putsAsideBeforeAsking, .refuse(.databaseWithoutLog)) where !facts.data.hasGoDatabase: return .act(.putAside)
        default: break
        }
        return StartRule(settings, facts).next
    }
}

/// Follows every start from every combination of settings and files, with every answer to each question.
struct StartSearch {
    private struct Path {
        var settings: StartSettings
        var facts = StartFacts()
        var peers: [StartScene.Peer] = []
        var hasChangedData = false
        var hasWaited = false
    }

    private(set) var violations: Set<StartInvariant> = []
    /// The names of the steps that were taken.
    private(set) var steps: Set<String> = []
    private(set) var stepCount = 0
    private let mistake: StartMistake?

    private static let pairs = StartScene.Peer.allCases.flatMap { first in StartScene.Peer.allCases.map { [first, $0] } }
    private static let directories = (0..<8).map { bits in
        var data = DataContents()
        (data.hasLog, data.hasOwnDatabase, data.hasGoDatabase, data.hasFilesInSnap) = (bits & 1 != 0, bits & 2 != 0, bits & 4 != 0, bits > 1)
        return data
    }

    init(mistake: StartMistake? = nil) {
        self.mistake = mistake
        for settings in Self.allSettings {
            for data in Self.directories {
                for restore in [StartFacts.Restore.none, .running, .interrupted(file: "replacing", kept: "old")] {
                    var path = Path(settings: settings)
                    (path.facts.data, path.facts.restore) = (data, restore)
                    follow(path)
                }
            }
        }
    }

    /// The flags allow `--join-when-added` and `etcd-admin`'s setup only with a list, and not together.
    private static var allSettings: [StartSettings] {
        StartSettings.Source.allCases.flatMap { source in
            (0..<(source == .list ? 20 : 4)).map { number in
                var settings = StartScene.settings
                let mode = number / 4
                (settings.source, settings.isExisting, settings.isForced) = (source, number & 1 != 0, number & 2 != 0)
                (settings.joinsWhenAdded, settings.awaitsSetup, settings.hasCredentials) = (mode == 1 || mode == 2, mode > 2, mode == 4)
                settings.initialID = settings.isExisting || mode == 2 ? nil : StartScene.me.id
                return settings
            }
        }
    }

    private mutating func follow(_ path: Path, _ change: (inout Path) -> Void = { _ in }) {
        var path = path
        change(&path)
        path.facts.wasEmpty = path.facts.wasEmpty || path.facts.isLocked && !path.facts.data.hasData
        stepCount += 1
        switch mistake?.step(path.settings, path.facts) ?? StartRule(path.settings, path.facts).next {
        case .ask(let question): answer(question, path)
        case .wait(let wait): pass(wait, path)
        case .refuse: refuse(path)
        case .restart: steps.insert("restart")
        case .act(let action): take(action, path)
        }
    }

    private mutating func refuse(_ path: Path) {
        steps.insert("refuse")
        if path.hasChangedData { violations.insert(.refusalChangesNothing) }
    }

    /// A list may be invalid, and a cluster may have no place for the member.
    private mutating func answer(_ question: StartQuestion, _ path: Path) {
        switch question {
        case .addition:
            // The rule uses one list of those that it gets.
            for peer in StartScene.Peer.allCases {
                follow(path) { $0.facts.additionAnswers = [StartScene.Peer.silent.answer(from: "b"), peer.answer(from: "c")] }
            }
        case .whetherAwaited: for isAwaited in [false, true] { follow(path) { $0.facts.isAwaited = isAwaited } }
        case .initialCluster:
            refuse(path)
            follow(path) { $0.facts.initialCluster = StartScene.cluster }
        case .founders:
            for pair in Self.pairs {
                follow(path) { ($0.peers, $0.facts.founderAnswers) = (pair, [pair[0].answer(from: "b"), pair[1].answer(from: "c")]) }
            }
        case .place:
            refuse(path)
            follow(path) { $0.facts.place = StartScene.place }
        case .announcement:
            follow(path) { $0.facts.place = StartScene.place }
            follow(path) { $0.facts.obstacle = "no member answers" }
            follow(path) { $0.facts.initialCluster = InitialCluster([StartScene.me], me: StartScene.me) }
        }
    }

    /// Time passes during one wait of each start, and somebody may change the files. A wait for peers with the same files only repeats a question.
    private mutating func pass(_ wait: StartWait, _ path: Path) {
        steps.insert("wait for " + wait.name)
        guard !path.hasWaited else { return }
        for data in [Self.directories[0], Self.directories[3]] where !path.facts.isLocked || data != path.facts.data {
            follow(path) { path in
                path.facts.note(wait, path.settings)
                (path.hasWaited, path.facts.elapsed, path.facts.data) = (true, .seconds(60), data)
                (path.facts.restore, path.facts.hasCredentials) = (.none, true)
            }
        }
    }

    private mutating func take(_ action: StartAction, _ path: Path) {
        steps.insert(Mirror(reflecting: action).children.first?.label ?? "\(action)")
        switch action {
        case .lock:
            for isRejoining in [false, true] { follow(path) { ($0.facts.isLocked, $0.facts.isRejoining) = (true, isRejoining) } }
        case .putAside: follow(path) { ($0.facts.data.hasOwnDatabase, $0.hasChangedData) = (false, true) }
        case .checkForce: for mayForce in [false, true] { follow(path) { $0.facts.mayForce = mayForce } }
        case .found(let cluster):
            let isAgreed = path.peers.count == cluster.others.count && path.peers.allSatisfy { $0 == .waiting }
            if !isAgreed, !path.peers.contains(where: \.runs) { violations.insert(.foundsOnlyByAgreement) }
            if path.peers.contains(.hasSeenMe) || path.peers.contains(.hasRemovedMe) { violations.insert(.foundsOnlyByAgreement) }
            fallthrough
        case .join: if path.facts.data.hasData || !path.facts.isLocked { violations.insert(.neverStartsOverData) }
        case .rejoin, .resume, .force: break
        }
    }
}
