import EtcdBase

/// Certificates that may have signed others: the trusted ones, or those that the other side has sent with its own.
struct CertificatePool {
    private var bySubject: [ArraySlice<UInt8>: [Certificate]] = [:]
    private var encodings: Set<[UInt8]> = []

    init(_ certificates: some Sequence<Certificate>) {
        for certificate in certificates where encodings.insert(certificate.encoded).inserted {
            bySubject[certificate.subject.encoded, default: []].append(certificate)
        }
    }

    func contains(_ certificate: Certificate) -> Bool { encodings.contains(certificate.encoded) }

    func hasSameCertificates(as other: CertificatePool) -> Bool { encodings == other.encodings }

    /// All that have the name of its issuer. Those with the right key identifier come first, and those with a wrong one last.
    func possibleIssuers(of certificate: Certificate) -> [Certificate] {
        let wanted = certificate.extensions.issuerKeyID
        func rank(_ issuer: Certificate) -> Int {
            if issuer.extensions.keyID == wanted { return 0 }
            return issuer.extensions.keyID.isEmpty || wanted.isEmpty ? 1 : 2
        }
        return (bySubject[certificate.issuer.encoded] ?? []).ordered { rank($0) < rank($1) }
    }
}
