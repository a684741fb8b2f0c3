import EtcdBase
import EtcdSystem

/// A certificate with its private key. One file holds both, so that one rename replaces them together.
package struct KeyedCertificate: Sendable, Equatable {
    package let certificateText: String
    /// The certificate and then the key, as PEM.
    package let text: String
    package let owner: CertificateOwner
    /// Eight hexadecimal digits that follow from the key.
    package let id: String

    private static let authorityPrefix: String = "etcd authority "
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
        let leaf = try file.leaf()
        (owner, id) = (CertificateOwner(leaf), leaf.keyFingerprint)
        guard try CertificateAuthority.fit(file.certificates()[0], file.privateKey()) else {
            throw TLSError("a key in \(source) does not match its certificate")
        }
    }

    /// A CA that another tool has made. Its key is decrypted if necessary.
    package init(authority: CertificateFile, key: CertificateFile) throws(TLSError) {
        OpenSSL.start()
        let found = try authority.authorities()
        guard found.count == 1, found[0].isSelfSigned else {
            let fault = found.count == 1 ? "\(found[0].subjectText), which \(found[0].issuerText) has signed" : "\(found.count) certificates"
            throw TLSError("\(authority.path) has \(fault). Give a file with one self-signed CA")
        }
        let (certificate, secret) = (try authority.certificates()[0], try key.privateKey())
        guard CertificateAuthority.fit(certificate, secret), let certificateText = CertificateDraft.text(certificate: certificate) else {
            throw TLSError("the key in \(key.path) does not belong to the CA in \(authority.path). Give that CA's key")
        }
        guard let keyText = CertificateDraft.text(key: secret) else { throw TLSError("the key in \(key.path) is neither an RSA nor an EC key") }
        try self.init(certificate: certificateText.string, key: keyText.string, source: authority.path)
    }

    /// A new CA. Its name is random, so that people can tell it from the one that it replaces.
    package static func makeAuthority() throws(TLSError) -> KeyedCertificate {
        let name: String = authorityPrefix + String(UInt32(truncatingIfNeeded: Entropy.number()), radix: 16)
        let draft: CertificateDraft = .init(
            subject: [("O", "etcd"), ("CN", name)], hosts: [], days: CertificateAuthority.days, extensions: CertificateDraft.ofAuthority(),
            backdatedSeconds: backdatedSeconds)
        return try make(draft, issuer: nil)
    }

    /// This CA is not from `makeAuthority`, so it may have signed certificates of which no member knows.
    package var isForeign: Bool { !owner.commonName.hasPrefix(Self.authorityPrefix) }

    /// Requires that this is a CA. A certificate without `hosts` is for a client. `end` is in seconds since 1970.
    package func issue(name: String, unit: String? = nil, hosts: [String], until end: Int64) throws(TLSError) -> KeyedCertificate {
        let draft: CertificateDraft = .init(
            subject: (unit.map { [("OU", $0)] } ?? []) + [("CN", name)], hosts: hosts, days: 0,
            extensions: CertificateDraft.ofLeaf(isServer: !hosts.isEmpty), backdatedSeconds: Self.backdatedSeconds, end: end)
        return try Self.make(draft, issuer: asAuthority)
    }

    /// Requires that both are CAs. Nil if this one's path length forbids a link.
    package func link(to later: KeyedCertificate) throws(TLSError) -> AuthorityLink? {
        let limit = try ownFile.leaf().intermediatesMax
        guard limit != 0 else { return nil }
        let draft = CertificateDraft(
            subject: [], hosts: [], days: 0, extensions: CertificateDraft.ofAuthority(intermediatesMax: limit.map { $0 - 1 }),
            backdatedSeconds: Self.backdatedSeconds, end: owner.notAfter, twin: try later.asAuthority)
        return try AuthorityLink(text: Self.make(draft, issuer: asAuthority).certificateText, source: "a new link")
    }

    /// Why a member could not use the first certificate of `file`, if the others trust only this CA. Nil if it could.
    package func fault(ofMember file: CertificateFile) throws(TLSError) -> String? { try file.leaf().faultAsMember(of: ownFile.leaf()) }

    /// Whether this CA has signed the first certificate of `file`.
    package func hasSigned(_ file: CertificateFile) throws(TLSError) -> Bool { try file.leaf().isSigned(by: ownFile.leaf()) }

    package func isSigned(by authority: KeyedCertificate) -> Bool { (try? ownFile.leaf().isSigned(by: authority.ownFile.leaf())) ?? false }

    package var secondsLeft: Int64 { owner.notAfter - Clock.wallNanoseconds / 1_000_000_000 }

    private var ownFile: CertificateFile {
        get throws(TLSError) { try CertificateFile(owner.commonName, texts: [owner.commonName: text]) }
    }

    private var asAuthority: CertificateAuthority {
        get throws(TLSError) { try CertificateAuthority(certificate: ownFile.certificates()[0], key: ownFile.privateKey()) }
    }

    private static func make(_ draft: CertificateDraft, issuer: CertificateAuthority?) throws(TLSError) -> KeyedCertificate {
        OpenSSL.start()
        guard let made = draft.make(issuer: issuer), let certificate = CertificateDraft.text(certificate: made.certificate),
            let key = CertificateDraft.text(key: made.key)
        else { throw TLSError("a certificate could not be made: \(OpenSSL.text(OpenSSL.takeError()))") }
        return try KeyedCertificate(certificate: certificate.string, key: key.string, source: "a new certificate")
    }
}
