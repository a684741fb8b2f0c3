import EtcdBase
import EtcdSystem

/// A certificate with its private key. One file holds both, so that one rename replaces them together.
package struct KeyedCertificate: Sendable, Equatable {
    package let certificateText: String
    /// The certificate and then the key, as PEM.
    package let text: String
    package let owner: CertificateOwner

    /// A certificate is used as soon as it is issued, and the clock of another machine may be behind.
    private static let backdatedSeconds: Int = 86_400

    /// Each certificate of the text that a key follows. `source` names the text in errors.
    package static func all(in text: String, source: String) throws(TLSError) -> [KeyedCertificate] {
        let blocks: [PEMSection] = PEMSection.all(in: Array(text.utf8))
        let pairs: [(PEMSection, PEMSection)] = zip(blocks, blocks.dropFirst()).filter {
            $0.label == "CERTIFICATE" && $1.label.hasSuffix("PRIVATE KEY")
        }
        return try pairs.map { pair throws(TLSError) in try KeyedCertificate(certificate: pair.0.text, key: pair.1.text, source: source) }
    }

    private init(certificate: String, key: String, source: String) throws(TLSError) {
        OpenSSL.start()
        (certificateText, text) = (certificate, certificate + key)
        let file: CertificateFile = try CertificateFile(source, texts: [source: text])
        owner = CertificateOwner(try file.leaf())
        guard try CertificateAuthority.fit(file.certificates()[0], file.privateKey()) else {
            throw TLSError("a key in \(source) does not match its certificate")
        }
    }

    /// A new CA. Its name is random, so that people can tell it from the one that it replaces.
    package static func makeAuthority() throws(TLSError) -> KeyedCertificate {
        let name: String = "etcd authority " + String(UInt32(truncatingIfNeeded: Entropy.number()), radix: 16)
        let draft: CertificateDraft = .init(
            subject: [("O", "etcd"), ("CN", name)], hosts: [], days: CertificateAuthority.days, extensions: CertificateDraft.ofAuthority,
            backdatedSeconds: backdatedSeconds)
        return try make(draft, issuer: nil)
    }

    /// Requires that this is a CA. A certificate without `hosts` is for a client.
    package func issue(name: String, unit: String? = nil, hosts: [String], seconds: Int) throws(TLSError) -> KeyedCertificate {
        let file: CertificateFile = try ownFile
        let draft: CertificateDraft = .init(
            subject: (unit.map { [("OU", $0)] } ?? []) + [("CN", name)], hosts: hosts, days: 0,
            extensions: CertificateDraft.ofLeaf(isServer: !hosts.isEmpty), backdatedSeconds: Self.backdatedSeconds, seconds: seconds)
        return try Self.make(draft, issuer: CertificateAuthority(certificate: file.certificates()[0], key: file.privateKey()))
    }

    package func isSigned(by authority: KeyedCertificate) -> Bool { (try? ownFile.leaf().isSigned(by: authority.ownFile.leaf())) ?? false }

    package var secondsLeft: Int64 { owner.notAfter - Clock.wallNanoseconds / 1_000_000_000 }

    private var ownFile: CertificateFile {
        get throws(TLSError) { try CertificateFile(owner.commonName, texts: [owner.commonName: text]) }
    }

    private static func make(_ draft: CertificateDraft, issuer: CertificateAuthority?) throws(TLSError) -> KeyedCertificate {
        OpenSSL.start()
        guard let made = draft.make(issuer: issuer), let certificate = CertificateDraft.text(certificate: made.certificate),
            let key = CertificateDraft.text(key: made.key)
        else { throw TLSError("a certificate could not be made: \(OpenSSL.text(OpenSSL.takeError()))") }
        return try KeyedCertificate(certificate: certificate.string, key: key.string, source: "a new certificate")
    }
}
