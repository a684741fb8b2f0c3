import EtcdBase
import EtcdHTTP
import EtcdPlatform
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
    private var openProbe: (call: GRPCClientCall, sentAt: Instant)?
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
        let made = Connector(destination, dialer: channel.configuration.dialer ?? .plain, resolver: resolver, timeout: channel.limits.dialTimeout)
        connector = made
        made.start(self)
    }

    private var isSecure: Bool { endpoint.isTLS || endpoint.isIndifferentToTLS && channel.configuration.security.isDefault }

    func close(_ reason: String = "grpc: the client connection is closing") {
        isClosed = true
        channel.loop.cancel(timer)
        connector?.cancel()
        connector = nil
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

    // MARK: Silence

    var hasBeenReady: Bool { address != nil }

    var heardAt: Instant { connection?.lastReadAt ?? Instant(nanoseconds: .min) }

    /// Since when nothing has come although a probe is open.
    var silentSince: Instant? {
        openProbe.flatMap { isOver($0.call.connection) ? max($0.sentAt, heardAt, witness?.usable?.lastReadAt ?? heardAt) : nil }
    }

    var isUploading: Bool { !uploads.isEmpty }

    /// That the bytes of an upload leave says nothing: a relay or the kernel of a frozen member takes them too. So the member itself is asked.
    func attendToUploads() {
        uploads.removeAll { $0.isOver || !isOver($0.connection) }
        guard isUploading else { return witness.take()?.close() ?? () }
        guard silentSince != nil else { return }
        if let witness, witness.usable != nil || witness.isConnecting { return witness.probe() }
        witness = dialSpare(avoiding: [])
    }

    /// Asks for a sign of life, which any answer is. It is a call, because servers disconnect a client that pings this often.
    func probe() {
        guard silentSince == nil, let usable else { return }
        openProbe?.call.cancel()
        let call: GRPCClientCall = GRPCClientCall(GRPCMethod.healthCheck.path, metadata: channel.metadata, self)
        call.send(Bytes())
        call.closeSend()
        openProbe = (call, Clock.now)
        if !usable.start(call) { openProbe.take()?.call.cancel() }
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
    }

    func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress) {
        self.connector = nil
        let made = GRPCClientConnection(
            stream, on: channel.loop, address: address.description, authority: endpoint.authority, isSecure: isSecure, limits: channel.limits)
        made.delegate = self
        made.writer = channel.writer
        do throws(SystemError) { try made.start() } catch { return fail(Connector.Failure.connect(address, error).goText) }
        connection = made
        dialled = address
        connectedAt = Clock.now
    }

    func connector(_ connector: Connector, failed failure: Connector.Failure) {
        self.connector = nil
        if !isSpare { channel.onConnection?(endpoint, "no connection: \(failure)") }
        fail(failure.goText)
    }

    // MARK: The connection's side

    func ready(_ connection: GRPCClientConnection) {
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
        guard connection === self.connection else { return }
        self.connection = nil
        guard !isClosed, !isSpare else { return }
        guard !isRetired else { return retire() }
        channel.linkIsLost()
        channel.onConnection?(endpoint, "the connection to \(connection.address) has ended: \(reason)")
        guard let dialled else { return fail(nil, reason) }
        // When all addresses have failed, all get their turn again.
        if !suspectAddresses.insert(dialled).inserted { suspectAddresses = [dialled] }
        fail(reason == "i/o timeout" ? Connector.Failure.timedOut(dialled).goText : nil, reason)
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
