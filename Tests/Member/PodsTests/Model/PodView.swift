import EtcdBase

@testable import Pods

/// The part of a `PodWorld` that one pod's agent sees, and its translation into the inputs of `PodRules`. Equal views share one decision.
struct PodView: Hashable {
    /// The uid in every stored report. A pod that has not reported has `newUID`, so replacing a pod creates no further records.
    static let reportedUID = "reported"
    private static let newUID = "new"
    /// Longer than every timed wait of a terminating pod. The search still tries the orders in which the pod acts late.
    private static let terminationTime = Interval.seconds(100)

    let number: Int
    let record: Int
    let nextCluster: Int
    private let replicas: Int
    private let requests: PodWorld.Requests
    private let existing: Int
    private let terminating: Int
    private let reported: Int
    private let ready: Int
    private let claims: Int
    private let disk: PodWorld.Disk?
    private let isMarkedSuperseded: Bool
    private let staged: Int?
    private let start: PodWorld.Start?
    private let isLeader: Bool
    private let hasLeader: Bool
    private let hasBeenReady: Bool
    private let linked: Int

    init(of number: Int, in world: PodWorld) {
        let pod = world.pods[number]
        self.number = number
        record = world.record
        nextCluster = world.clustersCreated + 1
        replicas = world.replicas
        requests = world.requests
        existing = world.podSet { $0.exists }
        terminating = world.podSet { $0.isTerminating }
        reported = world.podSet { $0.hasReported }
        ready = world.staleReadiness ?? world.readyPods
        claims = world.podSet { $0.hasClaim }
        disk = pod.disk
        isMarkedSuperseded = pod.isMarkedSuperseded
        staged = pod.staged?.cluster
        start = pod.process.start
        isLeader = world.leader == number
        hasLeader = pod.process.hasLeader
        hasBeenReady = pod.process.hasBeenReady
        linked = pod.runningDisk.map { world.runningMembers(of: $0.history) & $0.members } ?? 0
    }

    private func uid(of pod: Int) -> String { reported.has(pod) ? Self.reportedUID : Self.newUID }

    /// Reads the same objects as `PodAgent.look`.
    func state(with record: ClusterRecord, annotations: [String: String]) -> StatefulSetState {
        var state = StatefulSetState(name: "etcd", replicas: replicas, annotations: annotations, record: record)
        state.annotations[StatefulSetState.Request.restore.rawValue] = requests.restore
        state.annotations[StatefulSetState.Request.lostCluster.rawValue] = requests.lostCluster
        state.annotations[StatefulSetState.Request.startEmpty.rawValue] = requests.startEmpty
        for pod in PodWorld.podNumbers where existing.has(pod) {
            let isRead = pod < replicas || pod == number || record.reports[pod] != nil || status?.members.contains { $0.pod == pod } == true
            guard isRead else { continue }
            state.pods[pod] = .init(uid: uid(of: pod), isReady: ready.has(pod), isTerminating: terminating.has(pod))
        }
        let spareClaims = claims & ~(Int.only(replicas) - 1)
        if spareClaims != 0, !state.numbers.contains(where: state.isServing) { state.spareClaims = spareClaims.elements }
        return state
    }

    var own: OwnPod {
        var own = OwnPod(number: number, uid: uid(of: number))
        own.status = status
        own.data = own.status?.data ?? inspectedData
        own.staged = staged.map { ClusterID(UInt64($0)) }
        own.isMarkedSuperseded = isMarkedSuperseded
        own.start = podStart
        own.hasBeenReady = hasBeenReady
        own.terminatedFor = terminating.has(number) ? Self.terminationTime : nil
        return own
    }

    /// What the log shows while the member does not run.
    var inspectedData: VolumeData? {
        guard let disk else { return nil }
        var data = VolumeData(cluster: ClusterID(UInt64(disk.cluster)), member: Self.id(disk.member), voters: Set(disk.voters.elements.map(Self.id)))
        data.isCopy = disk.isCopy
        data.term = 1
        data.index = UInt64(Int.bitWidth - disk.log.leadingZeroBitCount)
        data.commit = data.index
        return data
    }

    private var podStart: PodStart? {
        switch start {
        case nil: nil
        case .asConfigured: .asConfigured
        case .withData: .withData
        case .forced: .forced
        case .joining: .joining
        case .founding: .founding(token: "token")
        }
    }

    private var status: PodMemberStatus? {
        guard let disk, start != nil else { return nil }
        var status = PodMemberStatus(cluster: ClusterID(UInt64(disk.cluster)), id: Self.id(disk.member))
        status.role = hasLeader ? .follower : .leaderless
        if isLeader { status.role = .leader }
        status.removed = Set(disk.removed.elements.map(Self.id))
        status.members = disk.members.elements.map { member in
            .init(id: Self.id(member), pod: PodWorld.pod(ofMember: member), isLearner: disk.learners.has(member), isLinked: linked.has(member))
        }
        return status
    }

    private static func id(_ member: Int) -> MemberID { MemberID(UInt64(member)) }
}
