/// What a certificate says about its owner.
package struct CertificateOwner: Sendable, Equatable {
    package let commonName: String
    /// The organizational unit. Empty if there is none.
    package let unit: String
    /// The names come before the numeric addresses.
    package let hosts: [String]
    /// In seconds since 1970.
    package let notBefore: Int64
    package let notAfter: Int64

    package init(_ certificate: Certificate) {
        (commonName, unit, notAfter) = (certificate.commonName, certificate.subject.unit, certificate.notAfter.seconds)
        notBefore = certificate.notBefore.seconds
        hosts = certificate.hosts.names + certificate.hosts.addresses.map { SocketAddress.text($0) }
    }
}
