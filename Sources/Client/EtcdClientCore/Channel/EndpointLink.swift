import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire

/// Keeps a connection to one endpoint.
///
/// Decides the pauses between attempts. Informs its channel when calls can be opened. Loop's thread.
final class EndpointLink: ConnectorDelegate, GRPCClientConnectionDelegate, GRPCClientCallHandler, TimerHandler {
    let endpoint: Endpoint
    /// Why the last attempt failed, in Go's words; empty before the first failure.
    private(set) var lastError = ""

    /// Until then this member counts as a learner, which refuses most calls, or as cut off from its peers. Both may end at any time.
    var passedOverUntil = Instant(nanoseconds: .min)
    /// It answers later than a nearby member would. It keeps its calls, but other members get the new ones.
    var isSlow: Bool = false
    /// Other members are better.
    var isLeftOut = false
    var isBarred: Bool = false
    /// Zero if the member tracks no calls.
    var callIndex: UInt64 = 0
    /// The member is no longer listed.
    private var isRetired = false

    private unowned let channel: Channel
    private var connection: GRPCClientConnection?
    private var connector: Connector?
    /// The oldest attempt that has exceeded the dial timeout. It races the later attempts: they find a member that has returned, and it reaches a
    /// distant one.
    private var overdue: (connector: Connector?, connection: GRPCClientConnection?, address: SocketAddress)?
    private var dialTimer: SilenceTimer?
    private var webProxy: ForwardProxy?
    private var usesTunnel: Bool { webProxy != nil }
    /// The allowance of the last connection.
    private var formerAllowance: Interval = .zero
    /// Where `connection` leads, until it is ready.
    private var dialled: SocketAddress?
    /// Addresses that took a connection and then did not speak gRPC.
    private var suspectAddresses: Set<SocketAddress> = []
    private var attempts = 0
    private var timer = TimerID.none
    private var isClosed = false
    private var resolver: Resolver?
    /// It makes one attempt, and the channel does not hear of it.
    private var isSpare: Bool = false
    /// Of the last connection that was ready.
    private var address: SocketAddress?
    /// When the member's machine last took a connection.
    private(set) var connectedAt: Instant = Instant(nanoseconds: .min)
    /// The probe that has no answer yet.
    private var openProbe: GRPCClientCall?
    /// Calls with a request so long that a probe may have to wait behind it.
    private var uploads: [GRPCClientCall] = []
    /// A second connection, on which the member can be heard while a probe waits behind an upload.
    private var witness: EndpointLink?

    private static let uploadBytesMin: Int = 16 << 10

    init(_ endpoint: Endpoint, _ channel: Channel) {
        self.endpoint = endpoint
        self.channel = channel
    }

    /// A connection on which calls can be opened now.
    var usable: GRPCClientConnection? {
        guard let connection, connection.canOpenCalls else { return nil }
        return connection
    }

    /// An attempt to connect is under way.
    var isConnecting: Bool { connector != nil || connection?.canOpenCalls == false }

    /// The member's machine has accepted a connection that is not ready yet.
    var isHandshaking: Bool { connection?.canOpenCalls == false || overdue?.connection != nil }

    var allowance: Interval { (connection ?? overdue?.connection)?.allowance ?? formerAllowance }

    var sharedAllowance: Interval {
        guard !isClosed else { return .zero }
        return channel.links.reduce(.zero) { $1 === self ? $0 : max($0, $1.usable?.transferAllowance ?? .zero) }
    }

    /// An attempt has neither connected nor failed within the dial timeout.
    var awaitsAcceptance: Bool { overdue?.connector != nil }

    func isOver(_ connection: GRPCClientConnection?) -> Bool { connection != nil && connection === self.connection }

    /// False when the connection takes no calls now; the call is unchanged then.
    func start(_ call: GRPCClientCall) -> Bool {
        let isUpload: Bool = call.queuedBytes >= Self.uploadBytesMin && channel.configuration.silence != nil
        guard connection?.start(call) == true else { return false }
        if isUpload { uploads.append(call) }
        return true
    }

    func start() {
        let place: Connector.Destination.Place
        switch endpoint.place {
        case .malformed(let reason): return fail(reason)
        case .unix(let path): place = .unix(path: path)
        case .tcp(let host, let port):
            let server = HostAndPort(host, port)
            do { place = .init(server, through: try ProxyRules.environment.proxyForGRPC(to: server)) } catch { return fail(error.goText) }
        }
        var destination = Connector.Destination(place, host: endpoint.host, isSecure: isSecure)
        destination.suspectAddresses = suspectAddresses
        let resolver = resolver ?? Resolver(channel.loop)
        self.resolver = resolver
        if case .tunnel(_, let proxy) = place { webProxy = proxy }
        // Only the connector can say which step of a tunnel has timed out. Its limit grows with each attempt instead.
        let limits: GRPCClientLimits = channel.limits
        let timeout: Interval = usesTunnel ? limits.dialTimeout.backedOff(times: attempts, upTo: limits.attemptTimeout) : limits.attemptTimeout
        let made = Connector(destination, dialer: channel.configuration.dialer ?? .plain, resolver: resolver, timeout: timeout)
        connector = made
        made.start(self)
    }

    private var isSecure: Bool { endpoint.isTLS || endpoint.isIndifferentToTLS && channel.configuration.security.isDefault }

    func close(_ reason: String = "grpc: the client connection is closing") {
        isClosed = true
        channel.loop.cancel(timer)
        endAttempts()
        resolver = nil
        uploads = []
        witness.take()?.close()
        connection?.close(reason)
    }

    /// No more calls go to this member. The connection ends after the last one that runs.
    func retire() {
        isRetired = true
        channel.loop.cancel(timer)
        guard let connection, connection.openCalls > 0 else {
            close()
            return channel.forget(self)
        }
        timer = channel.loop.schedule(Clock.now + .seconds(1), self)
    }

    // MARK: Slow attempts

    private func limitAttempt(to address: SocketAddress) {
        dialTimer?.cancel()
        dialTimer = SilenceTimer(channel.limits.dialTimeout, on: channel.loop) { [self] in
            (nil, connection?.allowance ?? .zero)
        } expire: { [self] in
            setAttemptAside(to: address)
        }
    }

    private func setAttemptAside(to address: SocketAddress) {
        let isKept: Bool = overdue == nil && !isSpare
        if isKept { overdue = (connector, connection, address) }
        if let late = connector.take() {
            if !isKept { late.cancel() }
            report(.timedOut(address))
        } else if let late = connection.take() {
            if !isKept { late.close() }
            reportEnd(of: late, "i/o timeout")
        }
    }

    private func endAttempts() {
        dialTimer.take()?.cancel()
        connector.take()?.cancel()
        guard let late = overdue.take() else { return }
        late.connector?.cancel()
        late.connection?.close()
    }

    // MARK: Silence

    var hasBeenReady: Bool { address != nil }

    var heardAt: Instant { connection?.lastReadAt ?? Instant(nanoseconds: .min) }

    /// Since when nothing has come although a probe is open.
    var silentSince: Instant? {
        guard let openProbe, isOver(openProbe.connection), let progressAt = openProbe.progressAt() else { return nil }
        return max(progressAt, heardAt, witness?.usable?.lastReadAt ?? heardAt)
    }

    var isUploading: Bool { !uploads.isEmpty }

    /// A relay takes the bytes of an upload long before the member has them, so the member itself is asked.
    func attendToUploads() {
        uploads.removeAll { $0.isOver || !isOver($0.connection) }
        guard isUploading else { return witness.take()?.close() ?? () }
        // While the upload visibly advances, a second connection would only compete with it.
        guard let since = silentSince, Clock.now - since >= allowance.divided(by: 2) else { return }
        if let witness, witness.usable != nil || witness.isConnecting { return witness.probe() }
        witness = dialSpare(avoiding: [])
    }

    /// Asks for a sign of life, which any answer is. It is a call, because servers disconnect a client that pings this often.
    func probe() {
        guard !isOver(openProbe?.connection), let usable else { return }
        openProbe?.cancel()
        let call: GRPCClientCall = GRPCClientCall(GRPCMethod.healthCheck.path, metadata: channel.metadata, self)
        call.send(Bytes())
        call.closeSend()
        call.isProbe = true
        openProbe = call
        if !usable.start(call) { openProbe.take()?.cancel() }
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {}

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        openProbe = nil
        if !isClosed, !isSpare, usable != nil { channel.linkIsReady() }
    }

    /// Another link to this endpoint, which prefers its other addresses.
    func dialSpare() -> EndpointLink { dialSpare(avoiding: address.map { [$0] } ?? []) }

    private func dialSpare(avoiding addresses: Set<SocketAddress>) -> EndpointLink {
        let spare: EndpointLink = EndpointLink(endpoint, channel)
        spare.isSpare = true
        spare.suspectAddresses = addresses
        spare.start()
        return spare
    }

    /// A spare that is ready becomes the channel's link.
    func promote() {
        isSpare = false
        if let usable { ready(usable) }
    }

    // MARK: The connector's side

    func connector(_ connector: Connector, tries address: SocketAddress) {
        if !isSpare { channel.onConnection?(endpoint, "connecting to \(address)") }
        if connector === self.connector, !usesTunnel { limitAttempt(to: address) }
    }

    func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress) {
        let made = GRPCClientConnection(
            stream, on: channel.loop, address: address.description, authority: endpoint.authority, isSecure: isSecure, limits: channel.limits)
        made.delegate = self
        made.writer = channel.writer
        do throws(SystemError) { try made.start() } catch { return self.connector(connector, failed: .connect(address, error)) }
        connectedAt = Clock.now
        guard connector === self.connector else { return overdue = (nil, made, address) }
        self.connector = nil
        connection = made
        dialled = address
        limitAttempt(to: address)
    }

    func connector(_ connector: Connector, failed failure: Connector.Failure) {
        guard connector === self.connector else { return overdue = nil }
        self.connector = nil
        dialTimer.take()?.cancel()
        report(failure)
    }

    private func report(_ failure: Connector.Failure) {
        if !isSpare { channel.onConnection?(endpoint, "no connection: \(failure)") }
        fail(failure.goText)
    }

    // MARK: The connection's side

    func ready(_ connection: GRPCClientConnection) {
        if connection === overdue?.connection {
            dialled = overdue.take()?.address
            channel.loop.cancel(timer)
            let later: GRPCClientConnection? = self.connection
            self.connection = connection
            later?.close()
        }
        endAttempts()
        guard !isSpare else { return }
        attempts = 0
        address = dialled
        dialled = nil
        suspectAddresses = []
        lastError = ""
        channel.onConnection?(endpoint, "connected to \(connection.address)")
        channel.onReady?(endpoint)
        channel.linkIsReady()
    }

    func draining(_ connection: GRPCClientConnection) {
        guard connection === self.connection else { return }
        self.connection = nil
        guard !isSpare else { return }
        channel.linkIsLost()
        if isRetired { retire() } else { start() }
    }

    func closed(_ connection: GRPCClientConnection, _ reason: String) {
        if connection === overdue?.connection { overdue = nil }
        guard connection === self.connection else { return }
        self.connection = nil
        dialTimer.take()?.cancel()
        reportEnd(of: connection, reason)
    }

    private func reportEnd(of connection: GRPCClientConnection, _ reason: String) {
        formerAllowance = connection.allowance
        guard !isClosed, !isSpare else { return }
        guard !isRetired else { return retire() }
        channel.linkIsLost()
        channel.onConnection?(endpoint, "the connection to \(connection.address) has ended: \(reason)")
        guard let dialled else { return fail(nil, reason) }
        // When all addresses have failed, all get their turn again.
        if !suspectAddresses.insert(dialled).inserted { suspectAddresses = [dialled] }
        let route: String = webProxy.map { " (through the web proxy \($0); to connect directly, add \(endpoint.host) to NO_PROXY)" } ?? ""
        fail(reason == "i/o timeout" ? Connector.Failure.timedOut(dialled).goText + route : nil, reason + route)
    }

    /// The pauses grow from 50 ms to some seconds: a restarted member is found soon, and an unreachable one costs little.
    private func fail(_ dialError: String?, _ reason: String = "") {
        guard !isClosed, !isSpare else { return }
        lastError = dialError.map { "connection error: desc = \"transport: Error while dialing \($0)\"" } ?? "connection error: desc = \"\(reason)\""
        let pause = Interval.milliseconds(50).backedOff(times: attempts, upTo: channel.configuration.redialPauseMax)
        attempts += 1
        timer = channel.loop.schedule(Clock.now + pause.jittered, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) { if isRetired { retire() } else { start() } }
}

extension Connector.Failure {
    /// In the words of Go's dialer.
    fileprivate var goText: String {
        switch self {
        case .lookup(let error): "dial tcp: \(error)"
        case .connect(let address, let error): "dial \(address.isTCP ? "tcp" : "unix") \(address): connect: \(error.reason.goLowercased)"
        case .timedOut(let address): "dial \(address.isTCP ? "tcp" : "unix") \(address): i/o timeout"
        case .proxy(let text): text
        }
    }
}

extension String {
    /// Go writes system errors in lower case.
    var goLowercased: String { prefix(1).lowercased() + dropFirst() }
}
