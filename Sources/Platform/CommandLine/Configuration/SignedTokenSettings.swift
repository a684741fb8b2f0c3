import EtcdBase

/// Tokens that a program signs, or accepts from another program that does (`--auth-token jwt,…`).
package struct SignedTokenSettings: Sendable, Equatable {
    /// A signature method by its name in RFC 7518, such as RS256.
    package var method = ""
    package var publicKeyFile: String?
    package var privateKeyFile: String?
    package var lifetime = Interval.seconds(300)
}

extension SignedTokenSettings {
    /// `options`: what follows the word `jwt`.
    package init(options: ArraySlice<String>, origin: String) throws(UsageError) {
        var seen: Set<String> = []
        for option in options {
            let pair = option.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard pair.count == 2, seen.insert(pair[0]).inserted else {
                throw UsageError("\(origin): \"\(option)\" is malformed or repeated; write name=value, and use each name once")
            }
            switch pair[0] {
            case "sign-method": method = pair[1]
            case "pub-key": publicKeyFile = pair[1].isEmpty ? nil : pair[1]
            case "priv-key": privateKeyFile = pair[1].isEmpty ? nil : pair[1]
            case "ttl":
                guard let lifetime = Interval(text: pair[1]), lifetime > .zero else {
                    throw UsageError("\(origin): ttl must be a duration such as 10m")
                }
                self.lifetime = lifetime
            default: throw UsageError("\(origin): unknown option \(pair[0]); the valid options are sign-method, pub-key, priv-key and ttl")
            }
        }
        guard !method.isEmpty else { throw UsageError("\(origin): authentication with jwt needs sign-method, such as RS256") }
    }
}
