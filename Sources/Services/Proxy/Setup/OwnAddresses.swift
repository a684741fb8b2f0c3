import CEtcdSystem
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import Service

/// Where the proxy itself listens. It must not connect there: each connection would cause the next one.
package struct OwnAddresses: Sendable {
    let listeners: [SocketAddress]

    package init(_ listeners: [Listener]) { self.listeners = listeners.map(\.address) }

    func contains(_ address: SocketAddress) -> Bool { listeners.contains { address.leads(to: $0) } }

    /// An endpoint with a name instead of a numeric address is looked at when it is connected to.
    package func contain(_ endpoint: Endpoint) -> Bool {
        switch endpoint.place {
        case .tcp(let host, let port): SocketAddress(numericHost: host, port: port).map(contains) ?? false
        case .unix(let path): contains(.unix(path: path))
        case .malformed: false
        }
    }

    /// The same dialer, which refuses to connect to the proxy itself.
    package func refusing(_ dialer: Dialer) -> Dialer {
        Dialer { target, loop throws(SystemError) in
            guard !contains(target.address) else { throw SystemError("connect to this proxy itself", "\(target.address)", code: ECONNREFUSED) }
            return try dialer.connect(to: target, on: loop)
        }
    }

    /// Refuses endpoints that are this proxy. Names that cannot be resolved within some seconds pass: they may be known later.
    package func check(_ endpoints: [Endpoint]) throws(StartError) {
        guard let loop = try? EventLoop() else { return }
        let resolver = Resolver(loop)
        defer { withExtendedLifetime(resolver) {} }
        var missing = endpoints.count
        var found: (endpoint: Endpoint, address: SocketAddress)?
        for endpoint in endpoints {
            guard case .tcp(let host, let port) = endpoint.place else {
                missing -= 1
                continue
            }
            resolver.resolve(host, port: port) { outcome in
                missing -= 1
                let own = (try? outcome.get())?.first { contains($0) }
                if let own, found == nil { found = (endpoint, own) }
            }
        }
        let limit = Clock.now + .seconds(3)
        while missing > 0, found == nil, Clock.now < limit { loop.turn(until: limit) }
        guard let found else { return }
        throw StartError(
            "SRV or endpoint (\(found.endpoint.target)->\(found.address)) should not resolve to the gateway listen addr "
                + "(\(listeners.map(\.description).joined(separator: ", "))): name the members, or choose another --listen-addr")
    }
}
