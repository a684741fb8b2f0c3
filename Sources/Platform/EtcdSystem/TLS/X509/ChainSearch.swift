/// Decides whether a certificate is trusted, by the rules of Go's crypto/x509, which differ from OpenSSL's in both directions.
///
/// It tries every way from the certificate through those that were sent with it to a trusted one, and one good chain is enough. Each
/// trusted certificate ends a chain, whoever has signed it. Host names and revocation are left to `TLSContext`.
struct ChainSearch {
    enum Purpose {
        case server, client

        fileprivate var id: ObjectID { ObjectID(1, 3, 6, 1, 5, 5, 7, 3, self == .server ? 1 : 2) }
        fileprivate var name: String { self == .server ? "serverAuth" : "clientAuth" }
    }

    /// Go's bounds for the work that one handshake can cause: issuers that are tried, and comparisons of a name with a constraint.
    static let attemptsMax = 100
    static let comparisonsMax = 250_000

    private static let anyPurpose = ObjectID(2, 5, 29, 37, 0)

    private let trusted: CertificatePool
    private let intermediates: CertificatePool
    private let purpose: Purpose
    /// Nil: validity periods are ignored.
    private let now: CertificateTime?
    private var attempts = 0
    private var comparisons = 0
    /// What is wrong with the first chain whose signatures are right.
    private var fault: CertificateFault?
    /// Why the first certificate with the right name does not count as an issuer.
    private var hint: String?

    /// `sent` begins with the certificate in question. The order of the others does not matter, nor do those that are not needed.
    static func verify(_ sent: [Certificate], for purpose: Purpose, trusted: CertificatePool, now: CertificateTime?) throws(CertificateFault) {
        let leaf = sent[0]
        if let large = sent.first(where: \.keyKind.isTooLarge) {
            throw CertificateFault("RSA key larger than \(PublicKeyKind.rsaBits.upperBound) bits", of: large)
        }
        if let reason = leaf.keyKind.refusal { throw CertificateFault(reason, of: leaf) }
        var search = ChainSearch(trusted: trusted, intermediates: CertificatePool(sent.dropFirst()), purpose: purpose, now: now)
        try search.check(leaf, above: [])
        if trusted.contains(leaf) { return try search.check(whole: [leaf]) }
        if search.completes([leaf]) { return }
        guard search.attempts <= attemptsMax else { throw CertificateFault("signature check attempts limit reached", of: leaf) }
        let cause = search.hint.map { "possibly because of: \($0)" } ?? "its issuer is \(TLSFailure.shortened(leaf.issuer.text))"
        let subject = TLSFailure.shortened(leaf.subject.text)
        throw search.fault ?? CertificateFault("certificate signed by unknown authority (\(subject); \(cause))", kind: .unknownAuthority)
    }

    private init(trusted: CertificatePool, intermediates: CertificatePool, purpose: Purpose, now: CertificateTime?) {
        self.trusted = trusted
        self.intermediates = intermediates
        self.purpose = purpose
        self.now = now
    }

    /// Whether `chain`, which begins with the leaf, can be continued to a good one.
    private mutating func completes(_ chain: [Certificate]) -> Bool {
        let last = chain[chain.count - 1]
        for (pool, isTrusted) in [(trusted, true), (intermediates, false)] {
            for issuer in pool.possibleIssuers(of: last) {
                attempts += 1
                guard attempts <= Self.attemptsMax else { return false }
                guard !chain.contains(where: { Self.isSameOwner($0, issuer) }) else { continue }
                if let reason = Self.refusal(of: issuer, asIssuerOf: last, isTrusted: isTrusted) {
                    hint = hint ?? "\(reason), with the authority \(TLSFailure.shortened(issuer.subject.text))"
                    continue
                }
                do throws(CertificateFault) {
                    try check(issuer, above: chain)
                    if isTrusted { try check(whole: chain + [issuer]) }
                    if isTrusted || completes(chain + [issuer]) { return true }
                } catch { fault = fault ?? error }
            }
        }
        return false
    }

    /// Such a certificate would lead the chain in a circle. The same subject alone does not.
    private static func isSameOwner(_ one: Certificate, _ other: Certificate) -> Bool {
        one.subject.encoded == other.subject.encoded && one.encodedKey == other.encodedKey
            && one.extensions.encodedNames == other.extensions.encodedNames
    }

    private static func refusal(of issuer: Certificate, asIssuerOf certificate: Certificate, isTrusted: Bool) -> String? {
        // Certificates before version 3 cannot say that they are authorities. Only the trusted file can say it for them.
        guard issuer.extensions.isAuthority ?? (isTrusted && issuer.version < 3) else { return "the issuer lacks the basic constraint CA:TRUE" }
        guard issuer.extensions.maySignCertificates else { return "the issuer lacks the key usage keyCertSign" }
        if let reason = issuer.keyKind.refusal ?? certificate.signatureAlgorithm.refusal { return reason }
        return certificate.isSigned(by: issuer) ? nil : "the signature was made with a different key"
    }

    /// What holds for each certificate of a chain, the trusted one included.
    private func check(_ certificate: Certificate, above chain: [Certificate]) throws(CertificateFault) {
        if let id = certificate.extensions.unhandled { throw CertificateFault("unhandled critical extension \(id)", of: certificate) }
        if let now, now.seconds < certificate.notBefore.seconds || now.seconds > certificate.notAfter.seconds {
            let isEarly = now.seconds < certificate.notBefore.seconds
            let bound = isEarly ? "before \(certificate.notBefore)" : "after \(certificate.notAfter)"
            throw CertificateFault("certificate has expired or is not yet valid: current time \(now) is \(bound)", of: certificate, kind: .expired)
        }
        if let limit = certificate.extensions.intermediatesMax, chain.count - 1 > limit {
            throw CertificateFault("too many intermediates for path length constraint", of: certificate)
        }
    }

    private mutating func check(whole chain: [Certificate]) throws(CertificateFault) {
        for (position, certificate) in chain.enumerated() {
            // An authority that names purposes limits all certificates below it to them.
            let purposes = certificate.extensions.purposes
            guard purposes.isEmpty || purposes.contains(purpose.id) || purposes.contains(Self.anyPurpose) else {
                let reason = "certificate specifies an incompatible key usage: its extended key usages lack \(purpose.name)"
                throw CertificateFault(reason, of: certificate, kind: .wrongPurpose)
            }
            guard let constraints = certificate.extensions.nameConstraints else { continue }
            let names = chain[..<position].flatMap(\.extensions.names)
            comparisons += names.count * max(1, constraints.count)
            guard comparisons <= Self.comparisonsMax else { throw CertificateFault("too many names and name constraints", of: certificate) }
            if let reason = names.lazy.compactMap(constraints.refusal).first {
                throw CertificateFault("a root or intermediate certificate is not authorized to sign for this name: \(reason)", of: certificate)
            }
        }
        guard CertificatePolicies.areKept(by: chain) else { throw CertificateFault("no valid chains built: invalid policies", of: chain[0]) }
    }
}
