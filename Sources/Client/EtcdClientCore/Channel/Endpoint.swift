import EtcdBase

/// Where a member can be reached: "host:port", a URL (http, https), or a unix socket ("unix:path", "unix:///path").
public struct Endpoint: Hashable, Sendable, CustomStringConvertible {
    /// As it was written, without a line end or blanks after it.
    public let text: String
    /// Without scheme: what log lines name.
    package let target: String
    package let isTLS: Bool
    /// It does not say whether to use TLS: it has no scheme, or that of an unprotected unix socket.
    package let isIndifferentToTLS: Bool
    package let place: Place

    package enum Place: Hashable, Sendable {
        case tcp(host: String, port: UInt16)
        case unix(path: String)
        /// Can't be connected to, and why.
        case malformed(String)
    }

    /// Never fails: an endpoint that makes no sense is one that can't be connected to, with the reason in the error.
    public init(_ text: String) {
        // A value from a file or a Kubernetes secret often ends with a line end.
        let text: String = String(text[..<(text.lastIndex { !$0.isWhitespace }.map(text.index(after:)) ?? text.startIndex)])
        self.text = text
        let parts = Endpoint.split(String(text.trimmingPrefix(while: \.isWhitespace)))
        isTLS = parts.scheme == "https" || parts.scheme == "unixs"
        isIndifferentToTLS = parts.scheme.isEmpty || parts.scheme == "unix"
        target = parts.rest
        if parts.scheme == "unix" || parts.scheme == "unixs" {
            place = .unix(path: parts.rest)
        } else {
            place = Endpoint.place(parts.rest, isURL: !parts.scheme.isEmpty)
        }
    }

    /// As it was written.
    public var description: String { text }

    /// The value of `:authority`.
    package var authority: String {
        if case .tcp(let host, let port) = place { HostAndPort(host, port).authority } else { "localhost" }
    }

    /// The name or numeric address that a server's certificate has to be valid for. That of a unix socket is the last part of its path
    /// up to a colon, as in etcd's client.
    package var host: String {
        switch place {
        case .tcp(let host, let port): HostAndPort(host, port).hostWithoutZone
        case .unix(let path): String((path.split(separator: "/").last ?? "localhost").prefix { $0 != ":" })
        case .malformed: ""
        }
    }

    private static func split(_ text: String) -> (scheme: String, rest: String) {
        for scheme in ["http", "https", "unix", "unixs"] {
            if text.lowercased().hasPrefix(scheme + "://") { return (scheme, String(text.dropFirst(scheme.count + 3))) }
            if scheme.hasPrefix("unix"), text.hasPrefix(scheme + ":") { return (scheme, String(text.dropFirst(scheme.count + 1))) }
        }
        return ("", text)
    }

    private static func place(_ text: String, isURL: Bool) -> Place {
        let address = TransportURL.server(in: text[...]).text
        if let found = isURL ? HostAndPort(inURL: address) : HostAndPort(address), !address.hasSuffix(":") {
            return .tcp(host: found.host.isEmpty ? "127.0.0.1" : found.host, port: found.port)
        }
        guard let colon = address.lastIndex(of: ":"), address.hasPrefix("[") == address[..<colon].hasSuffix("]") else {
            return .malformed("dial tcp: address \(address): missing port in address")
        }
        if !address.hasPrefix("["), address[..<colon].contains(":") { return .malformed("dial tcp: address \(address): too many colons in address") }
        let digits = address[colon...].dropFirst()
        return .malformed(UInt16(digits) == nil ? "dial tcp: address \(digits): invalid port" : "dial tcp: address \(address): invalid host")
    }
}
