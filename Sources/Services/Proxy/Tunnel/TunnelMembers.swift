import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import Service

/// Gives the gateway a `MemberDirectory`, as the other modes have one.
///
/// The gateway need not have been told whether the members have TLS, so this tries both ways until a member answers. Members that demand a
/// certificate which the gateway lacks never do: it then knows only who takes connections. Loop's thread.
final class TunnelMembers: TimerHandler {
    /// Is called when the members or their states have changed.
    var onChange: (([(record: ServiceRecord, state: MemberDirectory.State)]) -> Void)?

    /// The `TCPStatistics.allowance` of the latest tunnel. It extends a search in which no connection is accepted in time.
    var tunnelAllowance: Interval = .zero

    private let loop: EventLoop
    private let source: MemberSource
    private let own: OwnAddresses
    private let dialer: Dialer
    private let logger: Logger
    /// From `--endpoints` or DNS.
    private var given: [ServiceRecord] = []
    private var attempts: [Channel] = []
    private var found: (directory: MemberDirectory, isTLS: Bool)?
    private var timer: TimerID = .none
    private var searchedAt: Instant = Clock.now
    private var pause: Interval = .seconds(1)
    private var hasWarned: Bool = false

    private static let attemptTime: Interval = .seconds(2)
    /// The pause has grown to this after two searches in vain.
    private static let pauseBeforeTLS: Interval = .seconds(4)
    /// Members log each connection that they refuse.
    private static let pauseMax: Interval = .seconds(60)

    init(_ source: MemberSource, _ loop: EventLoop, _ own: OwnAddresses, logger: Logger) throws(StartError) {
        self.loop = loop
        self.source = source
        self.own = own
        self.logger = logger
        dialer = try source.dialer(for: "h2", besides: own)
    }

    /// The members answer the gateway's questions.
    var isInformed: Bool { found != nil }
    var fitMemberURLs: [TransportURL]? { found?.directory.fitMemberURLs }
    /// Each of them has answered, or failed to.
    var isSettled: Bool { found?.directory.members.allSatisfy { $0.state != .unknown } ?? false }

    /// Whether the member answers later than a nearby member would.
    func isSlow(_ record: ServiceRecord) -> Bool {
        found?.directory.slowMembers.contains { $0.place == .tcp(host: record.target, port: record.port) } ?? false
    }

    /// Whether the member's answer to a status check is overdue.
    func isSilent(_ record: ServiceRecord) -> Bool {
        found?.directory.silentMembers.contains { $0.place == .tcp(host: record.target, port: record.port) } ?? false
    }

    func use(_ records: [ServiceRecord]) {
        guard Set(records) != Set(given) else { return }
        given = records
        guard let found else { return search() }
        found.directory.use(recorded: endpoints(isTLS: found.isTLS))
        tell()
    }

    /// A member that was not there takes connections: it may answer now.
    func noteArrival() { if found == nil, attempts.isEmpty { search() } }

    private func endpoints(isTLS: Bool) -> [Endpoint] { given.map { Endpoint("\(isTLS ? "https" : "http")://\($0)") } }

    private func search() {
        endAttempts()
        attempt(isTLS: source.client.security.isDefault)
        // A server with TLS may also stay silent when it gets plain bytes.
        if pause >= Self.pauseBeforeTLS { addTLSAttempt() }
        searchedAt = Clock.now
        timer = loop.schedule(searchedAt + Self.attemptTime, self)
    }

    private func attempt(isTLS: Bool) {
        var source: MemberSource = source
        source.client.endpoints = endpoints(isTLS: isTLS)
        let channel: Channel = Channel(loop, source.configuration(source.client.endpoints, dialer))
        channel.onReady = { [unowned self, unowned channel, source] _ in adopt(channel, source, isTLS: isTLS) }
        channel.onConnection = { [unowned self] _, event in
            let wasClosedByMember: Bool = event.contains("has ended") && !event.hasSuffix("i/o timeout")
            if wasClosedByMember { addTLSAttempt() }
        }
        attempts.append(channel)
        _ = channel.nextMember()
    }

    /// A member without TLS logs a warning for each handshake, so TLS is tried only after a plain connection has failed.
    private func addTLSAttempt() {
        guard attempts.count == 1, !source.client.security.isDefault else { return }
        searchedAt = Clock.now
        attempt(isTLS: true)
    }

    private func endAttempts() {
        loop.cancel(timer)
        for channel in attempts { channel.close() }
        attempts = []
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard let last = attempts.last else { return search() }
        let limit: Instant = searchedAt + Self.attemptTime + attempts.map(\.connectAllowance).reduce(tunnelAllowance, max)
        guard limit <= now else { return timer = loop.schedule(limit, self) }
        if !hasWarned {
            logger.warn(
                "no member answers the gateway's status checks, so clients may reach a learner or a member without a "
                    + "leader; if members require a certificate, give the gateway --cert and --key", ["error": .string(last.unavailableText)])
        }
        hasWarned = true
        endAttempts()
        timer = loop.schedule(now + pause, self)
        pause = min(pause + pause, Self.pauseMax)
    }

    private func adopt(_ channel: Channel, _ source: MemberSource, isTLS: Bool) {
        channel.onConnection = nil
        attempts.removeAll { $0 === channel }
        endAttempts()
        if hasWarned { logger.info("the members answer the gateway's status checks", ["tls": .bool(isTLS)]) }
        let directory: MemberDirectory = MemberDirectory(channel, source, own, metrics: ProxyMetrics(), logger: logger)
        found = (directory, isTLS)
        directory.onState = { [unowned self] in tell() }
        directory.start(readsRecords: false)
    }

    /// A voter that DNS does not list gets the place of the last one that it does.
    private func tell() {
        guard let found, let last = given.max(by: { $0.priority < $1.priority }) else { return }
        onChange?(
            found.directory.standings.compactMap { member in
                guard !found.directory.isBarred(member.endpoint, member.state), case .tcp(let host, let port) = member.endpoint.place else {
                    return nil
                }
                let new: ServiceRecord = ServiceRecord(target: host, port: port, priority: last.priority, weight: last.weight)
                return (given.first { $0.description == new.description } ?? new, member.state)
            })
    }
}
