import CommandLine
import EtcdBase
import EtcdSystem

extension EtcdConfiguration {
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
        allowsOlderPeers = flags.bool("unsafe-allow-older-peers")
        auditLog = flags.text("audit-log").isEmpty ? nil : flags.text("audit-log")
        auditLogRules = try RollingFileRules(
            json: flags.text("audit-log-rotation-config-json"), origin: flags.describe("audit-log-rotation-config-json"))
        let parts = flags.text("auth-token").split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        switch parts.first {
        case "simple": signedTokens = nil
        case "":
            acceptsPasswords = false
            note("auth-token", flags, "disables password logins, as in etcd; set it to simple to allow them")
        case "jwt":
            let options = parts.dropFirst().filter { option in ["sign-method=", "pub-key=", "priv-key=", "ttl="].contains { option.hasPrefix($0) } }
            if options.count < parts.count - 1 {
                note("auth-token", flags, "has unknown options, which are ignored; the valid options are sign-method, pub-key, priv-key and ttl")
            }
            signedTokens = try SignedTokenSettings(options: options[...], origin: flags.describe("auth-token"))
        default: throw UsageError("\(flags.describe("auth-token")): authentication tokens are of the kind simple or jwt")
        }
    }
}
