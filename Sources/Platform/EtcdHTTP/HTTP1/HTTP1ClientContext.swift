import EtcdBase
import EtcdNetwork
import EtcdSystem

/// What the HTTP/1.1 client's connections of one loop share. Loop's thread.
@safe
package final class HTTP1ClientContext {
    package let loop: EventLoop
    package let limits: HTTP1ClientLimits
    private let dialer: Dialer
    private let proxies: ProxyRules
    /// Every connection reads into it; its contents last until the read is dealt with.
    let readBuffer: UnsafeMutableRawBufferPointer
    /// The owner lowers this while it cannot pass the responses on.
    package var readBytesMax: Int = .max
    private let resolver: Resolver

    package init(_ loop: EventLoop, limits: HTTP1ClientLimits = HTTP1ClientLimits(), dialer: Dialer = .plain, proxies: ProxyRules = .environment) {
        self.loop = loop
        self.limits = limits
        self.dialer = dialer
        self.proxies = proxies
        resolver = Resolver(loop)
        unsafe readBuffer = .allocate(byteCount: 128 << 10, alignment: 16)
    }

    deinit { unsafe readBuffer.deallocate() }

    /// Names the web proxy through which `url` is reached, for the end of an error message. Empty for a direct connection.
    package func proxyNote(for url: TransportURL) -> String { proxies.note(for: url) }

    /// The way to a server. `forwarder` is the proxy that takes the requests and passes them on, as HTTP proxies do for servers without TLS.
    func route(to url: TransportURL, timeout: Interval) throws(Connector.Failure) -> (connector: Connector, forwarder: ForwardProxy?) {
        func connector(_ place: Connector.Destination.Place, host: String, isSecure: Bool) -> Connector {
            Connector(.init(place, host: host, isSecure: isSecure), dialer: dialer, resolver: resolver, timeout: timeout)
        }
        if url.isUnix { return (connector(.unix(path: url.socketPath), host: url.unixHost, isSecure: url.isTLS), nil) }
        let proxy = try proxies.proxy(for: url.hostAndPort, isSecure: url.isTLS)
        if let proxy, proxy.kind != .socks5, !url.isTLS {
            return (connector(.tcp(proxy.address), host: proxy.address.host, isSecure: proxy.kind == .https), proxy)
        }
        return (connector(.init(url.hostAndPort, through: proxy), host: url.hostAndPort.hostWithoutZone, isSecure: url.isTLS), nil)
    }
}

extension ProxyRules {
    /// See `HTTP1ClientContext.proxyNote`.
    package func note(for url: TransportURL) -> String {
        guard !url.isUnix, let proxy = try? proxy(for: url.hostAndPort, isSecure: url.isTLS) else { return "" }
        return " (through the web proxy \(proxy); to connect directly, add \(url.host) to NO_PROXY)"
    }
}
