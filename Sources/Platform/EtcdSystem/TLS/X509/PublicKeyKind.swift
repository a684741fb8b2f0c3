/// What kind of key a certificate is for. The key itself is left to OpenSSL.
enum PublicKeyKind: Equatable {
    case rsa(bits: Int, exponent: Int)
    /// On one of the NIST curves.
    case ecdsa
    case ed25519
    /// Such as Ed448, DSA, or RSA for PSS alone. The certificate can be read, but its key is not used.
    case other

    static let rsaBits = 1024...8192

    private static let rsaID = ObjectID(1, 2, 840, 113_549, 1, 1, 1)
    private static let ellipticID = ObjectID(1, 2, 840, 10045, 2, 1)
    static let ed25519ID = ObjectID(1, 3, 101, 112)
    /// P-224, P-256, P-384 and P-521.
    private static let curves = [
        ObjectID(1, 3, 132, 0, 33), ObjectID(1, 2, 840, 10045, 3, 1, 7), ObjectID(1, 3, 132, 0, 34), ObjectID(1, 3, 132, 0, 35),
    ]

    /// From a SubjectPublicKeyInfo (RFC 5280 §4.1.2.7).
    init(_ fields: DERReader) throws(CertificateFault) {
        var fields = fields
        var algorithm = try fields.enter()
        let id = try algorithm.identifier()
        var key = DERReader(try fields.bits(), part: "public key")
        switch id {
        case Self.rsaID:
            guard algorithm.rest == [5, 0] else { throw CertificateFault("RSA key missing NULL parameters") }
            var numbers = try key.enter()
            let modulus = try numbers.bigInteger()
            guard let first = modulus.first, first < 0x80 else { throw key.malformed }
            self = .rsa(bits: modulus.count * 8 - first.leadingZeroBitCount, exponent: try numbers.integer())
        case Self.ellipticID:
            guard algorithm.isNext(.identifier), Self.curves.contains(try algorithm.identifier()) else {
                throw CertificateFault("unsupported elliptic curve: use P-256, P-384 or P-521, by name and not by explicit parameters")
            }
            guard key.rest.first == 4 else { throw CertificateFault("unsupported elliptic curve point: use the uncompressed form") }
            self = .ecdsa
        case Self.ed25519ID:
            guard algorithm.isAtEnd, key.rest.count == 32 else { throw key.malformed }
            self = .ed25519
        default: self = .other
        }
    }

    /// Why signatures of this key do not count; nil if they do.
    var refusal: String? {
        switch self {
        case .rsa(let bits, _) where bits < Self.rsaBits.lowerBound: "RSA keys of \(bits) bits are insecure: use 2048 bits or more"
        case .rsa(_, let exponent) where !(3...Int(Int32.max)).contains(exponent) || exponent % 2 == 0: "unsupported RSA exponent \(exponent)"
        case .rsa, .ecdsa, .ed25519: nil
        case .other: "unsupported type of public key: use RSA, ECDSA or Ed25519"
        }
    }

    /// A signature of such a key takes so long to check that the other side may not send it.
    var isTooLarge: Bool { if case .rsa(let bits, _) = self { bits > Self.rsaBits.upperBound } else { false } }
}
