/// A name or numeric address together with a port, and how the two are written.
package struct HostAndPort: Hashable, Sendable, CustomStringConvertible {
    /// An IPv6 address has no brackets, and may end with `%` and its zone.
    package var host: String
    package var port: UInt16

    package init(_ host: String, _ port: UInt16) {
        self.host = host
        self.port = port
    }

    /// From `host:port` or `[host]:port`. As in Go, the host may be empty, and an empty port is 0.
    package init?(_ text: Substring) {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        let digits = text[colon...].dropFirst()
        guard digits.allSatisfy({ $0.isASCII && $0.isNumber }), let port = digits.isEmpty ? 0 : UInt16(digits) else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]"), host.count > 2 {
            host = host.dropFirst().dropLast()
        } else if host.contains(":") {
            return nil
        }
        guard !host.contains(where: { $0.isWhitespace || $0 == "[" || $0 == "]" }) else { return nil }
        self.init(String(host), port)
    }

    /// The same within a URL, where a zone follows `%25` (RFC 6874).
    package init?(inURL text: Substring) {
        self.init(text)
        let parts = host.split(separator: "%", maxSplits: 1)
        if host.contains(":"), parts.count == 2, parts[1].hasPrefix("25"), parts[1].count > 2 { host = "\(parts[0])%\(parts[1].dropFirst(2))" }
    }

    package var description: String { joined(host) }

    /// As a part of a URL.
    package var urlText: String { joined(host.contains(":") ? host.split(separator: "%", maxSplits: 1).joined(separator: "%25") : host) }

    /// As another machine is told, in `Host` or `:authority`. A zone means nothing there (RFC 6874 §4).
    package var authority: String { joined(hostWithoutZone) }

    package var hostWithoutZone: String { host.contains(":") ? String(host.prefix { $0 != "%" }) : host }

    private func joined(_ host: String) -> String { (host.contains(":") ? "[\(host)]" : host) + ":\(port)" }
}
