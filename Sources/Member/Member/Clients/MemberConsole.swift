import CommandLine
import Console
import EtcdBase
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MemberFlags
import Replica
import Service
import StateMachine

/// What the console's pages about the cluster get from the member that serves them: its own figures, and its way to the other members. The
/// first client loop's thread.
final class MemberConsole: TimerHandler {
    let desk: ClusterDesk
    private let metrics: MemberMetrics
    private let loop: EventLoop

    /// `listeners` are those for gRPC, and `httpListeners` those for HTTP alone.
    init(
        _ flags: EtcdConfiguration, _ listeners: [Listener], _ httpListeners: [Listener], _ clusterID: ClusterID, _ status: SharedStatus,
        _ metrics: MemberMetrics, on loop: EventLoop
    ) {
        self.metrics = metrics
        self.loop = loop
        let calls = Self.own(flags.listenClientURLs, listeners)
        let pages = httpListeners.isEmpty ? calls : Self.own(flags.listenClientHTTPURLs, httpListeners)
        let own = [calls.address, pages.address]
        let (verifying, trusting) = (Self.credentials(flags, verifies: true), Self.credentials(flags, verifies: false))
        // The member's certificate need not be valid for the address of its own listener.
        func dialer(_ application: String?) -> Dialer {
            Dialer { target, loop throws(SystemError) in
                try Dialer.secure(own.contains(target.address) ? trusting : verifying, application: application).connect(to: target, on: loop)
            }
        }
        var settings = ClusterDesk.Settings(url: calls.url, dialer: dialer("h2"), httpDialer: dialer(nil))
        // As in `HealthCheck`, nothing secret is sent: a member need not know the authority of the others' certificates for clients.
        settings.anonymousDialer = .secure(trusting, application: nil)
        settings.requiresTLS = calls.isTLS || pages.isTLS
        settings.member = .init(
            id: metrics.memberID.rawValue, clusterID: clusterID.rawValue, pagesURL: pages.url, view: { Self.view(status.value) },
            metrics: { metrics.registry.exposition() })
        let listedName: String? = flags.hostWhitelist.contains("*") ? nil : flags.hostWhitelist.first { !$0.isEmpty }
        if !pages.isTLS, let name = listedName, let port = pages.address.port {
            settings.member?.pagesHost = HostAndPort(name, port).urlText
        }
        desk = ClusterDesk(settings)
        timerFired(0, now: Clock.now)
    }

    /// The history has this member from its start, also while no console is open.
    func timerFired(_ tag: UInt64, now: Instant) {
        let (counters, syncs) = (metrics.replica.counters, metrics.disk.logSync)
        var sample = ClusterHistory.Counters()
        (sample.reads, sample.writes) = (Double(counters.ranges), Double(counters.puts + counters.deletes))
        sample.syncs = .init(count: Double(syncs.bucketCounts.reduce(0, +)), seconds: syncs.sum)
        func times(ofReads: Bool) -> ClusterHistory.Times {
            let rows: [RequestTimes.Row] = (counters.answers?.rows ?? []).filter { ["Range", "ReadonlyTxn"].contains($0.kind.name) == ofReads }
            return .init(count: rows.reduce(0) { $0 + Double($1.times.total) }, seconds: rows.reduce(0) { $0 + $1.times.sum })
        }
        (sample.readTimes, sample.writeTimes) = (times(ofReads: true), times(ofReads: false))
        (sample.databaseBytes, sample.watchers) = (Double(counters.databaseBytes), Double(counters.watchers))
        sample.lag = Double(counters.committedIndex - min(counters.committedIndex, counters.appliedIndex))
        desk.history.note(sample, of: metrics.memberID.rawValue)
        desk.history.endSample()
        _ = loop.schedule(now + ClusterHistory.interval, self)
    }

    private static func view(_ status: ReplicaStatus) -> ClusterDesk.ServingMember.View {
        let members: [Etcdserverpb.Member] = status.members.map(\.message)
        return (members, status.leader.rawValue, status.term.rawValue)
    }

    /// One of the listeners as seen from this machine, with TLS if there is such a one.
    private static func own(_ urls: [TransportURL], _ listeners: [Listener]) -> (url: String, isTLS: Bool, address: SocketAddress) {
        let url = urls.first { $0.isTLS && !$0.isUnix } ?? urls.first(where: \.isTLS) ?? urls.first { !$0.isUnix } ?? urls[0]
        let bound = listeners[Listeners.position(of: url, among: urls)].address
        guard let port = bound.port else { return ("\(url.scheme.rawValue):\(url.socketPath)", url.isTLS, bound) }
        // Either wildcard takes IPv4.
        let address = bound.isWildcard ? SocketAddress(numericHost: "127.0.0.1", port: port) ?? bound : bound
        return ("\(url.scheme.rawValue)://\(address)", url.isTLS, address)
    }

    /// The certificate is shown to members that demand one. `ClusterDesk` sees to it that its name never becomes the user.
    private static func credentials(_ flags: EtcdConfiguration, verifies: Bool) -> TLSCredentials {
        let security = flags.clientSecurity
        var settings = TLSSettings()
        settings.identity = security.clientIdentity ?? security.identity
        settings.verifiesPeer = verifies && security.isVerifiable
        if settings.verifiesPeer {
            settings.authoritiesFile = security.authoritiesFile ?? flags.peerSecurity.authoritiesFile
            settings.revocationsFile = security.authoritiesFile == nil ? nil : security.revocationsFile
        }
        return TLSCredentials(.client, settings, purpose: "connections of the console", logger: Logger(level: .error))
    }
}
