import EtcdSystem

/// The TLS flags for clients, or those for other members.
package struct TransportSecurity: Sendable, Equatable {
    /// The member's own certificate on its listeners; nil: none is given.
    package var identity: TLSSettings.Identity?
    /// That for connections which the member opens; nil: the same.
    package var clientIdentity: TLSSettings.Identity?
    package var authoritiesFile: String?
    package var revocationsFile: String?
    package var requiresClientCertificate = false
    /// The files are those that `etcd-admin` has made. A client then needs no certificate unless one is required, and one that it shows names
    /// its user. See also `TLSSettings.namesOwner`.
    package var hasOwnAuthority: Bool = false
    /// See `TLSSettings.unitOfUsers`.
    package var unitOfUsers: String?
    package var allowedNames: [String] = []
    package var allowedHosts: [String] = []
    /// See `TLSSettings.clientAuthoritiesFile`.
    package var clientAuthoritiesFile: String?
    package var checksClientAddress = false
    /// The member makes its certificate itself if none is given. Others then cannot verify it, and do not try.
    package var isAutomatic = false

    package var cipherSuites: [String] = []
    package var lowestVersion = TLSSettings.Version.tls12
    package var highestVersion: TLSSettings.Version?

    package init() {}

    /// What the flags mean to a listener with the certificate `own`. Trusted authorities alone demand certificates too, as in etcd.
    package func listening(as own: TLSSettings.Identity) -> TLSSettings {
        var settings = protocols
        settings.identity = own
        settings.verifiesPeer = isVerifiable && (requiresClientCertificate || authoritiesFile != nil)
        guard settings.verifiesPeer else { return settings }
        setRules(&settings)
        settings.checksClientAddress = checksClientAddress
        settings.namesUsers = requiresClientCertificate || hasOwnAuthority
        settings.unitOfUsers = unitOfUsers
        settings.admitsAnonymous = hasOwnAuthority && !requiresClientCertificate
        return settings
    }

    /// What they mean to connections that the member opens. `own` is the certificate of its listeners.
    package func connecting(as own: TLSSettings.Identity?) -> TLSSettings {
        var settings = protocols
        settings.identity = clientIdentity ?? own
        settings.verifiesPeer = isVerifiable
        if isVerifiable { setRules(&settings) }
        return settings
    }

    /// Certificates that members make for themselves have no authority. As in etcd, all rules about certificates then have no effect.
    package var isVerifiable: Bool { identity != nil || !isAutomatic }

    private func setRules(_ settings: inout TLSSettings) {
        settings.authoritiesFile = authoritiesFile
        settings.namesOwner = hasOwnAuthority
        settings.allowedNames = allowedNames
        settings.allowedHosts = allowedHosts
        settings.revocationsFile = revocationsFile
        settings.clientAuthoritiesFile = clientAuthoritiesFile
    }

    private var protocols: TLSSettings {
        var settings = TLSSettings()
        settings.cipherSuites = cipherSuites
        settings.lowestVersion = lowestVersion
        settings.highestVersion = highestVersion
        return settings
    }
}
