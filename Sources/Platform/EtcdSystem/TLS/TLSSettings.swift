/// What TLS is to use and to demand, on one kind of listener or for one kind of outgoing connection: files and rules.
package struct TLSSettings: Sendable, Equatable {
    /// A certificate, followed by those that lead to its authority, and its private key. Both files are PEM.
    package struct Identity: Sendable, Equatable {
        package var certificateFile: String
        package var keyFile: String
        /// Set for a `SelfSignedCertificate`, which is renewed for so many years before it expires.
        package var renewalYears: UInt64?

        package init(certificateFile: String, keyFile: String) {
            self.certificateFile = certificateFile
            self.keyFile = keyFile
        }
    }

    package enum Version: String, Sendable, Comparable {
        case tls12 = "TLS1.2"
        case tls13 = "TLS1.3"

        package static func < (a: Version, b: Version) -> Bool { a == .tls12 && b == .tls13 }
    }

    /// This side's own; a server needs one.
    package var identity: Identity?
    /// PEM file with the authorities that may have signed the other side's certificate. Nil: those that the system trusts.
    package var authoritiesFile: String?
    /// Certificate revocation lists, PEM or DER. A certificate whose serial number is in one of them is refused, whoever signed it.
    package var revocationsFile: String?
    /// PEM texts from memory. Each is used in place of the file whose name it has here.
    package var texts: [String: String] = [:]
    /// A server: every client needs a valid certificate. A client: the server's certificate must be valid, and for the name that was
    /// connected to.
    package var verifiesPeer = true
    /// The other side's certificate must have one of these common names; empty: any.
    package var allowedNames: [String] = []
    /// The other side's certificate must be valid for one of these hosts; empty: any.
    package var allowedHosts: [String] = []
    /// Between members: the authorities of the clients, whose certificates `MemberCertificateRule` keeps out. Nil: that rule does not apply.
    package var clientAuthoritiesFile: String?
    /// A server: the client's certificate must be valid for the address that the client connects from.
    package var checksClientAddress = false
    /// A server: the common name in a client's certificate is the name of its user.
    package var namesUsers = false
    /// With `namesUsers`: only a certificate with this organizational unit names a user. Nil: every certificate does.
    package var unitOfUsers: String?
    /// A server that `verifiesPeer`: a client may also come without any certificate.
    package var admitsAnonymous: Bool = false
    /// A connection tells whose certificate the other side has shown (`ByteStream.certificateOwner`).
    package var namesOwner: Bool = false

    /// For TLS 1.2, by their names in the RFCs, the best first; empty: the secure ones. The ciphers of TLS 1.3 are fixed.
    package var cipherSuites: [String] = []
    package var lowestVersion = Version.tls12
    /// Nil: the highest that the library has.
    package var highestVersion: Version?

    package init() {}

    /// All files that the settings name, in this order.
    package var files: [String] {
        [identity?.certificateFile, identity?.keyFile, authoritiesFile, revocationsFile, clientAuthoritiesFile].compactMap { $0 }
            .filter { texts[$0] == nil }
    }
}
