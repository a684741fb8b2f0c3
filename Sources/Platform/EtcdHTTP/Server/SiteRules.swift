import EtcdBase

/// Keeps the pages of other sites away from a server, unless the operator has listed them. These rules hold at every listener of every program.
///
/// A page can send requests to any address that its browser reaches (CVE-2018-1098). It can also have its own host name point to the server, so
/// that the browser takes both for one site (DNS rebinding, CVE-2018-1099). gRPC calls are not looked at: no browser makes one without a
/// preflight request, or without TLS.
package struct SiteRules: Sendable {
    /// Where the lists come from, for the advice in a refusal.
    package enum Settings: Sendable { case ofMember, ofProxy, variables, none }

    private let settings: Settings
    /// Nil: all.
    package var origins: [String]?
    /// The names under which browsers are served without TLS, beside addresses and `localhost`. In lower case.
    private let hostNames: [String]
    private let allowsAllHosts: Bool
    /// As in etcd, a `--host-whitelist` without a star also limits programs. Empty: there is no such list.
    private let onlyHosts: [String]
    /// False where the paths are the users' own, so that `/version` may hold data.
    package var hasStatusPages: Bool = true

    /// `cors` and `hostWhitelist`: as they were given, so empty by default. `ownNames`: those of the server's URLs.
    ///
    /// A star allows all hosts only if it stands alone. Beside names, it lifts no more than etcd's own check.
    package init(cors: [String] = [], hostWhitelist: [String] = [], ownNames: [String] = [], from settings: Settings = .ofMember) {
        self.settings = settings
        let hosts: [String] = hostWhitelist.filter { !$0.isEmpty }.map { $0.lowercased() }
        origins = cors.contains("*") ? nil : cors.filter { !$0.isEmpty }
        hostNames = ownNames.map { $0.lowercased() } + hosts
        allowsAllHosts = !hosts.isEmpty && hosts.allSatisfy { $0 == "*" }
        onlyHosts = hosts.contains("*") ? [] : hosts
    }

    /// Nil for a program's request, and for one that the rules allow.
    package func refusal(ofBrowser head: borrowing RequestHead, isSecure: Bool) -> PlainAnswer? {
        guard RequestSource.mayBeOfBrowser(head), !isStatusRequest(head) else { return nil }
        let source: RequestSource = RequestSource(head)
        // A listed page has its own host name in its origin, so it has rebound none.
        guard let origins, !origins.contains(where: { $0 == source.origin }) else { return nil }
        if source.isForeign { return refusal(ofPage: source.origin, at: source.host) }
        if let page = source.foreignReferrer(head), !origins.contains(page) { return refusal(ofPage: page, at: source.host) }
        // With TLS, a foreign name lacks the certificate.
        guard !isSecure, !allowsAllHosts, source.isOfBrowser, !source.hasLocalHost else { return nil }
        return refusal(ofHostName: source.hostName)
    }

    /// For a browser without TLS, under a name that is no address.
    package func refusal(ofHostName name: String) -> PlainAnswer? {
        // `*.example.com` stands for all names below that domain.
        guard !hostNames.contains(where: { $0 == name || $0.hasPrefix("*.") && name.hasSuffix($0.dropFirst()) }) else { return nil }
        let remedy: String = advice(flag: "host-whitelist", variable: "HOST_WHITELIST", "'*,\(name)'").map { ", or set \($0)" } ?? ""
        let compose: String = settings == .none ? "" : " (with Docker Compose: ETCD_HOSTS=\(name))"
        return Self.misdirected("the host name \"\(name)\" is not known here: use an IP address or TLS\(remedy)\(compose)")
    }

    private func advice(flag: String, variable: String, _ value: String) -> String? {
        switch settings {
        case .ofMember: "--\(flag) \(value) or ETCD_\(variable)"
        case .ofProxy: "--\(flag) \(value) or ETCD_PROXY_\(variable)"
        case .variables: "ETCD_\(variable)=\(value)"
        case .none: nil
        }
    }

    /// etcd's check of `--host-whitelist`, for requests without TLS to a port for clients.
    package func refusal(ofUnlistedHost head: borrowing RequestHead) -> PlainAnswer? {
        guard !onlyHosts.isEmpty else { return nil }
        let name: String = RequestSource(head).hostName
        guard !onlyHosts.contains(name) else { return nil }
        return Self.misdirected(
            "the host name \"\(name)\" is not one of --host-whitelist (\(onlyHosts.joined(separator: ","))): add it there, or use TLS")
    }

    /// The health checks, the version and the metrics always answer, because monitoring services imitate browsers. A foreign page cannot read
    /// the answer, since it has no CORS fields.
    package func isStatusRequest(_ head: borrowing RequestHead) -> Bool {
        guard hasStatusPages, head.methodText.equals("GET") || head.methodText.equals("HEAD"), !head.asksForWebSocket else { return false }
        return Self.isStatusPath(String(decoding: head.target.array.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self))
    }

    /// These pages hold no keys.
    package static func isStatusPath(_ path: String) -> Bool {
        if ["/health", "/livez", "/readyz", "/ready", "/faults", "/version", "/metrics", "/proxy/health", "/proxy/metrics"].contains(path) {
            return true
        }
        return ["/livez/", "/readyz/"].contains { path.hasPrefix($0) && path.dropFirst($0.count).allSatisfy { $0.isLetter || $0 == "_" } }
    }

    package static func misdirected(_ text: String) -> PlainAnswer {
        let headers: [(String, String)] = [("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")]
        return PlainAnswer(status: 421, headers: headers, body: Bytes(text + "\n"))
    }

    /// In the form of the JSON gateway's errors.
    private func refusal(ofPage origin: String?, at host: String) -> PlainAnswer {
        let remedy: String = advice(flag: "cors", variable: "CORS", "ORIGIN").map { "to allow it, set \($0)" } ?? "this port serves no web pages"
        var text = ByteBuffer()
        text.append("{\"code\":\(GRPCCode.permissionDenied),\"message\":")
        text.append(jsonString: "\(RequestSource.name(ofPage: origin)) may not send requests to \(host): \(remedy)")
        text.append("}")
        return PlainAnswer(status: 403, headers: [("Content-Type", "application/json")], body: Bytes(text.freeze()))
    }
}

/// The gate of a server that needs no other. It sends no CORS fields.
package final class SiteGate: RequestGate {
    private let rules: SiteRules

    package init(_ rules: SiteRules = SiteRules(from: .none)) { self.rules = rules }

    package func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission {
        Admission(answer: rules.refusal(ofBrowser: head, isSecure: isSecure))
    }
}
