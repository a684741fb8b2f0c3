import CEtcdSystem
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// The gateway: accepts connections, and passes each on to a member without looking into it.
///
/// Decides which connections there may be, by the rules of `Occupant`, and when a member that could not be reached is tried again. Leaves the state
/// of the members to `TunnelMembers`, the choice among them to `TunnelTargets`, and the bytes to `Tunnel`. Loop's thread.
@safe
final class TunnelServer: EventHandler, TimerHandler {
    /// How long a client waits while all members refuse connections.
    static let patience = Interval.seconds(3)
    /// After this time the next member is tried, while the earlier attempts continue.
    static let attemptDelay: Interval = .seconds(1)
    /// Covers the first four retransmissions of a connection request.
    static let connectTimeout: Interval = .seconds(30)
    /// How long connections stay at an unfit member. Ending them fails their calls, which one late answer must not cause.
    static let unfitTime: Interval = .seconds(2)
    private static let drainTime = Interval.seconds(5)
    private static let drainSilence = Interval.seconds(2)

    let loop: EventLoop
    let own: OwnAddresses
    var targets: TunnelTargets
    let members: TunnelMembers
    /// Every tunnel reads into it; what the other side does not take at once is copied.
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 128 << 10, alignment: 16)
    let pipe: SplicePipe

    private let listeners: [Listener]
    private var registrations: [EventLoop.Registration] = []
    private let resolver: Resolver
    private let retryDelay: Interval
    private let tunnelsMax: Int
    private let logger: Logger
    private var turnedAway: TurnedAwayLog
    private let limits = HTTPLimits()
    let hosts = ConnectionHosts()
    let memory: TunnelMemory = .init()
    private var isReliefDue: Bool = false
    private var tunnels: [ObjectIdentifier: Tunnel] = [:]
    private var probes: [ServiceRecord: TunnelProbe] = [:]
    private var silent: Set<ServiceRecord> = []
    private var hasReachedMember: Bool = false
    /// Nil while the gateway takes connections.
    private var drainsUntil: Instant?

    private enum Timer: UInt64 { case probe, accept, drain, relief }

    init(
        _ loop: EventLoop, _ listeners: [Listener], _ targets: [ServiceRecord], _ members: TunnelMembers, _ own: OwnAddresses, retryDelay: Interval,
        pipe: consuming SplicePipe, tunnelsMax: Int, logger: Logger
    ) {
        self.pipe = pipe
        self.loop = loop
        self.listeners = listeners
        self.targets = TunnelTargets(targets, seed: Entropy.number())
        self.members = members
        self.own = own
        self.retryDelay = retryDelay
        self.tunnelsMax = tunnelsMax
        self.logger = logger
        turnedAway = TurnedAwayLog(logger, endpoint: "client")
        resolver = Resolver(loop)
        members.onChange = { [unowned self] in use(states: $0) }
    }

    deinit { unsafe buffer.deallocate() }

    func start() throws(SystemError) {
        try accept()
        timerFired(Timer.probe.rawValue, now: loop.now)
    }

    // MARK: Connections

    private func accept() throws(SystemError) {
        guard registrations.isEmpty, drainsUntil == nil else { return }
        for listener in listeners { registrations.append(try loop.register(listener.descriptor, .readable, self)) }
    }

    private func stopAccepting() {
        for (listener, registration) in zip(listeners, registrations) { loop.unregister(registration, listener.descriptor) }
        registrations = []
    }

    func ready(_ readiness: Readiness) {
        for listener in listeners {
            // Bounded, so that a flood of connections does not starve those that are open.
            accepting: for _ in 0..<min(64, max(1, tunnelsMax / 8)) {
                switch listener.accept() {
                case .connection(let descriptor):
                    if let limit = reachedLimit(), !makeRoom(for: descriptor, limit) { break accepting }
                    memory.freedPlaces = max(0, memory.freedPlaces - 1)
                    memory.noteActivity(now: loop.now)
                    let tunnel = Tunnel(descriptor, self)
                    tunnels[ObjectIdentifier(tunnel)] = tunnel
                    tunnel.tryNext()
                case .none: break accepting
                case .exhausted: return pause()
                }
            }
        }
    }

    private func reachedLimit() -> ReachedLimit? {
        guard tunnels.count < tunnelsMax else { return .descriptors }
        return memory.hasRoom(besides: tunnels.count, now: loop.now) ? nil : .memory(memory.limit)
    }

    /// False: the newcomer has been closed instead.
    private func makeRoom(for newcomer: Int32, _ limit: ReachedLimit) -> Bool {
        let open = Array(tunnels.values)
        let address = Socket.peerAddress(newcomer)
        let leaving = Occupant.leaving(
            open.map(\.occupant), forOneOf: hosts.connections(of: address) + 1, countMax: min(64, max(1, tunnels.count / 64)),
            patience: limits.silenceMax, now: loop.now)
        for position in leaving {
            let tunnel = open[position]
            let client = DisconnectedClient(address: tunnel.address, reason: .heldMost(.connections), held: tunnel.host.connections, limit: limit)
            turnedAway.note(client, now: loop.now)
            tunnel.end(isBroken: false)
        }
        if case .memory = limit { memory.freedPlaces = leaving.count }
        guard leaving.isEmpty else { return true }
        CEtcdSystem.close(newcomer)
        turnedAway.note(RefusedConnection.withoutPlace(address?.description ?? "", limit), now: loop.now)
        return false
    }

    /// Tunnels are closed after the read, because the one that is being read may be among them.
    func noteRead(bytes: Int) {
        guard memory.noteActivity(bytes: bytes, now: loop.now), memory.excessBytes > 0, !isReliefDue else { return }
        isReliefDue = true
        _ = loop.schedule(loop.now, self, tag: Timer.relief.rawValue)
    }

    private func relieve() {
        isReliefDue = false
        for (tunnel, held) in memory.tunnelsToClose(among: Array(tunnels.values)) {
            let client: DisconnectedClient = .init(address: tunnel.address, reason: .heldMost(.unreadBytes), held: held, limit: .memory(memory.limit))
            turnedAway.note(client, now: loop.now)
            tunnel.end(isBroken: true)
        }
    }

    /// No descriptor is left: further connections wait in the kernel.
    private func pause() {
        stopAccepting()
        _ = loop.schedule(loop.now + .milliseconds(100), self, tag: Timer.accept.rawValue)
    }

    func ended(_ tunnel: Tunnel) {
        tunnels[ObjectIdentifier(tunnel)] = nil
        hosts.leave(tunnel.host)
        if drainsUntil != nil, tunnels.isEmpty { loop.stop() }
    }

    // MARK: Members

    /// As in etcd, the gateway connects without a proxy.
    func connector(to target: ServiceRecord, timeout: Interval) -> Connector {
        let destination = Connector.Destination(.tcp(HostAndPort(target.target, target.port)), host: target.target, isSecure: false)
        return Connector(destination, dialer: own.refusing(.plain), resolver: resolver, timeout: timeout)
    }

    func note(_ target: ServiceRecord, isReachable: Bool, _ reason: String) {
        let isNews: Bool = targets.set(target, isReachable: isReachable)
        if isReachable { probes.removeValue(forKey: target)?.cancel() }
        if isReachable, isNews || !hasReachedMember {
            hasReachedMember = true
            members.noteArrival()
        }
        guard isNews else { return }
        if isReachable { for tunnel in tunnels.values { tunnel.noteReturn(of: target) } }
        // As etcd's gateway words it.
        if isReachable { return logger.info("activated", ["address": .string(target.description)]) }
        logger.warn(
            "deactivated endpoint",
            ["address": .string(target.description), "interval": .interval(pauseBetweenProbes), "error": .string(reason)])
    }

    func use(_ records: [ServiceRecord]) {
        guard !records.isEmpty else { return }
        members.use(records)
        guard !members.isInformed, Set(records) != Set(targets.records) else { return }
        logger.info(
            "the members have changed",
            ["from": .strings(targets.records.map(\.description)), "to": .strings(records.map(\.description))])
        targets.replace(with: records)
    }

    private func use(states: [(record: ServiceRecord, state: MemberDirectory.State)]) {
        targets.replace(with: states.map(\.record))
        for (record, state) in states { targets.set(record, isFit: state.isFit, isSlow: members.isSlow(record)) }
        // No client tries these, so a probe finds out whether they still take connections.
        let away: Set<ServiceRecord> = Set(states.filter { $0.state == .away }.map(\.record))
        probe(Array(away.subtracting(silent)))
        silent = away
    }

    /// A member that is back gets connections within a second, and sooner with a shorter `--retry-delay`.
    private var pauseBetweenProbes: Interval { retryDelay > .zero ? min(retryDelay, .seconds(1)) : .seconds(1) }

    func probe(_ records: [ServiceRecord]) {
        probes = probes.filter { $0.value.isRunning }
        for target in records {
            let probe: TunnelProbe = probes[target] ?? TunnelProbe(target, self)
            probes[target] = probe
            probe.start()
        }
    }

    /// The gateway cannot move a connection, but its client connects again.
    private func moveClients(_ now: Instant) {
        let moving: [Tunnel] = tunnels.values.filter { $0.shouldMove(now) }
        guard !moving.isEmpty else { return }
        logger.info("closing connections to members that are being skipped", ["connections": .int(Int64(moving.count))])
        for tunnel in moving { tunnel.end(isBroken: true) }
    }

    // MARK: Time

    func timerFired(_ tag: UInt64, now: Instant) {
        switch Timer(rawValue: tag) {
        case .probe?:
            probe(targets.unreachable)
            moveClients(now)
            for tunnel in Array(tunnels.values) where tunnel.isOverdue(limits) { tunnel.end(isBroken: false) }
            _ = loop.schedule(now + pauseBetweenProbes, self, tag: tag)
        case .accept?:
            do throws(SystemError) { try accept() } catch { pause() }
        case .relief?: relieve()
        case .drain?, nil: drain(now)
        }
    }

    /// Takes no more connections, and ends the loop when those that are open have ended.
    func beginDrain() {
        guard drainsUntil == nil else { return }
        drainsUntil = loop.now + Self.drainTime
        stopAccepting()
        drain(loop.now)
    }

    /// A connection over which a member has sent something, and nothing came since, is probably between two requests. Only time can tell: with
    /// HTTP/2 a member confirms that it has received a request long before it answers.
    private func drain(_ now: Instant) {
        guard let drainsUntil else { return }
        for tunnel in Array(tunnels.values) where drainsUntil <= now || !tunnel.awaitsMember && tunnel.lastByteAt + Self.drainSilence <= now {
            tunnel.end(isBroken: false)
        }
        guard !tunnels.isEmpty else { return loop.stop() }
        _ = loop.schedule(now + .milliseconds(50), self, tag: Timer.drain.rawValue)
    }
}
