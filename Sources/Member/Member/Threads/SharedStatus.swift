import EtcdBase
import MemberPages
import Replica
import Synchronization

/// The replica's status as the other threads see it: written by the replica's thread alone.
final class SharedStatus: Sendable {
    private let current = Mutex(ReplicaStatus())
    /// What is asked for with every call, without the lock.
    private let leaderless = Atomic(false)
    private let ledOrElecting = Atomic(false)
    private let leftBehind = Atomic(false)
    private let serving: Atomic<Bool> = Atomic(false)
    private let servingClients: Atomic<Bool> = Atomic(false)
    private let learner = Atomic(false)
    private let leader = Atomic<UInt64>(0)
    private let leads = Atomic(false)
    let traffic = MemberTraffic()

    var value: ReplicaStatus { current.withLock { $0 } }

    /// No leader for so long that streams which need one are to end.
    var isLeaderless: Bool { leaderless.load(ordering: .relaxed) }
    var isLeftBehind: Bool { leftBehind.load(ordering: .relaxed) }
    var service: ServiceStatus { serving.load(ordering: .relaxed) ? .serving : current.withLock { $0.service } }
    var isMereLearner: Bool { learner.load(ordering: .relaxed) }
    /// Whether a load balancer should send requests to this member.
    var servesClients: Bool { servingClients.load(ordering: .relaxed) }
    var isLeader: Bool { leads.load(ordering: .relaxed) }
    var leaderID: MemberID { MemberID(leader.load(ordering: .relaxed)) }
    var hasLeader: Bool { leader.load(ordering: .relaxed) != 0 }
    /// Whether calls that require a leader are accepted. One value, since other threads may see two change in either order.
    var expectsLeader: Bool { ledOrElecting.load(ordering: .relaxed) }

    func update(_ status: ReplicaStatus) {
        let old = current.withLock { current in
            defer { current = status }
            return current.leader
        }
        if old != status.leader { traffic.leaderChanged() }
        leaderless.store(status.isLeaderless, ordering: .relaxed)
        leftBehind.store(status.isLeftBehind, ordering: .relaxed)
        serving.store(status.service == .serving, ordering: .relaxed)
        servingClients.store(status.service == .serving && !status.isMereLearner, ordering: .relaxed)
        ledOrElecting.store(status.leader.rawValue != 0 || status.isElecting, ordering: .relaxed)
        learner.store(status.isMereLearner, ordering: .relaxed)
        leads.store(status.isLeader, ordering: .relaxed)
        leader.store(status.leader.rawValue, ordering: .relaxed)
    }
}
