import EtcdBase
import EtcdPlatform

/// What a plain request tells of where it comes from: the host name under which it was sent, and the web page that has sent it.
package struct RequestSource: Hashable, Sendable {
    /// The field Host, with its port.
    package let host: String
    package let origin: String?
    /// The field Sec-Fetch-Site, which browsers send only with TLS and to loopback addresses.
    package let site: String?
    /// A browser has sent it for a page. Browsers name the origin in every request but a GET or HEAD.
    package let isOfPage: Bool
    /// Also a GET or HEAD, of which only the field User-Agent tells. Some browsers let a page change that.
    package let isOfBrowser: Bool

    package init(_ head: borrowing RequestHead) {
        host = String(decoding: head.host.array, as: UTF8.self)
        origin = head.text(of: "origin")
        site = head.text(of: "sec-fetch-site")
        let agent: String = head.text(of: "user-agent") ?? ""
        // Libraries for WebSockets name an origin too.
        let isOfLibrary: Bool = head.asksForWebSocket && !agent.hasPrefix("Mozilla/")
        isOfPage = origin != nil && !isOfLibrary || site != nil
        // PowerShell and monitoring services begin their names as browsers do.
        isOfBrowser = isOfPage || agent.hasPrefix("Mozilla/") && !agent.contains("PowerShell/") && !agent.contains("(compatible;")
    }

    /// In lower case, without the port.
    package var hostName: String { Self.withoutPort(host).lowercased() }

    /// A page of another site has sent it. `site` counts first: it is also right behind a reverse proxy that changes the host.
    package var isForeign: Bool { site.map { $0 != "same-origin" && $0 != "none" } ?? Self.isForeign(origin, to: host, site: nil) }

    /// Nobody outside can make the host name lead to this server (DNS rebinding). That holds for addresses and `localhost`. Names that public
    /// DNS cannot have, such as those of containers, count only for programs: another machine of the local network may answer for them.
    package var hasLocalHost: Bool {
        let name: String = hostName
        if name.isEmpty || name == "localhost" || SocketAddress(numericHost: name, port: 0) != nil { return true }
        guard !isOfPage else { return false }
        guard let dot = name.lastIndex(of: ".") else { return true }
        let domain: Substring = name[dot...].dropFirst()
        // Docker appends the name of the network, which Compose makes with an underscore.
        return ["localhost", "local", "internal", "svc"].contains(domain) || domain.contains("_")
    }

    package static func withoutPort(_ host: String) -> String {
        if host.hasPrefix("["), let end = host.firstIndex(of: "]") { return String(host[host.index(after: host.startIndex)..<end]) }
        return String(host.prefix { $0 != ":" })
    }

    package static func name(ofPage origin: String?) -> String { origin.map { "a web page of \($0)" } ?? "a web page of another site" }

    package static func isForeign(_ origin: String?, to host: String, site: String?) -> Bool {
        guard let origin else { return site == "cross-site" || site == "same-site" }
        for scheme in ["http://", "https://"] where origin.hasPrefix(scheme) {
            return origin.dropFirst(scheme.utf8.count).lowercased() != host.lowercased()
        }
        return true
    }
}
