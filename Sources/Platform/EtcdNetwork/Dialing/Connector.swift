import CEtcdSystem
import EtcdBase
import EtcdSystem

/// Hears what becomes of a connector, on the loop's thread. It ends with one call of `connected` or `failed`, and after `cancel` with neither.
package protocol ConnectorDelegate: AnyObject {
    /// The name is resolved, and this address is tried.
    func connector(_ connector: Connector, tries address: SocketAddress)
    /// `stream` has not been started. `address` is the server's, or its proxy's.
    func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress)
    func connector(_ connector: Connector, failed failure: Connector.Failure)
}

extension ConnectorDelegate {
    package func connector(_ connector: Connector, tries address: SocketAddress) {}
}

/// Makes one connection to a server: resolves its name, finds an address that answers, and asks the proxy for a tunnel if there is one.
///
/// An address that is slow to answer stays in the race while the next is tried (RFC 8305 §5). The time-out counts for each address, and not for
/// the lookup. Loop's thread.
package final class Connector: TimerHandler {
    package struct Destination: Sendable {
        package enum Place: Sendable {
            case tcp(HostAndPort)
            /// The server, behind a proxy.
            case tunnel(HostAndPort, ForwardProxy)
            case unix(path: String)

            package init(_ server: HostAndPort, through proxy: ForwardProxy?) { self = proxy.map { .tunnel(server, $0) } ?? .tcp(server) }
        }

        let place: Place
        let host: String
        let isSecure: Bool
        /// Are tried after all others.
        package var suspectAddresses: Set<SocketAddress> = []

        /// `host` and `isSecure` are those of `Dialer.Target`.
        package init(_ place: Place, host: String, isSecure: Bool) {
            self.place = place
            self.host = host
            self.isSecure = isSecure
        }
    }

    /// Of several addresses, the first that has failed counts.
    package enum Failure: Error, Equatable, Sendable, CustomStringConvertible {
        case lookup(ResolveError)
        case connect(SocketAddress, SystemError)
        case timedOut(SocketAddress)
        case proxy(String)

        package var description: String {
            switch self {
            case .lookup(let error): error.description
            case .connect(_, let error): error.description
            case .timedOut(let address): "connect \(address): timed out"
            case .proxy(let text): text
            }
        }
    }

    private let destination: Destination
    private let dialer: Dialer
    private let resolver: Resolver
    private let timeout: Interval
    /// Is kept until the end.
    private var delegate: (any ConnectorDelegate)?
    private var untried: ArraySlice<SocketAddress> = []
    private var attempts: [ConnectAttempt] = []
    private var firstFailure: Failure?
    private var timer = TimerID.none
    package private(set) var isLookingUp = false
    private static let attemptDelay = Interval.milliseconds(250)

    package init(_ destination: Destination, dialer: Dialer, resolver: Resolver, timeout: Interval) {
        self.destination = destination
        self.dialer = dialer
        self.resolver = resolver
        self.timeout = timeout
    }

    /// The delegate may hear of a failure before this returns.
    package func start(_ delegate: any ConnectorDelegate) {
        self.delegate = delegate
        switch destination.place {
        case .unix(let path): race([.unix(path: path)])
        case .tcp(let server): resolve(server)
        case .tunnel(let server, let proxy) where proxy.kind == .https:
            fail(.proxy("proxy \(proxy) cannot connect to \(server): TLS within TLS is not supported; name the proxy with http://"))
        case .tunnel(_, let proxy): resolve(proxy.address)
        }
    }

    package func cancel() {
        delegate = nil
        isLookingUp = false
        stopRace()
    }

    private func stopRace(except winner: ConnectAttempt? = nil) {
        resolver.loop.cancel(timer)
        untried = []
        for attempt in attempts where attempt !== winner { attempt.cancel() }
        attempts.removeAll { $0 !== winner }
    }

    private func resolve(_ server: HostAndPort) {
        isLookingUp = true
        resolver.resolve(server.host, port: server.port) { [weak self] outcome in
            guard let self, isLookingUp else { return }
            isLookingUp = false
            switch outcome {
            // "No address" means this machine, which may have no IPv6.
            case .success(let found) where found.count == 1 && found[0].isWildcard && found[0].family == AF_INET6:
                race(found + [.ipv4(0, port: server.port)])
            case .success(let found): race(found)
            case .failure(let error): fail(.lookup(error))
            }
        }
    }

    /// The families take turns, so that a broken one costs one delay (RFC 8305 §4).
    private func race(_ addresses: [SocketAddress]) {
        var counts: [Int32: Int] = [:]
        let ranked = addresses.enumerated().map { position, address in
            counts[address.family, default: 0] += 1
            return (rank: (destination.suspectAddresses.contains(address) ? 1 : 0, counts[address.family, default: 0], position), address: address)
        }
        untried = ranked.ordered { $0.rank < $1.rank }.map(\.address)[...]
        tryNext()
    }

    package func timerFired(_ tag: UInt64, now: Instant) { tryNext() }

    private func tryNext() {
        let loop = resolver.loop
        loop.cancel(timer)
        while let address = untried.popFirst() {
            delegate?.connector(self, tries: address)
            guard delegate != nil else { return }
            do throws(SystemError) {
                let stream = try dialer.connect(to: Dialer.Target(address, host: destination.host, isSecure: destination.isSecure), on: loop)
                let attempt = ConnectAttempt(stream, to: address, for: self, on: loop)
                try attempt.start(timeout: timeout)
                attempts.append(attempt)
                if !untried.isEmpty { timer = loop.schedule(Clock.now + Self.attemptDelay, self) }
                return
            } catch { firstFailure = firstFailure ?? .connect(address, error) }
        }
        if attempts.isEmpty, let firstFailure { fail(firstFailure) }
    }

    private func fail(_ failure: Failure) {
        let delegate = delegate
        cancel()
        switch (failure, destination.place) {
        case (.lookup, .tunnel(let server, let proxy)), (.connect, .tunnel(let server, let proxy)), (.timedOut, .tunnel(let server, let proxy)):
            delegate?.connector(self, failed: .proxy("proxy \(proxy) for \(server) cannot be reached: \(failure)"))
        default: delegate?.connector(self, failed: failure)
        }
    }

    // MARK: The attempts' side

    func failed(_ attempt: ConnectAttempt, _ failure: Failure) {
        attempt.cancel()
        attempts.removeAll { $0 === attempt }
        firstFailure = firstFailure ?? failure
        tryNext()
    }

    func connected(_ attempt: ConnectAttempt) {
        stopRace(except: attempt)
        guard case .tunnel(let server, let proxy) = destination.place else { return finish(attempt) }
        attempt.negotiate(ProxyHandshake(proxy, to: server), timeout: timeout) { [self] refusal in
            if let refusal { fail(.proxy("proxy \(proxy) does not connect to \(server): \(refusal)")) } else { finish(attempt) }
        }
    }

    private func finish(_ attempt: ConnectAttempt) {
        guard let delegate, let stream = attempt.takeStream() else { return }
        cancel()
        delegate.connector(self, connected: stream, to: attempt.address)
    }
}
