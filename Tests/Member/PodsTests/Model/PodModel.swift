import EtcdBase

@testable import Pods

enum PodInvariant {
    /// An empty cluster replaces a cluster that had data only at the operator's request, or if no record, volume or backup of that cluster is left.
    case noEmptyCluster
    /// At most one group of members has a leader at any time, and no member starts with copied data.
    case oneCluster
    /// A forced start that the operator has not requested keeps every acknowledged write.
    case noUnrequestedForce
    /// The pods can come to rest, and the advice of the waiting pods then leads to a healthy cluster.
    case wayOut
}

/// The steps that the pods, the members and Kubernetes take by themselves. `PodRules` decides each step of a pod, and this type carries the step out
/// as `PodAgent` does.
final class PodModel {
    enum Step {
        case act(pod: Int, PodAction)
        case becomeReady(pod: Int)
        case join(pod: Int)
        case promote(pod: Int)
        /// A terminating pod exits without a report: its member has not started, or its grace period has expired.
        case exit(pod: Int)
        case updateReadiness
        case listBackups
        case event(PodEvent)
    }

    /// The backups hold the first cluster.
    private static let backupCluster = 1
    private static let backupSettings = "settings"
    private static let stepsToRestMax = 200

    let scenario: PodScenario
    let decisions: PodDecisions
    /// Copies of the volumes from before the last write of the installed cluster.
    private(set) var outdatedDisks: [PodWorld.Disk?] = [nil, nil, nil]
    private var hasBackup = false

    init(_ scenario: PodScenario, mistake: PodMistake? = nil) {
        var annotations: [String: String] = [:]
        if scenario.backups != .off { annotations["etcd-swift/backups"] = Self.backupSettings }
        if scenario.backups == .autoRestore { annotations["etcd-swift/without-data"] = StatefulSetState.Fallback.restore.rawValue }
        self.scenario = scenario
        decisions = PodDecisions(annotations: annotations, mistake: mistake)
    }

    /// Plays the scenario's opening. Nil if the pods do not come to rest in it.
    func open() -> PodWorld? {
        var world = PodWorld()
        world.scale(to: scenario.replicas)
        guard scenario.isInstalled else { return world }
        guard let installed = rest(world), isHealthy(installed) else { return nil }
        outdatedDisks = installed.pods.map(\.disk)
        hasBackup = scenario.backups != .off
        world = installed
        world.commit()
        for events in scenario.opening {
            guard var rested = rest(world) else { return nil }
            if isHealthy(rested) { rested.facts.endPermissions() }
            world = events.reduce(rested) { taking(.event($1), in: $0) }
        }
        return world
    }

    /// Takes the first possible step until there is none. Nil if that breaks an invariant or does not end.
    func rest(_ start: PodWorld) -> PodWorld? {
        var world = start
        for _ in 0..<Self.stepsToRestMax where world.violation == nil {
            guard let step = steps(in: world).first else { return world }
            world = taking(step, in: world)
        }
        return nil
    }

    /// Every pod is a ready voter of the recorded cluster, and that cluster has no other member.
    func isHealthy(_ world: PodWorld) -> Bool {
        guard let leader = world.leader, let disk = world.pods[leader].disk else { return false }
        let isRecorded = decisions.records[world.record].cluster == ClusterID(UInt64(disk.cluster))
        let hasAllVoters = disk.voters.nonzeroBitCount == world.replicas && disk.learners == 0
        return isRecorded && hasAllVoters && world.readyPods == Int.only(world.replicas) - 1
    }

    func steps(in world: PodWorld) -> [Step] {
        var steps: [Step] = []
        for number in PodWorld.podNumbers where world.pods[number].exists {
            let pod = world.pods[number]
            if let step = agentStep(of: number, in: world) { steps.append(step) }
            let seeksCluster = pod.process.start != nil && pod.disk == nil
            if seeksCluster, world.leader != nil { steps.append(.join(pod: number)) }
            if pod.process.hasLeader, pod.disk?.isVoter == false { steps.append(.promote(pod: number)) }
            if pod.isTerminating, pod.runningDisk == nil { steps.append(.exit(pod: number)) }
        }
        if world.staleReadiness != nil { steps.append(.updateReadiness) }
        if scenario.backups != .off, awaitsBackupList(decisions.records[world.record]) { steps.append(.listBackups) }
        guard steps.isEmpty else { return steps }
        // The grace period expires only after all other steps.
        return world.podSet { $0.isTerminating }.elements.map { .exit(pod: $0) }
    }

    private func awaitsBackupList(_ record: ClusterRecord) -> Bool { record.cluster == nil && record.backups.newest == nil }

    func agentStep(of number: Int, in world: PodWorld) -> Step? {
        let process = world.pods[number].process
        if let delayed = process.delayed { return .act(pod: number, delayed) }
        let decision = decisions.decision(for: PodView(of: number, in: world))
        if decision.isReady, !process.hasBeenReady { return .becomeReady(pod: number) }
        return decision.action.map { .act(pod: number, $0) }
    }

    func taking(_ step: Step, in start: PodWorld) -> PodWorld {
        var world = start
        switch step {
        case .act(let number, .write(let record)):
            // Most steps are writes, and a write changes nothing for the members.
            write(record, by: number, &world)
            return world
        case .act(let number, let action): take(action, by: number, &world)
        case .becomeReady(let number):
            world.pods[number].process.hasBeenReady = true
            if world.pods[number].staged?.cluster == world.pods[number].disk?.cluster { world.pods[number].staged = nil }
            return world
        case .join(let number): world.join(number)
        case .promote(let number): world.promote(number)
        case .exit(let number): world.removePod(number)
        case .updateReadiness: world.staleReadiness = nil
        case .listBackups:
            var record = decisions.records[world.record]
            record.backups = BackupExchange(settings: Self.backupSettings, newest: hasBackup ? ClusterID(UInt64(Self.backupCluster)) : .zero)
            world.store(record: decisions.records.index(of: record))
        case .event(let event): apply(event, to: &world)
        }
        world.elect(preferring: scenario.leaderOrder)
        return world
    }

    private func take(_ action: PodAction, by number: Int, _ world: inout PodWorld) {
        world.pods[number].process.delayed = nil
        switch action {
        case .write(let record): write(record, by: number, &world)
        case .replaceCluster(let staged, let record):
            if staged.content == .empty, !mayStartEmpty(world) { world.violation = .noEmptyCluster }
            world.clustersCreated += 1
            world.pods[number].staged = staged
            world.facts.endPermissions()
            write(record, by: number, &world)
        case .restoreCopy(let staged, let record):
            let losesWrites = world.facts.acknowledged & ~(world.pods[number].disk?.log ?? 0) != 0
            if losesWrites, !world.facts.mayForce { world.violation = .noUnrequestedForce }
            take(.replaceCluster(with: staged, record: record), by: number, &world)
        case .markSuperseded(let isSuperseded): world.pods[number].isMarkedSuperseded = isSuperseded
        case .useStaged(let record):
            let isRestore = world.pods[number].staged?.content == .backup
            world.installStaged(number)
            if !isRestore { take(.start(.founding, record: record), by: number, &world) }
        case .moveDataAside:
            world.pods[number].disk = nil
            world.pods[number].isMarkedSuperseded = false
        case .start(let start, let record):
            write(record, by: number, &world)
            if start == .forced { world.force(number) }
            world.pods[number].process.start = start
        case .restart: world.pods[number].process = PodWorld.Process()
        case .remove(let member): if world.pods[number].process.hasLeader { world.remove(member: member) }
        case .stop:
            if let record = decisions.recordAfterExit(for: PodView(of: number, in: world)) { write(record, by: number, &world) }
            world.removePod(number)
        }
    }

    private func write(_ index: Int, by number: Int, _ world: inout PodWorld) {
        let record = decisions.records[index]
        let namesSurvivor = record.survivor != nil && record.generation > decisions.records[world.record].generation
        if namesSurvivor {
            world.facts.isForceRequested = world.facts.mayForce
            world.facts.endPermissions()
        }
        if record.survivor == nil { world.facts.isForceRequested = false }
        world.pods[number].hasReported = true
        world.store(record: index)
    }

    private func mayStartEmpty(_ world: PodWorld) -> Bool {
        let served = world.facts.servedCluster
        let hasRecord = decisions.records[world.record].cluster != nil
        let hasVolume = world.podSet { $0.disk?.cluster == served } != 0
        let isBackedUp = hasBackup && served == Self.backupCluster
        let isKnownToHaveExisted = served != 0 && (hasRecord || hasVolume || isBackedUp)
        return world.facts.mayStartEmpty || !isKnownToHaveExisted
    }
}
