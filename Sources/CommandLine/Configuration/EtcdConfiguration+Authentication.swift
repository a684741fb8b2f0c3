import Base
import Platform

extension EtcdConfiguration {
    /// Tokens that the member signs, or accepts from another program that does (`--auth-token jwt,…`).
    package struct SignedTokenSettings: Sendable, Equatable {
        /// A signature method by its name in RFC 7518, such as RS256.
        package var method = ""
        package var publicKeyFile: String?
        package var privateKeyFile: String?
        package var lifetime = Interval.seconds(300)
    }

    static let bcryptCosts: ClosedRange<UInt64> = 4...31

    mutating func setAuthentication(_ flags: FlagSettings) throws(UsageError) {
        let seconds = flags.uint("auth-token-ttl")
        authTokenLifetime = .seconds(seconds == 0 ? 300 : Int64(clamping: seconds))
        // As in etcd, another value is replaced by the default; `warnings` reports that.
        let cost = flags.uint("bcrypt-cost")
        bcryptCost = EtcdConfiguration.bcryptCosts.contains(cost) ? Int(cost) : 10
        let length = flags.uint("min-password-length")
        guard length <= 72 else { throw UsageError("\(flags.describe("min-password-length")): no password can have more than 72 bytes") }
        minPasswordLength = Int(length)
        auditLog = flags.text("audit-log").isEmpty ? nil : flags.text("audit-log")
        auditLogRules = try RollingFileRules(
            json: flags.text("audit-log-rotation-config-json"), origin: flags.describe("audit-log-rotation-config-json"))
        let parts = flags.text("auth-token").split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        switch parts.first {
        case "simple": signedTokens = nil
        case "":
            acceptsPasswords = false
            note("auth-token", flags, "turns logins with a password off, as in etcd; set it to simple to allow them")
        case "jwt":
            let options = parts.dropFirst().filter { option in ["sign-method=", "pub-key=", "priv-key=", "ttl="].contains { option.hasPrefix($0) } }
            if options.count < parts.count - 1 {
                note("auth-token", flags, "has unknown options, which are ignored; there are sign-method, pub-key, priv-key and ttl")
            }
            signedTokens = try EtcdConfiguration.signedTokens(options[...], origin: flags.describe("auth-token"))
        default: throw UsageError("\(flags.describe("auth-token")): authentication tokens are of the kind simple or jwt")
        }
    }

    /// `options`: what follows the word `jwt`.
    package static func signedTokens(_ options: ArraySlice<String>, origin: String) throws(UsageError) -> SignedTokenSettings {
        var settings = SignedTokenSettings()
        var seen: Set<String> = []
        for option in options {
            let pair = option.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard pair.count == 2, seen.insert(pair[0]).inserted else {
                throw UsageError("\(origin): \"\(option)\" is not an option of its own; write name=value, each name once")
            }
            switch pair[0] {
            case "sign-method": settings.method = pair[1]
            case "pub-key": settings.publicKeyFile = pair[1].isEmpty ? nil : pair[1]
            case "priv-key": settings.privateKeyFile = pair[1].isEmpty ? nil : pair[1]
            case "ttl":
                guard let lifetime = Interval(text: pair[1]), lifetime > .zero else {
                    throw UsageError("\(origin): ttl must be a duration such as 10m")
                }
                settings.lifetime = lifetime
            default: throw UsageError("\(origin): unknown option \(pair[0]); there are sign-method, pub-key, priv-key and ttl")
            }
        }
        guard !settings.method.isEmpty else { throw UsageError("\(origin): authentication with jwt needs sign-method, such as RS256") }
        return settings
    }
}
