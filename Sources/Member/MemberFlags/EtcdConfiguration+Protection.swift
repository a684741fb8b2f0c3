import CommandLine
import EtcdBase
import EtcdSystem

/// A member does not start if a setting asks for protection that it would not give.
extension EtcdConfiguration {
    /// For a start and a reload. The tools that only read a member's settings do not depend on it.
    package func checkProtection() throws(UsageError) {
        guard let flags = settings else { return }
        for setting in flags.ignored {
            try checkDataDirectory(setting, flags)
            guard let flag = protections(askedBy: setting, flags).first(where: { !$0.isGiven })?.flag else { continue }
            let reason: String =
                switch setting.cause {
                case .besideFile:
                    "only the settings in --config-file apply. Add the key \(FlagSet.key(of: flag)) to that file, or remove this setting"
                case .unknown: "there is no such setting. Write \(Self.spelling(of: flag, flags)), or remove it"
                case .overridden(let how): "\(how). Correct the file"
                }
            throw UsageError("\(setting.label) asks for protection, but would be ignored: \(reason)")
        }
        if servesClientsWithTLS { try checkVerification(clientSecurity, prefix: "", flags) } else { try refuseClientTLS(flags) }
        // A rolling change to TLS gives the members their certificates before their URLs.
        if !runsAsProxy, listenPeerURLs.contains(where: \.isTLS) { try checkVerification(peerSecurity, prefix: "peer-", flags) }
    }

    // MARK: Settings without effect

    private static func asks(_ flag: String, _ flags: FlagSettings) -> Bool {
        let value: FlagValue = flags.setting(flag).value
        return ![.bool(false), .text(""), .list([])].contains(value)
    }

    private static func certificateRules(prefix: String) -> [String] {
        ["cert-allowed-cn", "cert-allowed-hostname", "crl-file"].map { (prefix.isEmpty ? "client-" : prefix) + $0 }
    }

    private func refuseClientTLS(_ flags: FlagSettings) throws(UsageError) {
        let ofConnections: [String] = connectsAsClient ? [] : ["trusted-ca-file", "cert-file", "auto-tls"]
        guard let flag = (["client-cert-auth"] + Self.certificateRules(prefix: "") + ofConnections).first(where: { Self.asks($0, flags) }) else {
            return
        }
        throw UsageError(
            "\(flags.describe(flag)) would have no effect, because no client URL uses TLS: \(flags.describe("listen-client-urls")). "
                + "Write https in the client URLs, or remove the TLS settings for clients")
    }

    /// For listeners with TLS.
    private func checkVerification(_ security: TransportSecurity, prefix: String, _ flags: FlagSettings) throws(UsageError) {
        let (required, authorities): (String, String) = ("\(prefix)client-cert-auth", "\(prefix)trusted-ca-file")
        guard let flag = ([required, authorities] + Self.certificateRules(prefix: prefix)).first(where: { Self.asks($0, flags) }) else { return }
        guard security.isVerifiable else {
            throw UsageError(
                "\(flags.describe(flag)) would have no effect, because no certificate is verified with --\(prefix)auto-tls. "
                    + "Give --\(prefix)cert-file and --\(prefix)key-file, or remove this setting")
        }
        guard security.authoritiesFile == nil else { return }
        let effect: String = security.requiresClientCertificate ? "a certificate of any public CA would pass" : "no certificate would be requested"
        throw UsageError("\(flags.describe(flag)) needs --\(authorities): without it, \(effect). Name the CA that has signed your certificates")
    }

    // MARK: Ignored settings

    private func checkDataDirectory(_ setting: IgnoredSetting, _ flags: FlagSettings) throws(UsageError) {
        guard setting.cause == .besideFile, setting.name == "data-dir", flags.text("data-dir").isEmpty else { return }
        let (used, asked): (Files.Stamp?, Files.Stamp?) = (Files.stamp(dataDirectory), Files.stamp(setting.text))
        guard setting.text != dataDirectory, used == nil || used != asked else { return }
        throw UsageError(
            "\(setting.label) \"\(setting.text)\" would be ignored, because only the settings in --config-file apply. Add data-dir to that file"
                + (hasMemberFolder ? ". This member's data is in \(dataDirectory), in the working directory: name that, or move the data first" : ""))
    }

    /// The protections that the setting most probably means, and whether the member gives them anyway.
    private func protections(askedBy setting: IgnoredSetting, _ flags: FlagSettings) -> [(flag: String, isGiven: Bool)] {
        let group: String = setting.name.lowercased().split(separator: ".").dropLast().joined()
        guard !group.hasPrefix("discovery") else { return [] }
        let key: String = String(setting.name.lowercased().split(separator: ".").last ?? "")
        let isFlag: Bool = EtcdFlags.set.definition(of: key) != nil
        func means(_ name: String) -> Bool { isFlag ? key == name : setting.resembles(name) }
        let isOfPeers: Bool = setting.name.lowercased().contains("peer")
        let (prefix, kind, security): (String, String, TransportSecurity) =
            isOfPeers ? ("peer-", "peer-", peerSecurity) : ("", "client-", clientSecurity)
        let hasTLS: Bool = security.identity != nil || security.isAutomatic
        let listeners: [TransportURL] = isOfPeers ? listenPeerURLs : listenClientURLs + listenClientHTTPURLs
        let isPath: Bool = setting.text.contains("/")
        // Outside a group, `cacert` and the like are the settings of clients, such as Patroni.
        let authorities: [String] =
            ["", kind].flatMap { side in ["trusted-ca-file", "trusted-ca-cert-file", "trusted-ca", "ca-file"].map { side + $0 } }
            + (group.isEmpty ? [] : ["ca", "ca-cert", "ca-cert-file"])
        // Each flag with its keys in a group, and the names that older releases have for it.
        let all: [(flag: String, names: [String], isGiven: Bool)] = [
            (
                "\(prefix)client-cert-auth", ["client-cert-auth", "\(kind)cert-auth", "\(prefix)client-cert-authentication"],
                isPath || security.requiresClientCertificate || security.authoritiesFile != nil
            ),
            ("\(prefix)trusted-ca-file", authorities, security.authoritiesFile != nil),
            ("\(prefix)cert-file", ["cert-file"], hasTLS), ("\(prefix)auto-tls", ["auto-tls"], hasTLS),
            ("\(kind)crl-file", ["crl-file"], security.revocationsFile != nil),
            ("\(kind)cert-allowed-cn", ["allowed-cn", "cert-allowed-cn", "\(kind)allowed-cn"], !security.allowedNames.isEmpty),
            ("\(kind)cert-allowed-hostname", ["allowed-hostname", "cert-allowed-hostname"], !security.allowedHosts.isEmpty),
            ("listen-\(kind)urls", [], !setting.text.contains("https:") || listeners.contains(where: \.isTLS)),
            ("cipher-suites", [], !security.cipherSuites.isEmpty || security.lowestVersion == .tls13),
            ("tls-min-version", [], setting.text != "TLS1.3" || security.lowestVersion == .tls13),
            ("host-whitelist", [], setting.text.contains("*") || !hostWhitelist.isEmpty && !hostWhitelist.contains("*")),
            ("ui-read-only", [], isUIReadOnly || !enableUI), ("audit-log", [], auditLog != nil), ("min-password-length", [], minPasswordLength > 0),
            ("root-password", ["root-passwd", "root-pass", "root-password-file"], rootPassword != nil),
        ]
        return all.filter { ([$0.flag] + $0.names).contains(where: means) }.map { ($0.flag, $0.isGiven) }
    }

    private static func spelling(of flag: String, _ flags: FlagSettings) -> String {
        guard let definition = EtcdFlags.set.definition(of: flag) else { return "the variable \(RootPassword.variable)" }
        return flags.isFromFile ? "the key \(FlagSet.key(of: flag))" : definition.environmentName(prefix: "ETCD")
    }
}
