import EtcdBase
import EtcdSystem

/// The variables and the two shared files of Amazon's tools, with botocore's order of precedence: a variable, the credentials file, the config file.
struct AWSConfiguration {
    /// The keys of one profile.
    struct Profile {
        var name: String
        var entries: INIFile.Section

        /// Nil also for an empty value.
        subscript(key: String) -> Setting? { entries[key].flatMap { $0.text.isEmpty ? nil : Setting($0.text, from: "\(key) (\($0.origin))") } }

        /// A key below `service =`.
        subscript(service: String, key: String) -> Setting? { entries[service]?.nested[key].flatMap { $0.text.isEmpty ? nil : $0 } }
    }

    /// One of the files.
    struct Source {
        var path: String
        var contents = INIFile()
        /// Why it could not be read.
        var failure: FileError?

        static func read(_ path: String) throws(BackupFailure) -> Source {
            let bytes: Bytes
            do throws(FileError) { bytes = try Files.read(path, bytesMax: 1 << 20) } catch { return Source(path: path, failure: error) }
            return Source(path: path, contents: try INIFile(bytes.span.array, path: path))
        }

        /// For messages about something that was not found in it.
        var summary: String {
            if let failure { return "\(path) cannot be read (\(failure.reason))" }
            let names = contents.sections.prefix(10).map { "[\($0.name)]" }.joined(separator: ", ")
            return "\(path) has \(names.isEmpty ? "no profile" : names)"
        }
    }

    let environment: AWSEnvironment
    let credentialsFile: Source
    let configFile: Source
    /// The profile in use. It has no keys if neither file has it.
    private(set) var profile = Profile(name: "default", entries: [:])

    init(_ environment: AWSEnvironment) throws(BackupFailure) {
        self.environment = environment
        credentialsFile = try Source.read(environment.expanded(environment["AWS_SHARED_CREDENTIALS_FILE"]?.text ?? "~/.aws/credentials"))
        configFile = try Source.read(environment.expanded(environment["AWS_CONFIG_FILE"]?.text ?? "~/.aws/config"))
        // Without its endpoint, backups would go to another storage.
        if let named = environment["AWS_CONFIG_FILE"], let failure = configFile.failure, !failure.isNotFound {
            throw named.mistake("the file cannot be read (\(failure.reason))")
        }
        let chosen = environment["AWS_DEFAULT_PROFILE"] ?? environment["AWS_PROFILE"]
        if let found = profile(named: chosen?.text ?? "default") {
            profile = found
        } else if let chosen, chosen.text != "default", environment["AWS_ACCESS_KEY_ID"] == nil {
            throw missingProfile(chosen)
        }
    }

    func profile(named name: String) -> Profile? {
        let parts = [configSection("profile", name), credentialsFile.contents.section(name)].compactMap { $0 }
        return parts.isEmpty ? nil : Profile(name: name, entries: parts.reduce([:]) { $0.merging($1) { _, later in later } })
    }

    /// `[kind name]` of the config file, where the name may have quotes. The default profile needs no kind. The last such section counts.
    func configSection(_ kind: String, _ name: String) -> INIFile.Section? {
        configFile.contents.sections.last { section in
            if section.name == "default" { return kind == "profile" && name == "default" }
            return section.name.hasPrefix(kind) && ShellWords.split(section.name)?.dropFirst() == [name]
        }?.entries
    }

    func missingProfile(_ name: Setting) -> BackupFailure {
        name.mistake(
            "there is no such profile; write [\(name.text)] in the credentials file or [profile \(name.text)] in the config file. \(summary)")
    }

    var summary: String { "\(credentialsFile.summary); \(configFile.summary)" }

    /// For the settings whose variable is the key in capitals after `AWS_`.
    subscript(key: String) -> Setting? { environment["AWS_" + key.uppercased()] ?? profile[key] }

    var region: Setting? { environment["AWS_REGION"] ?? environment["AWS_DEFAULT_REGION"] ?? profile["region"] }

    /// The URL that replaces Amazon's own for `s3` or `sts`.
    func endpoint(of service: String) throws(BackupFailure) -> Setting? {
        if self["ignore_configured_endpoint_urls"]?.isTrue == true { return nil }
        if let url = environment["AWS_ENDPOINT_URL_" + service.uppercased()] ?? environment["AWS_ENDPOINT_URL"] { return url }
        if let name = profile["services"] {
            guard let entries = configSection("services", name.text) else { throw name.mistake("\(configFile.path) has no [services \(name.text)]") }
            if let url = Profile(name: name.text, entries: entries)[service, "endpoint_url"] { return url }
        }
        // The last form is that of the plugin awscli-plugin-endpoint, which the manuals of several storages prescribe.
        return profile["endpoint_url"] ?? profile[service, "endpoint_url"]
    }
}

extension WebAddress {
    /// The Host field, which is signed: it names the port only if that is not the scheme's own.
    var hostField: String {
        server.port == (server.isTLS ? 443 : 80) ? String(server.address.dropLast(server.isTLS ? 4 : 3)) : server.address
    }
}
