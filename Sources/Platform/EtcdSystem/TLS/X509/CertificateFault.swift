import CEtcdOpenSSL

/// Why a certificate is not accepted. The usual reasons begin with Go's words, because people search for them.
package struct CertificateFault: Error, Equatable, CustomStringConvertible {
    /// Decides which alert the other side gets.
    enum Kind { case invalid, expired, unknownAuthority, wrongHost, wrongPurpose, revoked }

    package let description: String
    let kind: Kind

    init(_ description: String, kind: Kind = .invalid) {
        self.description = description
        self.kind = kind
    }

    /// A fault of this certificate, whose subject follows the reason.
    init(_ reason: String, of certificate: Certificate, kind: Kind = .invalid) {
        self.init("\(reason) (\(TLSFailure.shortened(certificate.subject.text)))", kind: kind)
    }

    /// OpenSSL's number, from which it takes the alert.
    var code: Int32 {
        switch kind {
        case .invalid: X509_V_ERR_CERT_REJECTED
        case .expired: X509_V_ERR_CERT_HAS_EXPIRED
        case .unknownAuthority: X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY
        case .wrongHost: X509_V_ERR_HOSTNAME_MISMATCH
        case .wrongPurpose: X509_V_ERR_INVALID_PURPOSE
        case .revoked: X509_V_ERR_CERT_REVOKED
        }
    }
}
