import EtcdBase

@testable import Pods

/// A fault, or an action of an operator or a client. A scenario limits the number of events.
enum PodEvent: Equatable {
    /// The container restarts in the same pod. A terminating pod disappears instead.
    case crash(Int)
    case deletePod(Int)
    /// The claim and the pod are deleted.
    case loseVolume(Int)
    /// The pod is replaced, and its volume is reset to an earlier copy.
    case outdateVolume(Int)
    case loseRecord
    /// All pods are replaced by pods in another namespace, with copies of the volumes.
    case copyVolumes
    case scale(Int)
    /// The operator sets a recovery value to the cluster's present name.
    case request(StatefulSetState.Request)
    case clientWrite
    /// The agent decides now and acts at any later time, so its decision rests on stale answers of the API server.
    case delay(Int)
    /// The API server keeps showing the present readiness of the pods until the step `updateReadiness`.
    case staleReadiness
    /// The agent's write takes effect, but the agent gets no answer and does not finish its step.
    case loseAnswer(Int)
    /// The agent has staged a cluster, but its write of the record fails.
    case failWrite(Int)
    /// The container restarts and cannot reach the API server, so `PodRulesWithoutAPI` decides.
    case startWithoutAPI(Int)

    static func each(_ event: (Int) -> PodEvent) -> [PodEvent] { PodWorld.podNumbers.map(event) }
}

extension PodModel {
    /// Leaves the world unchanged if the event is not possible in it.
    func apply(_ event: PodEvent, to world: inout PodWorld) {
        switch event {
        case .crash(let number):
            world.pods[number].process = PodWorld.Process()
            if world.pods[number].isTerminating { world.removePod(number) }
        case .deletePod(let number): world.pods[number].isTerminating = world.pods[number].exists
        case .loseVolume(let number): replaceVolume(of: number, with: nil, &world)
        case .outdateVolume(let number): replaceVolume(of: number, with: outdatedDisks[number], &world)
        case .loseRecord:
            world.store(record: 0)
            for number in PodWorld.podNumbers { world.pods[number].hasReported = false }
        case .copyVolumes:
            for number in PodWorld.podNumbers {
                world.pods[number].disk?.isCopy = true
                world.removePod(number)
            }
        case .scale(let count): world.scale(to: count)
        case .request(let request): make(request, &world)
        case .clientWrite: world.commit()
        case .delay(let number): world.pods[number].process.delayed = nextAction(of: number, in: world)
        case .staleReadiness: world.staleReadiness = world.staleReadiness ?? world.readyPods
        case .loseAnswer(let number):
            guard case .start(_, let record) = nextAction(of: number, in: world) else { return }
            world.store(record: record)
        case .failWrite(let number):
            // Staging discards the cluster that was staged before. The rules ignore the new one, because no record names it.
            guard case .replaceCluster = nextAction(of: number, in: world) else { return }
            world.pods[number].staged = nil
            world.pods[number].process.delayed = nil
        case .startWithoutAPI(let number):
            guard world.pods[number].exists, !world.pods[number].isTerminating else { return }
            world.pods[number].process = PodWorld.Process()
            let rules = PodRulesWithoutAPI(
                own: PodView(of: number, in: world).own, failure: .denied, wasWaiting: false, unansweredFor: .seconds(60), unchangedFor: .zero,
                deniedFor: .seconds(60))
            if rules.startsMember { world.pods[number].process.start = .asConfigured }
        }
    }

    private func nextAction(of number: Int, in world: PodWorld) -> PodAction? {
        guard world.pods[number].exists, case .act(_, let action) = agentStep(of: number, in: world) else { return nil }
        return action
    }

    private func replaceVolume(of number: Int, with disk: PodWorld.Disk?, _ world: inout PodWorld) {
        world.pods[number].disk = disk
        world.pods[number].isMarkedSuperseded = false
        world.pods[number].staged = nil
        world.pods[number].hasClaim = disk != nil
        world.removePod(number)
    }

    private func make(_ request: StatefulSetState.Request, _ world: inout PodWorld) {
        guard let name = decisions.rules(for: PodView(of: 0, in: world)).set.clusterName else { return }
        switch request {
        case .restore: world.requests.restore = name
        case .lostCluster:
            world.requests.lostCluster = name
            world.facts.mayForce = true
        case .startEmpty:
            // The pods advise this value in place of the other one.
            world.requests.lostCluster = nil
            world.requests.startEmpty = name
            world.facts.mayStartEmpty = true
        }
    }
}
