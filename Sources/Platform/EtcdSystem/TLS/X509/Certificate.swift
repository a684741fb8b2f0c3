import CEtcdOpenSSL

/// An X.509 certificate (RFC 5280 §4.1), read by the rules of Go's crypto/x509: what Go cannot read is refused here too. OpenSSL only
/// checks its signature. `ChainSearch` decides whether it is trusted. It never changes, so any thread may use it.
package final class Certificate {
    let encoded: [UInt8]
    let version: Int
    let issuer: DistinguishedName
    let subject: DistinguishedName
    let notBefore: CertificateTime
    let notAfter: CertificateTime
    let signatureAlgorithm: SignatureAlgorithm
    let keyKind: PublicKeyKind
    let encodedKey: ArraySlice<UInt8>
    let extensions: CertificateExtensions
    let decoded: OpenSSLObject?

    /// `decoded` is OpenSSL's object for the same bytes. Without it one is made for each signature, which takes longer than the check.
    init(encoded: [UInt8], decoded: OpenSSLObject? = nil) throws(CertificateFault) {
        var file = DERReader(encoded[...], part: "certificate")
        var whole = try file.enter()
        guard file.isAtEnd else { throw CertificateFault("trailing data after the certificate") }
        var fields = try whole.enter()
        version = try Self.version(&fields)
        _ = try fields.bigInteger()
        let algorithm = try fields.enter(part: "signature algorithm")
        guard try whole.read(.sequence) == algorithm.rest else { throw CertificateFault("inner and outer signature algorithms don't match") }
        signatureAlgorithm = try SignatureAlgorithm(algorithm)
        issuer = try DistinguishedName(fields.enter(part: "issuer"))
        var validity = try fields.enter(part: "validity")
        notBefore = try CertificateTime(from: &validity)
        notAfter = try CertificateTime(from: &validity)
        subject = try DistinguishedName(fields.enter(part: "subject"))
        let key = try fields.enter(part: "public key")
        encodedKey = key.rest
        keyKind = try PublicKeyKind(key)
        extensions = version == 3 ? try Self.extensions(&fields) : CertificateExtensions()
        self.encoded = encoded
        self.decoded = decoded
    }

    /// From OpenSSL's `X509`, which it keeps alive.
    package convenience init(_ pointer: OpaquePointer) throws(CertificateFault) {
        var encoded = [UInt8](repeating: 0, count: max(0, Int(unsafe i2d_X509(pointer, nil))))
        unsafe encoded.withUnsafeMutableBufferPointer { bytes in
            var position = bytes.baseAddress
            if !bytes.isEmpty { unsafe _ = i2d_X509(pointer, &position) }
        }
        unsafe _ = X509_up_ref(pointer)
        try self.init(encoded: encoded, decoded: unsafe OpenSSLObject(pointer, { unsafe X509_free($0) }))
    }

    private static func version(_ fields: inout DERReader) throws(CertificateFault) -> Int {
        guard fields.isNext(.group(0)) else { return 1 }
        var field = try fields.enter(.group(0), part: "version")
        let number = try field.integer()
        guard (0...2).contains(number) else { throw field.malformed }
        return number + 1
    }

    private static func extensions(_ fields: inout DERReader) throws(CertificateFault) -> CertificateExtensions {
        // The unique identifiers of issuer and subject.
        _ = try (fields.readIfPresent(.field(1)), fields.readIfPresent(.field(2)))
        guard fields.isNext(.group(3)) else { return CertificateExtensions() }
        var field = try fields.enter(.group(3), part: "extensions")
        return try CertificateExtensions(field.enter())
    }

    var commonName: String { subject.commonName }
    var isSelfIssued: Bool { subject.encoded == issuer.encoded }

    /// Seconds until it expires; negative afterwards.
    package var secondsLeft: Int64 { notAfter.seconds - Clock.wallNanoseconds / 1_000_000_000 }

    /// Whether the key of `authority` has made the signature. Says nothing about whether it may.
    package func isSigned(by authority: Certificate) -> Bool {
        defer { ERR_clear_error() }
        guard let own = decoded ?? .certificate(encoded), let other = authority.decoded ?? .certificate(authority.encoded) else { return false }
        return withExtendedLifetime((own, other)) {
            guard let key = unsafe X509_get0_pubkey(other.pointer) else { return false }
            return unsafe X509_verify(own.pointer, key) == 1
        }
    }
}
