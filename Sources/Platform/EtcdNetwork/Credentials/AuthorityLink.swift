import EtcdSystem

/// A certificate for a CA's name and key that an earlier CA has signed. A server that presents it is also trusted under the earlier CA.
package struct AuthorityLink: Sendable, Equatable {
    /// As PEM.
    package let text: String
    /// The `KeyedCertificate.id` of the later CA.
    package let authorityID: String
    /// The subject of the earlier CA.
    package let signer: String
    /// When the earlier CA expires, in seconds since 1970.
    package let notAfter: Int64
    /// How many later links the earlier CA's path length allows. Nil if there is no limit.
    package let laterLinksMax: Int?

    /// Each certificate of the text that no key follows. `source` names the text in errors.
    package static func all(in text: String, source: String) throws(TLSError) -> [AuthorityLink] {
        let blocks = PEMSection.all(in: Array(text.utf8))
        let followers = blocks.dropFirst().map(\.label) + [""]
        let alone = zip(blocks, followers).filter { $0.label == "CERTIFICATE" && !$1.hasSuffix("PRIVATE KEY") }
        return try alone.map { pair throws(TLSError) in try AuthorityLink(text: pair.0.text, source: source) }
    }

    init(text: String, source: String) throws(TLSError) {
        let certificate = try Certificate.first(in: text, source: source)
        (self.text, authorityID, signer) = (text, certificate.keyFingerprint, certificate.issuerText)
        (notAfter, laterLinksMax) = (CertificateOwner(certificate).notAfter, certificate.intermediatesMax)
    }

    /// `authority` is a certificate as PEM.
    package func isSigned(by authority: String) -> Bool {
        (try? Certificate.first(in: text, source: "a link").isSigned(by: .first(in: authority, source: "a CA"))) ?? false
    }
}

extension Certificate {
    static func first(in text: String, source: String) throws(TLSError) -> Certificate {
        OpenSSL.start()
        return try CertificateFile(source, texts: [source: text]).leaf()
    }
}
