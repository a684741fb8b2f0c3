import EtcdBase
import EtcdHTTP

/// Which web pages may send requests, and under which host names. It protects members that a browser can reach and strangers cannot,
/// such as one on the developer's own machine.
struct AccessRules {
    private var origins: [(name: String, fields: ResponseFields)]
    private var forAll: ResponseFields?
    private let hosts: [String]
    private let accessV2: PageAccessV2
    private var sites: SiteRules?

    init(_ settings: GatewaySettings) {
        origins = settings.corsOrigins.map { ($0, AccessRules.fields($0)) }
        forAll = settings.corsOrigins.isEmpty && settings.sites?.origins == nil ? AccessRules.fields("*") : nil
        hosts = settings.hostWhitelist.map { $0.lowercased() }
        accessV2 = settings.pageAccessV2
        sites = settings.sites
    }

    /// The same rules with this origin, if they name none.
    func naming(_ origin: String?) -> AccessRules {
        guard let origin, origins.isEmpty else { return self }
        var rules: AccessRules = self
        rules.origins = [(origin, AccessRules.fields(origin))]
        rules.forAll = nil
        rules.sites?.origins?.append(origin)
        return rules
    }

    private static func fields(_ origin: String) -> ResponseFields {
        ResponseFields([
            ("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"), ("Access-Control-Allow-Origin", origin),
            ("Access-Control-Allow-Headers", "accept, content-type, authorization"),
        ])
    }

    /// What tells a browser that the page which sends the request may read the response (http.tsv).
    func fields(for head: borrowing RequestHead) -> ResponseFields? {
        if let forAll { return forAll }
        return namedFields(for: head)
    }

    /// The same for the v2 API.
    func fieldsV2(for head: borrowing RequestHead) -> ResponseFields? { accessV2 == .denied ? namedFields(for: head) : fields(for: head) }

    /// The same for pages that `--cors` names.
    private func namedFields(for head: borrowing RequestHead) -> ResponseFields? {
        guard !origins.isEmpty, let origin = head.text(of: "origin") else { return nil }
        return origins.first { $0.name == origin }?.fields
    }

    // MARK: Host names

    /// A page can have its own host name point to this member, so that the browser takes both for one site (DNS rebinding,
    /// CVE-2018-1099). Such a request still names the page's host.
    func refusal(ofHostOf head: borrowing RequestHead) -> PlainAnswer? {
        guard !hosts.isEmpty else { return sites?.refusal(ofHost: RequestSource(head)) }
        let name = RequestSource.withoutPort(text(head.host)).lowercased()
        guard !hosts.contains(name) else { return nil }
        return PlainAnswer(
            status: 421, headers: [("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")],
            body: Bytes("the host name \"\(name)\" is not one of --host-whitelist (\(hosts.joined(separator: ","))): add it there, or use TLS\n"))
    }

    // MARK: Pages

    func refusal(ofForeignPage head: borrowing RequestHead) -> PlainAnswer? { sites?.refusal(ofPage: RequestSource(head)) }

    /// Browsers ask (by OPTIONS) before a page may send JSON to another site, and not before it sends a form or plain text. So a form
    /// on any page could write to a member (CVE-2018-1098). What such a page sends without having asked is refused, unless --cors names
    /// its origin. Programs such as curl, which send the same content type, name no origin. Browsers do not ask before a page opens a WebSocket
    /// to another site either.
    func refusal(ofPage head: borrowing RequestHead) -> PlainAnswer? {
        let origin = head.text(of: "origin")
        let site = head.text(of: "sec-fetch-site")
        // Programs send neither.
        guard origin != nil || site != nil else { return nil }
        guard RequestSource.isForeign(origin, to: text(head.host), site: site) else { return nil }
        guard head.asksForWebSocket || AccessRules.isSentUnasked(head.text(of: "content-type")) else { return nil }
        if let origin, origins.contains(where: { $0.name == origin }) { return nil }
        let deed =
            head.asksForWebSocket
            ? "opened a WebSocket, which any page can do: "
            : "sent this as a form or as plain text, which any page can do: send it as application/json, or "
        return Failure.answer(7, "\(RequestSource.name(ofPage: origin)) \(deed)name the page's origin in --cors")
    }

    /// For the v2 API, whose every write can be a form: a page writes only if `--cors` names its origin or `*`. The console has paths of its
    /// own, so a page that claims to come from here has changed what its name stands for. What a page reads, the browser keeps from it
    /// without `fieldsV2`.
    func refusal(ofWritingPage head: borrowing RequestHead) -> PlainAnswer? {
        guard accessV2 != .readAndWrite, !head.methodText.equals("GET"), !head.methodText.equals("HEAD") else { return nil }
        let origin = head.text(of: "origin")
        guard origin != nil || RequestSource.isForeign(nil, to: "", site: head.text(of: "sec-fetch-site")) else { return nil }
        if let origin, origins.contains(where: { $0.name == origin }) { return nil }
        return Failure.answer(7, "\(RequestSource.name(ofPage: origin)) may not write by the v2 API: name the page's origin in --cors")
    }

    /// Whether the owner of the connection has sent the request for itself. A browser shows its certificate for the requests of any page, also of
    /// those that `--cors` names, and a reverse proxy shows its own for all of its clients (CVE-2018-16886).
    static func isOwnRequest(_ head: borrowing RequestHead) -> Bool {
        guard head.text(of: "x-forwarded-for") == nil, head.text(of: "forwarded") == nil, head.text(of: "via") == nil else { return false }
        let source: RequestSource = RequestSource(head)
        // A certificate comes only with TLS, so a page without it has another origin.
        guard source.origin?.hasPrefix("http://") != true else { return false }
        guard source.origin == nil, source.site == nil else {
            return !source.isForeign && !RequestSource.isForeign(source.origin, to: source.host, site: source.site)
        }
        // Old browsers post a form without naming its page.
        return head.text(of: "user-agent")?.hasPrefix("Mozilla/") != true || !isSentUnasked(head.text(of: "content-type"))
    }

    /// The content types of Fetch's "CORS-safelisted request-header". A request without a content type is treated the same.
    private static func isSentUnasked(_ contentType: String?) -> Bool {
        let type = (contentType ?? "").prefix { $0 != ";" }.filter { $0 != " " && $0 != "\t" }.lowercased()
        return ["", "application/x-www-form-urlencoded", "multipart/form-data", "text/plain"].contains(type)
    }

    private func text(_ bytes: RawSpan) -> String { String(decoding: bytes.array, as: UTF8.self) }
}
