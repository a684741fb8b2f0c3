import CEtcdOpenSSL

/// Whose a certificate is and when it expires, for reports. Says nothing about whether it is trusted.
package struct CertificateSummary: Sendable, Hashable {
    package var subject: String
    package var issuer: String
    /// In seconds since 1970.
    package var notAfter: Int64

    package init(subject: String, issuer: String, notAfter: Int64) {
        self.subject = subject
        self.issuer = issuer
        self.notAfter = notAfter
    }

    private init(_ certificate: Certificate) {
        self.init(subject: certificate.subject.text, issuer: certificate.issuer.text, notAfter: certificate.notAfter.seconds)
    }

    /// Those of a PEM file, in its order.
    package static func all(inFile path: String) throws(TLSError) -> [CertificateSummary] { try CertificateFile(path).authorities().map(Self.init) }

    /// Those of OpenSSL's list that can be read.
    static func all(sent: OpaquePointer) -> [CertificateSummary] {
        var found: [CertificateSummary] = []
        for position in 0..<(unsafe copenssl_certificate_count(sent)) {
            if let certificate = try? unsafe Certificate(copenssl_certificate(sent, position)) { found.append(Self(certificate)) }
        }
        return found
    }
}
