import EtcdBase
import EtcdSystem

/// A connector's attempt at one address. It works on the socket itself, so that a layer such as TLS begins only after the proxy's answer. Loop's
/// thread.
final class ConnectAttempt: EventHandler, TimerHandler {
    let address: SocketAddress
    private var stream: ByteStream?
    private let descriptor: Int32
    private let connector: Connector
    private let loop: EventLoop
    private var registration = EventLoop.Registration.none
    private var timer = TimerID.none
    private var handshake: ProxyHandshake?
    private var negotiated: ((_ refusal: String?) -> Void)?
    /// The proxy has to look up the server's name, too.
    private static let proxyTimeoutMin = Interval.seconds(20)

    init(_ stream: consuming ByteStream, to address: SocketAddress, for connector: Connector, on loop: EventLoop) {
        descriptor = stream.descriptor
        self.stream = consume stream
        self.address = address
        self.connector = connector
        self.loop = loop
    }

    func start(timeout: Interval) throws(SystemError) {
        registration = try loop.register(descriptor, .writable, self)
        timer = loop.schedule(Clock.now + timeout, self)
    }

    /// Ends the attempt. Nil when it has ended before.
    func takeStream() -> ByteStream? {
        loop.cancel(timer)
        loop.unregister(registration, descriptor)
        negotiated = nil
        return stream.take()
    }

    func cancel() { _ = takeStream() }

    func ready(_ readiness: Readiness) {
        guard handshake == nil else { return follow(.read) }
        if let error = Socket.connectError(descriptor, address.description) { return connector.failed(self, .connect(address, error)) }
        connector.connected(self)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        if let negotiated { negotiated("it does not answer in time") } else { connector.failed(self, .timedOut(address)) }
    }

    /// Requires a connection to the proxy.
    func negotiate(_ handshake: ProxyHandshake, timeout: Interval, then done: @escaping (_ refusal: String?) -> Void) {
        self.handshake = handshake
        negotiated = done
        loop.cancel(timer)
        timer = loop.schedule(Clock.now + max(timeout, Self.proxyTimeoutMin), self)
        loop.modify(registration, descriptor, .readable)
        follow(handshake.first)
    }

    private func follow(_ first: ProxyHandshake.Step) {
        guard let done = negotiated else { return }
        var next: ProxyHandshake.Step? = first
        while let step = next {
            switch step {
            case .done: return done(nil)
            case .refused(let reason): return done(reason)
            // A request is far shorter than what a new socket takes.
            case .send(let bytes): next = Socket.write(descriptor, bytes.rawSpan) == .bytes(bytes.count) ? .read : .refused("it takes no request")
            case .read: next = readByte()
            }
        }
    }

    /// Nil when none is there.
    private func readByte() -> ProxyHandshake.Step? {
        var byte: UInt8 = 0
        switch unsafe withUnsafeMutableBytes(of: &byte, { unsafe Socket.read(descriptor, into: $0) }) {
        case .bytes: return handshake?.next(after: byte)
        case .wouldBlock: return nil
        case .ended: return .refused("it has closed the connection")
        }
    }
}
