import EtcdBase

@testable import Pods

/// A StatefulSet whose pods have all reported. The member of pod n has the id n + 1.
struct PodScene {
    static let cluster = ClusterID(0xc1)
    var state: StatefulSetState
    var pods: [Int: OwnPod] = [:]

    /// A first install.
    init(empty count: Int) {
        state = StatefulSetState(name: "etcd", replicas: count)
        for number in 0..<count { idle(number) }
    }

    init(serving count: Int, leader: Int = 0) {
        self.init(empty: count)
        state.record.cluster = Self.cluster
        state.record.voters = Set((0..<count).map(Self.id))
        for number in 0..<count {
            var status = PodMemberStatus(cluster: Self.cluster, id: Self.id(number))
            status.role = number == leader ? .leader : .follower
            status.members = (0..<count).map { .init(id: Self.id($0), pod: $0, isLearner: false, isLinked: true) }
            place(OwnPod(number: number, uid: "uid", data: status.data, start: .withData, status: status, hasBeenReady: true))
        }
    }

    /// Idle pods of a cluster, with logs of these lengths. Nil: the volume is lost.
    init(logs: [UInt64?]) {
        self.init(serving: logs.count)
        for (number, index) in logs.enumerated() { idle(number, index: index) }
    }

    static func id(_ number: Int) -> MemberID { MemberID(UInt64(number + 1)) }

    mutating func place(_ pod: OwnPod) {
        pods[pod.number] = pod
        state.pods[pod.number] = .init(uid: pod.uid, isReady: pod.status != nil)
        state.record.reports[pod.number] = pod.report
    }

    mutating func idle(_ number: Int, index: UInt64? = nil, term: UInt64 = 2, cluster: ClusterID = PodScene.cluster) {
        var data = VolumeData(cluster: cluster, member: Self.id(number), voters: state.record.voters)
        data.term = term
        data.index = index ?? 0
        place(OwnPod(number: number, uid: "uid", data: index == nil ? nil : data))
        unlink(number)
    }

    mutating func unlink(_ number: Int) { for other in pods.keys { pods[other]?.status?.members[number].isLinked = false } }

    mutating func terminate(_ numbers: Int...) {
        for number in numbers {
            state.pods[number]?.isTerminating = true
            pods[number]?.terminatedFor = .seconds(1)
        }
    }

    mutating func request(_ request: StatefulSetState.Request) { state.annotations[request.rawValue] = state.clusterName }

    /// Takes the pod's writes, and returns its first other step.
    mutating func step(_ number: Int) -> PodStep? {
        for _ in 0..<5 {
            let step = pods[number].map { PodRules(set: state, own: $0).next }
            switch step {
            case .write(let record): state.record = record
            case .markSuperseded(let isSuperseded): pods[number]?.isMarkedSuperseded = isSuperseded
            default: return step
            }
        }
        return nil
    }

    mutating func reason(_ number: Int) -> String { if case .wait(let reason) = step(number) { reason } else { "" } }
}
