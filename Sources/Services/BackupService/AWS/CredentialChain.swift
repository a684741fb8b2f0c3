import CommandLine
import EtcdBase
import EtcdSystem

/// Finds credentials where Amazon's tools do, in the order of botocore's provider chain. A source that is configured and fails is an error: the
/// next one would be another identity.
struct CredentialChain {
    typealias Profile = AWSConfiguration.Profile

    let configuration: AWSConfiguration
    let settings: StorageSettings.Bucket
    let logger: Logger
    private var environment: AWSEnvironment { configuration.environment }

    func find() throws(BackupFailure) -> AWSCredentials {
        let profile = configuration.profile
        if let found = try fromVariables() { return found }
        if Self.assumesRole(profile) { return try assumeRole(of: profile, visited: []) }
        if let found = try fromProfile(profile, withVariables: true) { return found }
        if let found = try fromOlderFiles() { return found }
        if let found = try ContainerCredentials(configuration)?.fetch(logger: logger) { return found }
        if let secret = environment["AWS_SECRET_ACCESS_KEY"] ?? profile["aws_secret_access_key"] {
            throw BackupFailure(.storage, "there are no credentials for the bucket: \(secret.origin) has no access key id beside it")
        }
        throw BackupFailure(
            .storage,
            "there are no credentials for the bucket: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write aws_access_key_id and "
                + "aws_secret_access_key in section [\(profile.name)] of AWS_SHARED_CREDENTIALS_FILE. \(configuration.summary). "
                + "The EC2 instance metadata service is not supported")
    }

    // MARK: Keys

    private func fromVariables() throws(BackupFailure) -> AWSCredentials? {
        guard let keyID = environment["AWS_ACCESS_KEY_ID"] else { return nil }
        return try AWSCredentials(
            keyID: keyID.text, secret: environment["AWS_SECRET_ACCESS_KEY"]?.text,
            token: (environment["AWS_SECURITY_TOKEN"] ?? environment["AWS_SESSION_TOKEN"])?.text,
            origin: "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
    }

    /// The keys of a pair come from one section of one file.
    private func keys(in section: INIFile.Section?, _ name: String, of path: String) throws(BackupFailure) -> AWSCredentials? {
        let profile = Profile(name: name, entries: section ?? [:])
        guard let keyID = profile["aws_access_key_id"] else { return nil }
        guard let secret = profile["aws_secret_access_key"] else {
            throw BackupFailure(.storage, "\(path) has aws_access_key_id but no aws_secret_access_key in section [\(name)]")
        }
        return try AWSCredentials(
            keyID: keyID.text, secret: secret.text, token: (profile["aws_security_token"] ?? profile["aws_session_token"])?.text,
            origin: "section [\(name)] of \(path)")
    }

    /// The files of the EC2 command line tools and of boto 2.
    private func fromOlderFiles() throws(BackupFailure) -> AWSCredentials? {
        if let named = environment["AWS_CREDENTIAL_FILE"] {
            let lines = try Setting(environment.expanded(named.text), from: named.origin).fileContents().split(whereSeparator: \.isNewline)
            func value(_ key: String) -> String? {
                lines.map(\.withoutOuterWhitespace).last { $0.hasPrefix(key) }.map { String($0.dropFirst(key.count)) }
            }
            if let keyID = value("AWSAccessKeyId=") {
                return try AWSCredentials(keyID: keyID, secret: value("AWSSecretKey="), token: nil, origin: named.text)
            }
        }
        for path in environment["BOTO_CONFIG"].map({ [$0.text] }) ?? ["/etc/boto.cfg", "~/.boto"] {
            let file = try AWSConfiguration.Source.read(environment.expanded(path))
            if let found = try keys(in: file.contents.section("Credentials"), "Credentials", of: file.path) { return found }
        }
        return nil
    }

    // MARK: Profiles

    /// All that a profile can have but a role with a source. `withVariables` is false for a source profile.
    private func fromProfile(_ profile: Profile, withVariables: Bool) throws(BackupFailure) -> AWSCredentials? {
        func setting(_ key: String) -> Setting? { (withVariables ? environment["AWS_" + key.uppercased()] : nil) ?? profile[key] }
        if let file = setting("web_identity_token_file") {
            guard let role = setting("role_arn") else { throw file.mistake("a web identity needs a role; set AWS_ROLE_ARN or role_arn") }
            let token = try file.fileContents().withoutOuterWhitespace
            guard !token.isEmpty else { throw file.mistake("the file is empty") }
            return try tokenService().assume(role, session: setting("role_session_name"), webIdentity: token)
        }
        let (credentialsFile, name) = (configuration.credentialsFile, profile.name)
        if let found = try keys(in: credentialsFile.contents.section(name), name, of: credentialsFile.path) { return found }
        if let command = profile["credential_process"] { return try fromProcess(command) }
        if let found = try keys(in: configuration.configSection("profile", name), name, of: configuration.configFile.path) { return found }
        if let login = profile["sso_session"] ?? profile["sso_start_url"] ?? profile["sso_account_id"] ?? profile["login_session"] {
            throw login.mistake(
                "SSO (IAM Identity Center) and `aws login` are not supported; use another profile with "
                    + "credential_process = aws configure export-credentials --profile \(name)")
        }
        return nil
    }

    private func fromProcess(_ command: Setting) throws(BackupFailure) -> AWSCredentials {
        // Its arguments may be secrets, so messages name only the line.
        guard let words = ShellWords.split(command.text), !words.isEmpty else {
            throw BackupFailure(.storage, "\(command.origin) has a quote that is not closed")
        }
        let outcome = Subprocess.capture(words, timeout: .seconds(60), bytesMax: 1 << 20)
        if let problem = outcome.problem {
            let complaint = String(decoding: outcome.errorOutput, as: UTF8.self).split(whereSeparator: \.isNewline).last
            throw BackupFailure(.storage, "\(command.origin) failed: \(problem)\(complaint.map { ": \($0.prefix(200))" } ?? "")")
        }
        return try AWSCredentials(json: Bytes(String(decoding: outcome.output, as: UTF8.self)), isVersioned: true, origin: command.origin)
    }

    // MARK: Roles

    private static func assumesRole(_ profile: Profile) -> Bool { profile["role_arn"] != nil && profile["web_identity_token_file"] == nil }

    private func tokenService() throws(BackupFailure) -> STSClient { try STSClient(settings, configuration, logger: logger) }

    /// `visited`: the profiles that have led to this one.
    private func assumeRole(of profile: Profile, visited: [String]) throws(BackupFailure) -> AWSCredentials {
        guard let role = profile["role_arn"] else { preconditionFailure("the profile has no role") }
        if let device = profile["mfa_serial"] { throw device.mistake("a service cannot ask for MFA codes; use a role that needs none") }
        let source: AWSCredentials
        switch (profile["source_profile"], profile["credential_source"]) {
        case (let name?, nil): source = try fromSourceProfile(name, visited: visited + [profile.name])
        case (nil, let kind?): source = try fromCredentialSource(kind)
        case (nil, nil): throw role.mistake("a role needs source_profile, credential_source or web_identity_token_file in its profile")
        case (_?, let kind?): throw kind.mistake("the profile has source_profile too; remove one of them")
        }
        return try tokenService().assume(role, of: profile, with: source)
    }

    private func fromSourceProfile(_ name: Setting, visited: [String]) throws(BackupFailure) -> AWSCredentials {
        guard let profile = configuration.profile(named: name.text) else { throw configuration.missingProfile(name) }
        // A profile may be its own source if it has keys.
        let hasKeys = profile["aws_access_key_id"] != nil
        guard !visited.contains(name.text) || (hasKeys && name.text == visited.last), visited.count <= 16 else {
            throw name.mistake("the profiles form a loop, or a chain of more than 16: \((visited + [name.text]).joined(separator: ", "))")
        }
        if !hasKeys, Self.assumesRole(profile) { return try assumeRole(of: profile, visited: visited) }
        guard let found = try fromProfile(profile, withVariables: false) else { throw name.mistake("that profile has no credentials") }
        return found
    }

    private func fromCredentialSource(_ kind: Setting) throws(BackupFailure) -> AWSCredentials {
        switch kind.text.lowercased() {
        case "environment":
            guard let found = try fromVariables() else { throw kind.mistake("AWS_ACCESS_KEY_ID is not set") }
            return found
        case "ecscontainer":
            guard let agent = try ContainerCredentials(configuration) else { throw kind.mistake("AWS_CONTAINER_CREDENTIALS_FULL_URI is not set") }
            return try agent.fetch(logger: logger)
        case "ec2instancemetadata": throw kind.mistake("the EC2 instance metadata service is not supported; use keys or credential_process")
        default: throw kind.mistake("must be Environment or EcsContainer")
        }
    }
}
