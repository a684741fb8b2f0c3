import EtcdBase
import EtcdWire

/// The keys that sign requests, with where they came from and when they expire.
struct AWSCredentials {
    let keys: AWSSignature.Credentials
    /// For messages.
    let origin: String
    /// In seconds since 1970; nil if it is not known.
    let expiry: Int64?

    init(keyID: String?, secret: String?, token: String?, expiration: String? = nil, origin: String) throws(BackupFailure) {
        guard let keyID, let secret, !secret.isEmpty else {
            throw BackupFailure(.storage, "the credentials from \(origin) lack the \(keyID == nil ? "access key id" : "secret access key")")
        }
        let token = token == "" ? nil : token
        for (name, text) in [("access key id", keyID), ("session token", token ?? "-")] where !text.isOneWord {
            throw BackupFailure(.storage, "the \(name) from \(origin) is not one word of ASCII characters\(Setting.hint(text))")
        }
        keys = AWSSignature.Credentials(keyID: keyID, secret: secret, sessionToken: token)
        self.origin = origin
        expiry = expiration.flatMap { (try? Moment($0, now: 0, assumesUTC: true))?.seconds }
    }

    /// From the JSON object of a `credential_process`, which has a version, or of a container's agent.
    init(json: Bytes, isVersioned: Bool, origin: String) throws(BackupFailure) {
        var fields: [String: String] = [:]
        var version: Int64?
        do throws(JSONError) {
            var reader = try JSONReader(json.span)
            try reader.open()
            while let name = try reader.nextMember() {
                switch name {
                case "Version": version = try reader.int64()
                case "AccessKeyId", "SecretAccessKey", "SessionToken", "Token", "Expiration": fields[name] = try reader.string()
                default: try reader.skip()
                }
            }
        } catch {
            // The parser's message may quote a secret.
            throw BackupFailure(.storage, "\(origin) gave no JSON object with the strings AccessKeyId and SecretAccessKey")
        }
        guard !isVersioned || version == 1 else { throw BackupFailure(.storage, "\(origin) gave credentials without \"Version\": 1") }
        try self.init(
            keyID: fields["AccessKeyId"], secret: fields["SecretAccessKey"], token: fields[isVersioned ? "SessionToken" : "Token"],
            expiration: fields["Expiration"], origin: origin)
    }

    /// What to do when a server does not accept them.
    var advice: String {
        let hint = [keys.keyID, keys.secret, keys.sessionToken ?? ""].map(Setting.hint).first { !$0.isEmpty }
        return "check the credentials from \(origin)\(hint ?? "")"
    }
}
