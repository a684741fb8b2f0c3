/// How JSON web tokens are signed, by the names of RFC 7518 §3.1 and RFC 8037 §3.1.
package enum JSONWebTokenMethod: String, CaseIterable, Sendable {
    case rs256 = "RS256"
    case rs384 = "RS384"
    case rs512 = "RS512"
    case ps256 = "PS256"
    case ps384 = "PS384"
    case ps512 = "PS512"
    case es256 = "ES256"
    case es384 = "ES384"
    case es512 = "ES512"
    case hs256 = "HS256"
    case hs384 = "HS384"
    case hs512 = "HS512"
    case edDSA = "EdDSA"

    /// What kind of key it needs.
    enum Family { case rsa, rsaPSS, ecdsa, edwards, secret }

    var family: Family {
        switch self {
        case .rs256, .rs384, .rs512: .rsa
        case .ps256, .ps384, .ps512: .rsaPSS
        case .es256, .es384, .es512: .ecdsa
        case .hs256, .hs384, .hs512: .secret
        case .edDSA: .edwards
        }
    }

    /// The name of the hash function; nil for EdDSA, which has its own.
    var digest: String? {
        switch self {
        case .rs256, .ps256, .es256, .hs256: "SHA256"
        case .rs384, .ps384, .es384, .hs384: "SHA384"
        case .rs512, .ps512, .es512, .hs512: "SHA512"
        case .edDSA: nil
        }
    }

    /// The curve by OpenSSL's name, and the bytes of each of a signature's two numbers.
    var curve: (name: String, byteCount: Int)? {
        switch self {
        case .es256: ("prime256v1", 32)
        case .es384: ("secp384r1", 48)
        case .es512: ("secp521r1", 66)
        default: nil
        }
    }
}
