import EtcdBase

/// A proxy through which this process reaches servers.
package struct ForwardProxy: Equatable, Sendable, CustomStringConvertible {
    package enum Kind: Sendable {
        case http
        /// An HTTP proxy that is itself reached over TLS.
        case https
        /// RFC 1928. The proxy resolves the server's name.
        case socks5
    }

    struct Login: Equatable, Sendable {
        var user: [UInt8]
        var password: [UInt8]
    }

    package var kind: Kind
    package let address: HostAndPort
    private(set) var login: Login?

    package init(_ server: TransportURL) {
        kind = server.isTLS ? .https : .http
        address = server.hostAndPort
    }

    /// From `[scheme://][user[:password]@]host[:port]`; nil for anything else.
    package init?(_ text: String) {
        let schemes: [(prefix: String, kind: Kind, port: UInt16)] = [
            ("http://", .http, 80), ("https://", .https, 443), ("socks5://", .socks5, 1080), ("socks5h://", .socks5, 1080), ("", .http, 80),
        ]
        guard let scheme = schemes.first(where: { text.lowercased().hasPrefix($0.prefix) }) else { return nil }
        let rest = text.dropFirst(scheme.prefix.count)
        var authority = rest.prefix { $0 != "/" && $0 != "?" && $0 != "#" }
        // With another scheme, or a password that is not encoded, something else would be taken for the host, and appear in messages.
        guard case let path = rest.dropFirst(authority.count), !path.contains("@"), !path.hasPrefix("//") else { return nil }
        if let at = authority.lastIndex(of: "@") {
            let user = authority[..<at].prefix { $0 != ":" }
            let password = authority[user.endIndex..<at].dropFirst()
            login = Login(user: PercentEncoding.decoded(user.utf8), password: PercentEncoding.decoded(password.utf8))
            authority = authority[at...].dropFirst()
        }
        guard let found = HostAndPort(inURL: authority) ?? HostAndPort(inURL: authority + ":"), !found.host.isEmpty else { return nil }
        kind = scheme.kind
        address = HostAndPort(found.host, found.port == 0 ? scheme.port : found.port)
    }

    /// Without the login.
    package var description: String { address.description }

    /// The line `Proxy-Authorization` of a request's head (RFC 7617); empty without a login.
    package var authorizationLine: String {
        guard let login else { return "" }
        return "Proxy-Authorization: Basic \(Base64.text(login.user + ":".utf8 + login.password))\r\n"
    }
}
