import CommandLine
import DataFiles
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import MemberFlags
import Membership
import Service
import Startup

/// Takes the steps of `StartRule` that change no data: it looks at the directory, asks, waits and refuses. The starting thread.
package final class MemberStart {
    package let flags: EtcdConfiguration
    package let logger: Logger
    package let pod: PodLink?
    package var facts: StartFacts = .init()
    let settings: StartSettings
    private let began: Instant = Clock.now
    private var security: MemberSecurity?
    private var standIn: StandInServer?
    private var reported: (reason: String, at: Instant)?
    /// Members that start together need only moments. Until then, clients are left waiting, and the log says nothing.
    var foundersDueAt: Instant?
    private var foundersReportAt: Instant?
    var client: PooledHTTPClient?
    var announcement: SelfAnnouncement<HTTPRemotePeers>?
    /// What the log has already reported.
    var hasNamedProxy: Bool = false
    var foreignClusters: [MemberID: ClusterID] = [:]

    package init(_ flags: EtcdConfiguration, logger: Logger, pod: PodLink? = nil) {
        (self.flags, self.logger, self.pod, settings) = (flags, logger, pod, StartSettings(flags))
    }

    var rule: StartRule { StartRule(settings, facts) }

    /// Go clients skip a closed port, but do not retry a rejected put. A start that may wait for its cluster therefore does not listen yet.
    package var keepsClientPortsClosed: Bool { flags.forceNewCluster || (flags.discovery != nil || flags.initialCluster.count > 1) && !flags.hasLog }

    /// Returns when the member may lock its data directory. In a pod, the result has the settings that the pod's agent has chosen.
    package func prepare() throws(StartError) -> MemberStart {
        if let advice = flags.lostAddressAdvice { throw StartError(advice) }
        // The machine may have been switched off for longer than a certificate lasts.
        if !RestoreMarks(flags.dataDirectory).isStopRequested { flags.credentials?.renew(logging: logger) }
        defer { standIn.take()?.stop() }
        do {
            _ = try next()
            try RestoreWatch.begin(flags.dataDirectory, startsAgain: flags.awaitsSetup, logger)
            guard let pod = try PodLink(flags, logger: logger) else { return self }
            let admitted = try server().interruptible { try pod.awaitAdmission { try show(.pod(reason: $0)) } }
            return MemberStart(admitted, logger: logger, pod: pod)
        } catch { throw StartError(error) }
    }

    /// Answers on the member's own listeners during `work`.
    package func standingIn<Result>(
        metrics: [Listener], clients: [Listener], peers: [Listener], _ security: MemberSecurity, _ work: () throws -> Result
    ) throws(StartError) -> Result {
        self.security = security
        defer { standIn.take()?.stop() }
        do {
            standIn = try StandInServer([.metrics: metrics, .clients: clients, .peers: peers], logger: logger)
            return try work()
        } catch { throw StartError(error) }
    }

    /// Asks and waits until the rule names an action. Throws if it refuses.
    package func next() throws -> StartAction {
        let loop = try EventLoop()
        defer { client.take()?.close() }
        while true {
            try look()
            switch rule.next {
            case .ask(let question): try ask(question, on: loop)
            case .wait(let wait):
                try waiting(for: wait) { loop.pause(wait.pace.pause) }
                facts.note(wait, settings)
            case .refuse(let refusal):
                // The check for a twin needs a silent peer port.
                standIn.take()?.stop()
                let twin = try facts.initialCluster.flatMap { RemoteCluster.twin(at: $0.me.peerURLs, try peers) }
                throw StartError(twin ?? refusal.message(settings))
            case .restart:
                standIn.take()?.stop()
                ProcessRestart.startAgainOrExit(logger)
            case .act(let action):
                if facts.isLocked, action != .checkForce { try endWaits() }
                return action
            }
        }
    }

    /// Shows and logs `wait`, and runs `work`, which a signal may end.
    package func waiting<Result>(for wait: StartWait, _ work: () throws -> Result) throws -> Result {
        try show(wait)
        report(wait)
        return try server().interruptible(work)
    }

    package var peers: HTTPRemotePeers { get throws { HTTPRemotePeers(dialer: try loadedSecurity().dialer) } }

    private func look() throws {
        facts.elapsed = Clock.now - began
        guard !facts.isLocked else {
            facts.data = try flags.paths.contents()
            facts.wasEmpty = facts.wasEmpty || !facts.data.hasData
            return
        }
        // Opening the directory reports why it cannot be read.
        facts.data = (try? flags.paths.contents()) ?? DataContents()
        facts.hasCredentials = flags.awaitsSetup && facts.lastWait != nil && (try? MachineCredentials(in: flags.dataDirectory)) != nil
        let marks = RestoreMarks(flags.dataDirectory)
        facts.restore = marks.isStopRequested ? .running : marks.unfinishedRestore.map { .interrupted(file: marks.replacingFile, kept: $0) } ?? .none
    }

    // MARK: Ports

    private func loadedSecurity() throws(StartError) -> MemberSecurity {
        if let security { return security }
        let loaded = try MemberSecurity(flags, logger: Logger(level: .error))
        security = loaded
        return loaded
    }

    /// Before the member has opened its listeners, a start that waits opens its own.
    func server() throws -> StandInServer {
        if let standIn { return standIn }
        // Without credentials, the client port would lack the TLS that it will have later.
        let clientURLs = flags.credentials != nil && !facts.data.hasLog ? flags.listenClientURLs : []
        let credentials = (clientURLs + flags.listenMetricsURLs).contains(where: \.isTLS) ? try loadedSecurity().clients : nil
        let metricsURLs = flags.listenMetricsURLs.filter { credentials != nil || !$0.isTLS }
        let metrics = try Listeners.open(metricsURLs, Socket.ListenOptions(), credentials, flag: "listen-metrics-urls")
        let clients = try Listeners.open(clientURLs, Socket.ListenOptions(), credentials, flag: "listen-client-urls")
        let made = try StandInServer([.metrics: metrics, .clients: clients], logger: logger)
        standIn = made
        return made
    }

    func show(_ wait: StartWait) throws {
        let rejectsClientsFrom: Instant? =
            switch wait {
            case .setup: began
            case .founders: foundersDueAt
            // Another cluster may be serving the clients that also have this address.
            case .otherCluster(let other, _): other.isWaiting && settings.source != .dns ? foundersDueAt : nil
            case .addition, .leftover, .confirmation, .restore, .cluster, .formerPeers, .discovery, .pod: nil
            }
        try setOpen(.clients, rejectsClientsFrom != nil)
        try server().update { state in
            (state.wait, state.hasData, state.servedFrom[.metrics]) = (wait, facts.data.hasData, began)
            state.servedFrom[.clients] = rejectsClientsFrom
        }
    }

    /// From now on, clients are left waiting until the member serves them.
    private func endWaits() throws {
        try setOpen(.clients, true)
        try server().update { ($0.wait, $0.servedFrom[.clients]) = (nil, nil) }
    }

    func setOpen(_ port: StandInServer.Port, _ isOpen: Bool) throws {
        for listener in try server().listeners[port] ?? [] { try listener.setOpen(isOpen) }
    }

    private func report(_ wait: StartWait) {
        // The advice lists the members that answer. It must not change while the operator stops them one by one to follow it.
        if case .founders = wait, Clock.now < foundersReportAt ?? foundersDueAt ?? began { return }
        let repeats = wait.pace.repeats
        if let reported, reported.reason == wait.reason, repeats.map({ Clock.now < reported.at + $0 }) ?? true { return }
        reported = (wait.reason, Clock.now)
        guard repeats != nil else { return logger.info(wait.advice, ["reason": .string(wait.reason)]) }
        guard case .founders = wait else {
            return logger.warn(wait.advice, ["reason": .string(wait.reason), "data-dir": .string(flags.dataDirectory)])
        }
        foundersReportAt = repeats.map { Clock.now + $0 }
        logger.warn(wait.advice, ["waiting-for": .strings(wait.failures)])
    }
}

extension StartSettings {
    fileprivate init(_ flags: EtcdConfiguration) {
        self.init(name: flags.name, peerURLs: flags.advertisePeerURLs.map(\.text), dataDirectory: flags.dataDirectory, paths: flags.paths)
        source =
            switch flags.discovery {
            case nil: .list
            case .url, .registry: .token
            case .dns: .dns
            case .cluster: .runningCluster
            }
        (isExisting, isForced) = (flags.initialClusterState == .existing, flags.forceNewCluster)
        (awaitsSetup, hasCredentials) = (flags.awaitsSetup, flags.credentials != nil)
        adminCommand = ComposeEnvironment()?.adminCommand ?? adminCommand
        initialID = isExisting ? nil : try? InitialCluster(flags).me.id
        // If the initial members have this member's address under another name, the start reports the mistake instead of waiting.
        let isAddressListed = flags.initialCluster.flatMap(\.peerURLs).contains(where: flags.advertisePeerURLs.contains)
        joinsWhenAdded = flags.joinsWhenAdded && (isExisting || !isAddressListed || flags.initialCluster.contains { $0.name == flags.name })
    }
}
