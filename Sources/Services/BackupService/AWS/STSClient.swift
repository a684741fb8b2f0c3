import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem
import Storage

/// Asks the Security Token Service for the temporary credentials of a role. For one thread.
struct STSClient {
    private let address: WebAddress
    private let region: AWSRegion
    private let transport: AWSTransport

    init(_ settings: StorageSettings.Bucket, _ configuration: AWSConfiguration, logger: Logger) throws(BackupFailure) {
        region = try AWSRegion(settings.region, configuration)
        let configured = try configuration.endpoint(of: "sts")
        address = try (configured ?? Setting("https://\(region.stsHost)", from: "the URL of STS in region \(region.name)")).webAddress()
        // A storage that has an STS of its own serves it with a certificate from the same authority.
        let authorities = (configured == nil ? nil : settings.authorities) ?? configuration["ca_bundle"]
        transport = try AWSTransport(configuration, authorities: authorities, logger: logger)
    }

    func assume(_ role: Setting, session: Setting?, webIdentity token: String) throws(BackupFailure) -> AWSCredentials {
        try call("AssumeRoleWithWebIdentity", role, session, [("WebIdentityToken", token)], signedWith: nil)
    }

    func assume(_ role: Setting, of profile: AWSConfiguration.Profile, with source: AWSCredentials) throws(BackupFailure) -> AWSCredentials {
        var parameters: [(String, String)] = []
        if let id = profile["external_id"] { parameters.append(("ExternalId", id.text)) }
        if let duration = profile["duration_seconds"] {
            guard let seconds = UInt32(duration.text) else { throw duration.mistake("must be a number of seconds, such as 3600") }
            parameters.append(("DurationSeconds", "\(seconds)"))
        }
        return try call("AssumeRole", role, profile["role_session_name"], parameters, signedWith: source)
    }

    private func call(
        _ action: String, _ role: Setting, _ session: Setting?, _ parameters: [(String, String)], signedWith source: AWSCredentials?
    ) throws(BackupFailure) -> AWSCredentials {
        let name = session?.text ?? "etcd-backup-\(transport.serverSeconds)"
        let form = [("Action", action), ("Version", "2011-06-15"), ("RoleArn", role.text), ("RoleSessionName", name)] + parameters
        let body = Bytes(AWSSignature.encoded(form))
        let path = address.path.isEmpty ? "/" : address.path
        let type = [("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")]
        let reply = try transport.retrying { () throws(BackupFailure) in
            var fields = type
            if let source {
                fields += AWSSignature(credentials: source.keys, region: region.name, service: "sts").fields(
                    "POST", host: address.hostField, path: path, query: [], headers: type, payload: Hex.text(SHA256.digest(body.span)),
                    seconds: transport.serverSeconds)
            }
            var reply = try transport.exchange(HTTP1ClientRequest("POST", path, headers: fields, body: .bytes(body)), with: address)
            // Some servers quote a token that they refuse.
            for (key, token) in parameters where key == "WebIdentityToken" && !reply.isSuccess {
                reply.text = reply.text.replacing(token, with: "<token>")
            }
            return reply
        }
        guard reply.isSuccess else {
            let advice =
                reply.isTransient
                ? "check the network, or name another server with AWS_ENDPOINT_URL_STS"
                : "check the role's trust policy, and \(source?.advice ?? "the web identity token")"
            throw role.mistake("STS at \(address) returned no credentials for the role (\(reply.summary)); \(advice)")
        }
        func value(_ name: String) -> String? { S3Text.value(name, in: reply.text[...])?.withoutOuterWhitespace }
        return try AWSCredentials(
            keyID: value("AccessKeyId"), secret: value("SecretAccessKey"), token: value("SessionToken"), expiration: value("Expiration"),
            origin: "the role \(role.text)")
    }
}
