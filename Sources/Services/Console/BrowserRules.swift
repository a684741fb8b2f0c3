import EtcdBase
import EtcdHTTP
import EtcdSystem
import Gateway

/// What the console demands beyond `SiteRules`, and what a browser lets its page do. `--cors` and a star in `--host-whitelist` have no effect
/// here, and every request is taken for a browser's.
struct BrowserRules {
    private static let policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
        + "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

    private static let common = [
        ("Content-Security-Policy", policy), ("X-Content-Type-Options", "nosniff"), ("X-Frame-Options", "DENY"),
        // With no-referrer, a browser may send the page's own requests with the origin "null".
        ("Referrer-Policy", "same-origin"), ("Cross-Origin-Opener-Policy", "same-origin"), ("Cross-Origin-Resource-Policy", "same-origin"),
    ]

    /// A browser asks each time whether a file has changed, so that it never mixes those of two releases.
    let fieldsOfFiles = ResponseFields(common + [("Cache-Control", "no-cache")])
    /// With X-Accel-Buffering, nginx passes on each event of a watch at once.
    let fieldsOfAPI = ResponseFields(common + [("Cache-Control", "no-store"), ("X-Accel-Buffering", "no")])

    private let sites: SiteRules
    private let isForLoopback: Bool

    init(_ settings: ConsoleSettings, _ sites: SiteRules) {
        self.sites = sites
        isForLoopback = settings.sessions != nil
    }

    /// Any port is accepted, because containers publish theirs under other numbers.
    func refusal(ofHost host: String, isSecure: Bool) -> PlainAnswer? {
        let name = RequestSource.withoutPort(host).lowercased()
        let address = SocketAddress(numericHost: name, port: 0)
        guard name != "localhost", address?.isLoopback != true else { return nil }
        guard isForLoopback else { return isSecure || address != nil ? nil : sites.refusal(ofHostName: name) }
        return SiteRules.misdirected("the console is not served under the host name \"\(name)\": open the address that etcdctl has printed")
    }

    /// Another site may link to the console, and load none of its files.
    func refusal(ofPage head: borrowing RequestHead, isForFile: Bool) -> PlainAnswer? {
        let source: RequestSource = RequestSource(head)
        let followsLink: Bool = source.origin == nil && head.text(of: "sec-fetch-mode") == "navigate"
        guard source.isForeign, !(isForFile && followsLink), !isOwnPage(head, source, isForFile: isForFile) else { return nil }
        let text: String =
            "\(RequestSource.name(ofPage: source.origin)) may not use the console at "
            + "\(source.host). If a reverse proxy without TLS is in front, list its host name in --host-whitelist"
        return Failure.answer(GRPCCode.permissionDenied, text)
    }

    /// Behind a reverse proxy that changes the host, a browser without TLS does not say that the page is the console's own. The page says so in
    /// `X-Etcd-Page`, which another site could add only after a preflight request. Its host name must be a known one, because of DNS rebinding.
    /// A request for a script cannot have that field, but a browser keeps the answer from other sites.
    private func isOwnPage(_ head: borrowing RequestHead, _ source: RequestSource, isForFile: Bool) -> Bool {
        guard source.site == nil, let origin = source.origin, origin.hasPrefix("http://") else { return false }
        guard isForFile || head.text(of: "x-etcd-page") == origin else { return false }
        return refusal(ofHost: String(origin.dropFirst("http://".utf8.count)), isSecure: false) == nil
    }

    /// A browser adds `X-Etcd-Console` for another site only after a preflight request, and none is ever granted.
    func refusal(ofCaller head: borrowing RequestHead) -> PlainAnswer? {
        guard head.text(of: "x-etcd-console")?.isEmpty != false else { return nil }
        return Failure.answer(
            GRPCCode.permissionDenied, "the header X-Etcd-Console is missing: this API is for the console's page; programs use /v3/")
    }
}
