import EtcdBase
import EtcdSystem

/// Which servers are reached through which proxy: the variables HTTP_PROXY, HTTPS_PROXY and NO_PROXY, by the rules of Go's package `httpproxy`.
package struct ProxyRules: Sendable {
    /// An entry of NO_PROXY. Without a port it counts for all.
    private enum Exception: Sendable {
        case everything
        case network([UInt8], bits: Int)
        case address([UInt8], port: UInt16?)
        /// The names below it, and with `includesItself` the domain too.
        case domain(String, includesItself: Bool, port: UInt16?)
    }

    private var plain: Result<ForwardProxy?, Connector.Failure> = .success(nil)
    private var secure: Result<ForwardProxy?, Connector.Failure> = .success(nil)
    private var exceptions: [Exception] = []
    private var exemptsLoopback = false

    /// As the environment of this process says.
    package static let environment = ProxyRules(variable: environmentVariable)
    /// No proxy at all.
    package static let direct = ProxyRules { _ in nil }

    /// One proxy for every server.
    package init(always proxy: ForwardProxy) { (plain, secure) = (.success(proxy), .success(proxy)) }

    /// A name in capitals wins over the same in lower case, unless its value is empty.
    package init(variable: (String) -> String?) {
        func setting(_ name: String) -> (name: String, value: String)? {
            [name, name.lowercased()].map { (name: $0, value: variable($0) ?? "") }.first { !$0.value.isEmpty }
        }
        func proxy(_ name: String) -> Result<ForwardProxy?, Connector.Failure> {
            guard let (name, value) = setting(name) else { return .success(nil) }
            if let proxy = ForwardProxy(value) { return .success(proxy) }
            // The value may hold a password.
            return .failure(.proxy("the variable \(name) is not a proxy's URL: write http://[user:password@]host:port, or unset it"))
        }
        plain = proxy("HTTP_PROXY")
        secure = proxy("HTTPS_PROXY")
        let entries = (setting("NO_PROXY")?.value ?? "").lowercased().split(separator: ",")
        exceptions = entries.compactMap { Self.exception($0.filter { !$0.isWhitespace }[...]) }
        exemptsLoopback = true
    }

    private static func exception(_ entry: Substring) -> Exception? {
        if entry == "*" { return .everything }
        let parts = entry.split(separator: "/")
        if parts.count == 2, let bytes = SocketAddress(numericHost: String(parts[0]), port: 0)?.hostBytes, let bits = Int(parts[1]) {
            return (0...8 * bytes.count).contains(bits) ? .network(bytes, bits: bits) : nil
        }
        let withPort = HostAndPort(entry)
        let (host, port) = (withPort?.host ?? String(entry), withPort?.port == 0 ? nil : withPort?.port)
        if let address = SocketAddress(numericHost: host, port: 0) { return .address(address.hostBytes, port: port) }
        let domain = host.dropFirst(host.hasPrefix("*.") ? 2 : host.hasPrefix(".") ? 1 : 0)
        return domain.isEmpty ? nil : .domain(String(domain), includesItself: domain.count == host.count, port: port)
    }

    /// The proxy for HTTP/1.1 to a server; nil: none.
    package func proxy(for server: HostAndPort, isSecure: Bool) throws(Connector.Failure) -> ForwardProxy? {
        isExempt(server) ? nil : try (isSecure ? secure : plain).get()
    }

    /// The same for gRPC. As in grpc-go, HTTPS_PROXY counts also for servers without TLS, and the proxy itself is reached without TLS.
    package func proxyForGRPC(to server: HostAndPort) throws(Connector.Failure) -> ForwardProxy? {
        var proxy = try proxy(for: server, isSecure: true)
        if proxy?.kind == .https { proxy?.kind = .http }
        return proxy
    }

    /// Names are not resolved for this.
    private func isExempt(_ server: HostAndPort) -> Bool {
        let host = server.host.lowercased()
        let address = SocketAddress(numericHost: host, port: 0)
        if exemptsLoopback, host == "localhost" || address?.isLoopback == true { return true }
        let own = address?.hostBytes ?? []
        return exceptions.contains { exception in
            switch exception {
            case .everything: true
            case .network(let bytes, let bits):
                own.count == bytes.count && (0..<bits).allSatisfy { (own[$0 / 8] ^ bytes[$0 / 8]) & (0x80 >> ($0 % 8)) == 0 }
            case .address(let bytes, let port): own == bytes && (port == nil || port == server.port)
            case .domain(let domain, let includesItself, let port):
                (host.hasSuffix("." + domain) || includesItself && host == domain) && (port == nil || port == server.port)
            }
        }
    }
}
