import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import MemberFlags
import Membership
import Pods
import Replica
import Service
import StateMachine
import Synchronization

/// Connects a member with the agent of its pod (`--join-stateful-set`), which decides when it starts and stops. Any thread.
package final class PodLink: Sendable {
    private struct State {
        var progress: PodMemberProgress = .init()
        /// The settings with which the member may start.
        var admitted: EtcdConfiguration?
        var control: Mailbox<MemberControl>?
        var objection: String? = "the member starts"
        var waitReason: String?
        var isAgentRunning: Bool = true
        var revision: Int64 = 0
        var storedTLS: PeerTLS?
        /// The pod's settings with the scheme that the member was started with.
        var started: PodSettings?
    }

    private let flags: EtcdConfiguration
    private let cluster: EtcdConfiguration.RunningCluster
    private let settings: PodSettings
    private let logger: Logger
    private let state: Mutex<State> = Mutex(State())

    /// Nil if the member runs by its flags alone.
    package init?(_ flags: EtcdConfiguration, logger: Logger) throws(StartError) {
        guard case .cluster(let cluster) = flags.discovery, let name = cluster.statefulSet else { return nil }
        var settings = try PodSettings(statefulSet: name, name: flags.name, peerURLs: flags.advertisePeerURLs, dataDirectory: flags.dataDirectory)
        settings.hasForceFlag = flags.forceNewCluster
        settings.rootPassword = flags.rootPassword.map { String(decoding: $0.bytes, as: UTF8.self) }
        if flags.peerSecurity.identity == nil { settings.allowGeneratedCertificates() }
        if let obstacle = flags.walDirectory == nil ? settings.obstacle : "--wal-dir is set" {
            logger.warn("--join-stateful-set has no effect", ["reason": .string(obstacle)])
            return nil
        }
        self.flags = flags
        self.cluster = cluster
        self.settings = settings
        self.logger = logger
    }

    /// Starts the agent, and returns the settings with which it lets the member start. Until then, `show` gets what the pod waits for.
    func awaitAdmission(_ show: (String) throws -> Void) throws -> EtcdConfiguration {
        try Thread.start(name: "pod") { [self] in runAgent() }.detach()
        let waker = Waker()
        while isAgentRunning, state.withLock({ $0.admitted }) == nil {
            try show(state.withLock { $0.waitReason } ?? "it has not read its StatefulSet yet")
            waker.park(until: Clock.now + .milliseconds(100))
        }
        return state.withLock { $0.admitted } ?? flags
    }

    private func runAgent() {
        do { try PodAgent(settings, member: self, logger: logger).run() } catch {
            logger.warn("--join-stateful-set has no effect", ["reason": .error(error)])
            setObjectionToReadiness(nil)
        }
        state.withLock { $0.isAgentRunning = false }
    }

    private var isAgentRunning: Bool { state.withLock { $0.isAgentRunning } }
    package var objectionToReadiness: String? { state.withLock { $0.objection } }

    package func attach(_ control: Mailbox<MemberControl>) { state.withLock { $0.control = control } }
    func note(obstacle: String) { state.withLock { $0.progress.obstacle = obstacle } }

    package var revision: Int64 { state.withLock { $0.revision } }

    package func publish(_ replica: ReplicaStatus, revision: Int64, cluster: ClusterID, id: MemberID, isLinked: (MemberID) -> Bool) {
        state.withLock { $0.revision = revision }
        let settings: PodSettings = state.withLock { $0.started } ?? settings
        var status = PodMemberStatus(cluster: cluster, id: id)
        status.role = Self.role(replica)
        status.removed = Set(replica.removedMembers)
        status.peerURLChange = settings.change(from: replica.members.first { $0.id == id }?.peerURLs ?? [])
        status.peerTLS = settings.peerTLS(of: replica.members.map(\.peerURLs))
        status.members = replica.members.map { member in
            let pod: Int? = settings.pod(at: member.peerURLs)
            return .init(id: member.id, pod: pod, isLearner: member.isLearner, isLinked: member.id == id || isLinked(member.id))
        }
        state.withLock { $0.progress.status = status }
    }

    private static func role(_ replica: ReplicaStatus) -> PodMemberStatus.Role {
        if let refusal = replica.service.refusal { return .refusing(refusal) }
        if replica.isLeaderless { return .leaderless }
        guard replica.service == .serving, replica.leader != .zero else { return .undecided }
        return replica.isLeader ? .leader : .follower
    }

    /// Leaves the stop after a SIGTERM to the agent. False if there is none. A container's runtime may repeat the signal.
    package func takeTermination() -> Bool {
        state.withLock { state in
            state.progress.terminatedAt = state.progress.terminatedAt ?? Clock.now
            return state.isAgentRunning
        }
    }

    /// Gives the agent a moment for its last report.
    package func memberEnded() {
        state.withLock { $0.progress.hasEnded = true }
        let limit: Instant = Clock.now + .seconds(5)
        let waker = Waker()
        while isAgentRunning, Clock.now < limit { waker.park(until: Clock.now + .milliseconds(20)) }
    }
}

extension PodLink: PodMember {
    package var progress: PodMemberProgress { state.withLock { $0.progress } }
    package var foundingText: String { cluster.foundingText }

    package var storedTLS: PeerTLS? { state.withLock { $0.storedTLS } }

    package func inspectData() -> VolumeData? {
        state.withLock { $0.storedTLS = nil }
        do {
            let contents = try flags.paths.contents()
            guard contents.hasLog else { return contents.isEmpty ? nil : .unreadable }
            let found = FoundLog(try flags.paths.inspectLog())
            // The log's commit index lags, so all its entries count.
            let members: [MemberRecord] = found.members
            let voters: [MemberID] = members.filter { !$0.isLearner }.map(\.id)
            var data = VolumeData(cluster: found.clusterID, member: found.memberID, voters: Set(voters))
            data.term = (found.entries.last?.term ?? found.base.term).rawValue
            data.index = (found.entries.last?.index ?? found.base.index).rawValue
            data.commit = found.state.commit.rawValue
            let ownURLs: [String] = members.first { $0.id == found.memberID }?.peerURLs ?? []
            data.isCopy = settings.isCopy(ownURLs: ownURLs, all: members.flatMap(\.peerURLs))
            if !ownURLs.isEmpty { state.withLock { $0.storedTLS = settings.peerTLS(of: members.map(\.peerURLs)) } }
            return data
        } catch { return .unreadable }
    }

    package func clusterID(token: String, peerURL: TransportURL) -> ClusterID {
        Identity.cluster(founders: [Identity.member(peerURLs: [peerURL.text], token: token)])
    }

    package func start(_ start: PodStart, peers: [TransportURL], tls: PeerTLS, forceRaisesRevision: Bool) {
        let started: PodSettings = settings.using(tls)
        var admitted: EtcdConfiguration = flags.withGeneratedCertificates(started)
        if start != .asConfigured { admitted.forceNewCluster = start == .forced }
        admitted.forceRaisesRevision = forceRaisesRevision
        switch start {
        case .asConfigured:
            var running: EtcdConfiguration.RunningCluster = cluster
            running.peerURLs = cluster.peerURLs.map { settings.url($0, usingTLS: started.peerURL.isTLS) }
            admitted.discovery = .cluster(running)
        case .founding(let token): admitted = admitted.foundingAlone(token: token)
        case .withData, .forced, .joining:
            var running: EtcdConfiguration.RunningCluster = cluster
            running.peerURLs = peers
            running.foundingFile = nil
            admitted.discovery = .cluster(running)
        }
        state.withLock { state in
            state.started = started
            state.admitted = admitted
        }
    }

    package func restart() {
        // A member that still looks for its cluster has nothing to save.
        guard let control = state.withLock({ $0.control }) else { ProcessRestart.startAgainOrExit(logger) }
        control.post(.rejoins)
    }

    package func stop() { state.withLock { $0.control }?.post(.mayStop) }

    package func remove(_ member: MemberID) throws {
        let client = try MembershipClient(flags.advertiseClientURLs.map(\.text), flags, cluster)
        defer { client.close() }
        _ = try client.remove(member)
        logger.info("removed a member that is beyond the StatefulSet's scale", ["member-id": .string(member.hex)])
    }

    package func logInAsRoot(_ password: String, at host: String, newPassword: String?) throws -> Bool {
        let urls: [String] = flags.advertiseClientURLs.map { "\($0.scheme.rawValue)://\(host):\($0.port)" }
        let client = try MembershipClient(urls, flags, cluster)
        defer { client.close() }
        return try client.logInAsRoot(password, newPassword: newPassword)
    }

    package func setWaitReason(_ reason: String?) { state.withLock { $0.waitReason = reason } }
    package func setObjectionToReadiness(_ objection: String?) { state.withLock { $0.objection = objection } }
}
