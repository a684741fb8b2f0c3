import EtcdBase

/// The web pages and host names that an operator has named. All others are refused, whatever the path. gRPC calls are not looked at: no browser
/// makes one without a preflight request, or without TLS.
package struct SiteRules: Sendable {
    /// Whose host names are checked.
    package enum Scope: Sendable {
        case browsers, all

        /// From `--refuse-foreign-sites` and `--enable-ui`; nil without both.
        package init?(refusesForeignSites: Bool, hasConsole: Bool) {
            guard refusesForeignSites || hasConsole else { return nil }
            self = refusesForeignSites ? .all : .browsers
        }
    }

    private var scope: Scope = .all
    /// Nil: all.
    package var origins: [String]?
    /// Beside the local ones (`RequestSource.hasLocalHost`), in lower case. Nil: all.
    package var hostNames: [String]?

    /// `cors` and `hostWhitelist`: as they were given, so empty by default. `ownNames`: those of the server's URLs.
    ///
    /// A star names all hosts only if it stands alone. Beside names, it lifts no more than etcd's own check.
    package init(cors: [String], hostWhitelist: [String], ownNames: [String] = []) {
        origins = cors.contains("*") ? nil : cors
        let namesAll: Bool = !hostWhitelist.isEmpty && hostWhitelist.allSatisfy { $0 == "*" }
        hostNames = namesAll ? nil : (ownNames + hostWhitelist).map { $0.lowercased() }
    }

    package func applied(to scope: Scope) -> SiteRules {
        var rules: SiteRules = self
        rules.scope = scope
        return rules
    }

    package func refusal(of source: RequestSource, isSecure: Bool) -> PlainAnswer? {
        (isSecure ? nil : refusal(ofHost: source)) ?? refusal(ofPage: source)
    }

    /// For requests without TLS. With it, a foreign name lacks the certificate.
    package func refusal(ofHost source: RequestSource) -> PlainAnswer? {
        guard let hostNames, scope == .all || source.isOfBrowser, !source.hasLocalHost else { return nil }
        let name: String = source.hostName
        guard !Self.names(hostNames, name) else { return nil }
        let text: String =
            "the host name \"\(name)\" is not known here: use an IP address or TLS, or start the server with --host-whitelist '*,\(name)' "
            + "(with Docker Compose: ETCD_HOSTS=\(name))\n"
        return PlainAnswer(
            status: 421, headers: [("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")], body: Bytes(text))
    }

    /// `*.example.com` stands for all names below that domain.
    package static func names(_ hostNames: [String], _ name: String) -> Bool {
        hostNames.contains { $0 == name || $0.hasPrefix("*.") && name.hasSuffix($0.dropFirst()) }
    }

    package func refusal(ofPage source: RequestSource) -> PlainAnswer? {
        guard let origins, source.isForeign, !origins.contains(where: { $0 == source.origin }) else { return nil }
        return Self.refusal(ofPage: source, advice: "name its origin in --cors (with Docker Compose: ETCD_CORS)")
    }

    /// In the form of the JSON gateway's errors.
    package static func refusal(ofPage source: RequestSource, advice: String) -> PlainAnswer {
        var text = ByteBuffer()
        text.append("{\"code\":\(GRPCCode.permissionDenied),\"message\":")
        text.append(jsonString: "\(RequestSource.name(ofPage: source.origin)) may not send requests to \(source.host): \(advice)")
        text.append("}")
        return PlainAnswer(status: 403, headers: [("Content-Type", "application/json")], body: Bytes(text.freeze()))
    }
}

/// The gate of a server that needs no other.
package final class SiteGate: RequestGate {
    private let rules: SiteRules

    package init(_ rules: SiteRules) { self.rules = rules }

    package func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission {
        Admission(answer: rules.refusal(of: RequestSource(head), isSecure: isSecure))
    }
}
