import EtcdBase
import EtcdNetwork
import EtcdSystem

package enum Listeners {
    /// One listener for each address. URLs that differ only in whether they use TLS share one, which takes both kinds of clients.
    ///
    /// `credentials` are for URLs with TLS; `flag` is where the URLs come from.
    package static func open(
        _ urls: [TransportURL], _ options: Socket.ListenOptions, _ credentials: TLSCredentials?, flag: String
    ) throws(StartError) -> [Listener] {
        precondition(credentials != nil || !urls.contains(where: \.isTLS), "the flags were checked for certificates")
        var listeners: [Listener] = []
        for url in distinct(urls) {
            let sharing = urls.filter { isSameAddress($0, url) }
            var options = options
            // A port on all IPv6 addresses would take the place of a listener on one of them.
            options.wildcardTakesBothFamilies =
                sharing.contains(where: isIPv6) || url.port == 0 || !urls.contains { $0.port == url.port && isIPv6($0) }
            do {
                listeners.append(
                    try Listener(
                        try address(url), options, credentials: sharing.contains(where: \.isTLS) ? credentials : nil,
                        isTLSOptional: sharing.contains { !$0.isTLS }))
            } catch {
                throw StartError("cannot listen on \(url.text): \(error); choose another --\(flag), or stop what uses it")
            }
        }
        return listeners
    }

    /// The same for one URL.
    package static func open(
        _ url: TransportURL, _ options: Socket.ListenOptions, _ credentials: TLSCredentials?, flag: String
    ) throws(StartError) -> [Listener] {
        try open([url], options, credentials, flag: flag)
    }

    /// What the listeners of this process may have, after the soft limit on open files was raised to the hard one.
    package static func descriptors() throws(StartError) -> DescriptorBudget {
        let limit: Int
        do throws(SystemError) { limit = try DescriptorLimit.raise() } catch { throw StartError("\(error)") }
        guard let budget = DescriptorBudget(limit: limit) else {
            throw StartError("the limit of open files is \(limit), too low to serve: raise it above \(DescriptorBudget.keptBack) (ulimit -n)")
        }
        return budget
    }

    /// Which of the listeners that `open` returns for `urls` serves one of them.
    package static func position(of url: TransportURL, among urls: [TransportURL]) -> Int { distinct(urls).prefix { !isSameAddress($0, url) }.count }

    /// The first URL for each address.
    private static func distinct(_ urls: [TransportURL]) -> [TransportURL] {
        urls.indices.filter { index in !urls[..<index].contains { isSameAddress($0, urls[index]) } }.map { urls[$0] }
    }

    private static func isIPv6(_ url: TransportURL) -> Bool { !url.isUnix && url.host.contains(":") }

    private static func isSameAddress(_ one: TransportURL, _ other: TransportURL) -> Bool {
        func isWildcard(_ url: TransportURL) -> Bool { !url.isUnix && SocketAddress(numericHost: url.host, port: 0)?.isWildcard == true }
        return one.isUnix == other.isUnix && one.port == other.port && (one.host == other.host || isWildcard(one) && isWildcard(other))
    }

    private static func address(_ url: TransportURL) throws(ResolveError) -> SocketAddress {
        if url.isUnix { return .unix(path: url.socketPath) }
        if url.host.isEmpty { return .ipv4(0, port: url.port) }
        let found = try Resolver.resolveNow(url.host, port: url.port)
        // As etcd: a name is listened on at its first address, an IPv4 one if there is any.
        return found.first { if case .ipv4 = $0 { true } else { false } } ?? found[0]
    }
}
