/// Why JSON web tokens cannot be used as configured, or one cannot be made.
package enum JSONWebTokenError: Error, Equatable, Sendable, CustomStringConvertible {
    case noKey(JSONWebTokenMethod)
    /// The text is not a key, or not one for the method. The reason is for people.
    case badKey(PublicOrPrivate, reason: String)
    case keysDoNotMatch
    /// There is a public key alone: another program makes the tokens.
    case verifyOnly
    case notSigned

    package enum PublicOrPrivate: String, Sendable {
        case publicKey = "public"
        case privateKey = "private"
    }

    package var description: String {
        switch self {
        case .noKey(let method):
            method.family == .secret
                ? "auth: missing key data (\(method.rawValue) needs the file with the secret as priv-key)"
                : "auth: missing key data (\(method.rawValue) needs priv-key, or pub-key to verify tokens only)"
        case .badKey(let kind, let reason): "the \(kind.rawValue) key for tokens cannot be used: \(reason)"
        case .keysDoNotMatch: "auth: public and private keys don't match"
        // Clients get this text (errors.tsv, "auth.ErrVerifyOnly").
        case .verifyOnly: "auth: token signing attempted with verify-only key"
        case .notSigned: "the cryptographic library cannot sign a token with this key"
        }
    }
}
