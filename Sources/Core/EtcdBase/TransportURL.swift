/// An address to listen on or to advertise, in the forms that etcd allows: a scheme and host:port, or a unix socket.
package struct TransportURL: Hashable, Sendable {
    package enum Scheme: String, Sendable {
        case http, https, unix, unixs
    }

    package let scheme: Scheme
    /// Without the brackets of an IPv6 address; for unix sockets everything after the scheme.
    package let host: String
    /// 0 for unix sockets.
    package let port: UInt16

    package var isTLS: Bool { scheme == .https || scheme == .unixs }
    package var isUnix: Bool { scheme == .unix || scheme == .unixs }

    /// The path of a unix socket.
    package var socketPath: String { String(decoding: PercentEncoding.decoded(host.utf8), as: UTF8.self) }

    /// What the certificate behind a unix socket has to be valid for, as in etcd: `localhost` for `unixs://localhost:2380`.
    package var unixHost: String { String((socketPath.split(separator: "/").last ?? "localhost").prefix { $0 != ":" }) }

    /// Requires a URL that is not of a unix socket.
    package var hostAndPort: HostAndPort { HostAndPort(host, port) }

    /// host:port, with brackets around an IPv6 address.
    package var address: String { isUnix ? host : hostAndPort.description }

    package var text: String { "\(scheme.rawValue)://\(isUnix ? host : hostAndPort.urlText)" }

    /// A login, a query and a fragment mean nothing to etcd, and are dropped.
    package init(_ text: String) throws(TransportURLError) {
        let trimmed = String(text.trimmingPrefix { $0 == " " || $0 == "\t" }.reversed().drop { $0 == " " || $0 == "\t" }.reversed())
        let parts = trimmed.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let scheme = Scheme(rawValue: parts[0].lowercased()) else {
            throw TransportURLError(reason: "URL scheme must be http, https, unix, or unixs: \(trimmed)")
        }
        self.scheme = scheme
        let hasSlashes = parts[1].hasPrefix("//")
        let rest = parts[1].dropFirst(hasSlashes ? 2 : 0)
        if scheme == .unix || scheme == .unixs {
            guard !rest.isEmpty else { throw TransportURLError(reason: "URL has no socket path: \(trimmed)") }
            host = String(rest)
            port = 0
            return
        }
        guard hasSlashes else { throw TransportURLError(reason: "URL has no host: \(trimmed)") }
        let (server, hasPath) = TransportURL.server(in: rest)
        guard let address = HostAndPort(inURL: server) else {
            throw TransportURLError(reason: "URL address does not have the form \"host:port\": \(trimmed)")
        }
        guard !hasPath else { throw TransportURLError(reason: "URL must not contain a path: \(trimmed)") }
        host = address.host
        port = address.port
    }

    /// The host and port in what follows `scheme://`.
    package static func server(in rest: Substring) -> (text: Substring, hasPath: Bool) {
        let authority = rest.prefix { $0 != "/" && $0 != "?" && $0 != "#" }
        return (authority.lastIndex(of: "@").map { authority[$0...].dropFirst() } ?? authority, rest[authority.endIndex...].hasPrefix("/"))
    }

    /// A comma-separated list without duplicates, sorted by text.
    package static func list(_ text: String) throws(TransportURLError) -> [TransportURL] {
        var urls: [TransportURL] = []
        for part in text.split(separator: ",") {
            let url = try TransportURL(String(part))
            if !urls.contains(url) { urls.append(url) }
        }
        return urls.ordered { $0.text < $1.text }
    }
}

/// Why a text is not a valid URL, in etcd's words where etcd has a message for it.
package struct TransportURLError: Error, Equatable, CustomStringConvertible {
    package let reason: String
    package var description: String { reason }

    package init(reason: String) { self.reason = reason }
}
