import EtcdBase
import EtcdSystem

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
        // Sec-Fetch-Mode alone is no sign, because Node.js sends it.
        isOfPage = origin != nil && !isOfLibrary || site != nil || head.text(of: "sec-fetch-dest") != nil
        // PowerShell and monitoring services begin their names as browsers do.
        isOfBrowser = isOfPage || agent.hasPrefix("Mozilla/") && !agent.contains("PowerShell/") && !agent.contains("(compatible;")
    }

    /// False for nearly all requests of programs. It makes no strings.
    static func mayBeOfBrowser(_ head: borrowing RequestHead) -> Bool {
        for field in head.fields {
            let (name, value) = (head.span(field.name), head.span(field.value))
            if name.equals("origin") || name.equals("sec-fetch-site") || name.equals("sec-fetch-dest") { return true }
            if name.equals("user-agent"), value.byteCount >= 8, value._extracting(unchecked: 0, count: 8).equals("Mozilla/") { return true }
        }
        return false
    }

    /// Whether a header field is one by which a browser is known. `name` is in lower case.
    package static func isSignOfBrowser(name: String, value: String) -> Bool {
        name == "origin" || name.hasPrefix("sec-fetch-") || name == "user-agent" && value.hasPrefix("Mozilla/")
    }

    /// In lower case, without the port.
    package var hostName: String { Self.withoutPort(host).lowercased() }

    /// A page of another site has sent it. `site` counts first: it is also right behind a reverse proxy that changes the host.
    package var isForeign: Bool { site.map { $0 != "same-origin" && $0 != "none" } ?? Self.isForeign(origin, to: host) }

    /// Without TLS and at other addresses than loopback, a browser's GET names its page only in the field Referer. Returns that page's origin if
    /// it is another site's.
    func foreignReferrer(_ head: borrowing RequestHead) -> String? {
        guard isOfBrowser, origin == nil, site == nil, let referrer = head.text(of: "referer") else { return nil }
        let page: String = referrer.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false).prefix(3).joined(separator: "/")
        return Self.isForeign(page, to: host) ? page : nil
    }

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

    /// Whether the owner of the connection has sent the request for itself. A browser shows its certificate for the requests of any page, also of
    /// those that `--cors` names, and a reverse proxy shows its own for all of its clients (CVE-2018-16886).
    package static func isOfConnectionOwner(_ head: borrowing RequestHead) -> Bool {
        guard head.text(of: "x-forwarded-for") == nil, head.text(of: "forwarded") == nil, head.text(of: "via") == nil else { return false }
        let source: RequestSource = RequestSource(head)
        // A certificate comes only with TLS, so a page without it has another origin.
        guard source.origin?.hasPrefix("http://") != true else { return false }
        guard source.origin == nil, source.site == nil else { return !source.isForeign && !isForeign(source.origin, to: source.host) }
        // Old browsers post a form without naming its page.
        return head.text(of: "user-agent")?.hasPrefix("Mozilla/") != true || !isSentUnasked(head.text(of: "content-type"))
    }

    /// The content types of Fetch's "CORS-safelisted request-header". A request without a content type is treated the same.
    private static func isSentUnasked(_ contentType: String?) -> Bool {
        let type: String = (contentType ?? "").prefix { $0 != ";" }.filter { $0 != " " && $0 != "\t" }.lowercased()
        return ["", "application/x-www-form-urlencoded", "multipart/form-data", "text/plain"].contains(type)
    }

    private static func isForeign(_ origin: String?, to host: String) -> Bool {
        guard let origin else { return false }
        for scheme in ["http://", "https://"] where origin.hasPrefix(scheme) {
            return origin.dropFirst(scheme.utf8.count).lowercased() != host.lowercased()
        }
        return true
    }
}
