import Archives
import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import MemberFlags

/// The settings of a backup and of its storage, from flags and environment variables.
struct BackupSettings: Sendable {
    private let firstClient: ClientConfiguration
    private let passwordFile: String
    /// The endpoints are those that this machine's credentials list.
    private let followsMachine: Bool
    var storage: StorageSettings
    var interval: Interval
    var retention: Retention
    var packing: Packing
    var isContinuous: Bool
    let workDirectory: String
    var listenURLs: [TransportURL]
    var isOnce: Bool
    var logLevel: LogLevel

    static let flags: [CommandFlag] =
        StorageSettings.flags + [
            CommandFlag(
                "endpoints", nil, .strings, "http://localhost:2379", "members of the cluster; one provides the snapshot, and another verifies it"),
            CommandFlag("cacert", nil, .string, "", "CA file for verifying the certificates of --endpoints"),
            CommandFlag("cert", nil, .string, "", "client certificate for connecting to --endpoints"),
            CommandFlag("key", nil, .string, "", "private key of --cert"),
            CommandFlag("user", nil, .string, "", "log in to --endpoints as this user, who needs the right to take snapshots"),
            CommandFlag("password", nil, .string, "", "password of --user"),
            CommandFlag("password-file", nil, .string, "", "file that holds the password of --user; it is read again for each login"),
            CommandFlag("interval", nil, .duration, "1h", "interval between backups"),
            CommandFlag(
                "keep-hourly", nil, .uint, "24", "number of hourly backups to keep: the newest from each of the latest hours that have a backup"),
            CommandFlag("keep-daily", nil, .uint, "7", "number of daily backups to keep: the newest from each of the latest days that have a backup"),
            CommandFlag(
                "keep-weekly", nil, .uint, "4",
                "number of weekly backups to keep; if the hourly, daily and weekly numbers are all 0, everything is kept"),
            CommandFlag(
                "keep-ended-days", nil, .uint, "90",
                "days to keep the last state from before the cluster lost data or was restored; 0 keeps it until you delete it"),
            CommandFlag(
                "continuous", nil, .bool, "false", "also record all changes between the snapshots, so that fetch can give any second or revision"),
            CommandFlag("keep-changes", nil, .duration, "24h", "how long to keep recorded changes, and the snapshot that precedes them"),
            CommandFlag("compress", nil, .bool, "false", "compress backups and changes with zstd"),
            CommandFlag(
                "encrypt-to", nil, .strings, "", "encrypt backups and changes to these age public keys (age1...), or files with such keys"),
            CommandFlag("listen-urls", nil, .strings, "http://localhost:8089", "where to serve /metrics and /health"),
            CommandFlag("once", nil, .bool, "false", "make one backup and exit, for cron; this mode serves nothing over HTTP"),
            CommandFlag("log-level", nil, .string, "info", "debug, info, warn or error"),
        ]

    /// With the password that `--password-file` has now, because Kubernetes replaces that file when its Secret changes. Members of machines may have been
    /// replaced or moved too.
    var client: ClientConfiguration {
        var client: ClientConfiguration = firstClient
        let isRegularFile: Bool = !passwordFile.isEmpty && (try? Files.kind(passwordFile)) == .file
        let password: String? = isRegularFile ? try? Variables.password(inFile: passwordFile, namedBy: "--password-file") : nil
        if let password, !password.isEmpty { client.password = password }
        if followsMachine, let local = LocalLogin(endpoints: []) { client.endpoints = local.endpoints.map { Endpoint($0) } }
        return client
    }

    /// `ETCD_BACKUP_KEEP_DAILY` for `--keep-daily`.
    static func variable(_ flag: String) -> String { "ETCD_BACKUP_" + flag.replacing("-", with: "_").uppercased() }

    /// `given`, and from the environment what the command line leaves open.
    static func completed(_ given: CommandFlags, _ known: [CommandFlag], _ environment: [(name: String, value: String)]) throws(UsageError)
        -> CommandFlags
    {
        var flags = given
        // A Compose file cannot leave out a variable that has no value. Elsewhere an empty value is a setting, or a mistake to report.
        let isEmptyUnset: Bool = ComposeEnvironment(Variables(environment)) != nil
        for flag in known {
            guard let value = environment.first(where: { $0.name == variable(flag.name) })?.value else { continue }
            if isEmptyUnset, value.isEmpty { continue }
            let isDirectory = flag.name == "work-dir" || flag.name == "to" && !value.hasPrefix("s3://")
            if isDirectory, !given.isSet(flag.name) { try Variables.checkDirectory(value, namedBy: variable(flag.name)) }
            if let fault = flags.supply(flag.name, value) { throw UsageError("\(variable(flag.name)) is \"\(value)\": \(fault)", status: 2) }
        }
        return flags
    }

    init(_ given: CommandFlags, environment: [(name: String, value: String)]) throws(UsageError) {
        let flags = try Self.completed(given, Self.flags, environment)
        storage = try StorageSettings(flags, environment: environment, isEncrypted: !flags.text("encrypt-to").isEmpty)
        firstClient = try Self.client(flags)
        passwordFile = flags.text("password-file")
        followsMachine = !flags.isSet("endpoints") && LocalLogin(endpoints: [])?.endpoints == firstClient.endpoints.map(\.text)
        interval = flags.duration("interval")
        guard interval >= .seconds(10) else { throw Self.mistake("interval", flags.text("interval"), "must be at least 10s") }
        func count(_ name: String) -> Int { Int(clamping: flags.uint(name)) }
        // Their sum is computed.
        retention = Retention(
            hours: min(count("keep-hourly"), 1 << 32), days: min(count("keep-daily"), 1 << 32), weeks: min(count("keep-weekly"), 1 << 32))
        workDirectory = storage.workDirectory
        listenURLs = []
        for text in flags.list("listen-urls").map(\.withoutOuterWhitespace) {
            do throws(TransportURLError) { listenURLs.append(try TransportURL(text)) } catch { throw Self.mistake("listen-urls", text, "\(error)") }
        }
        if let url = listenURLs.first(where: \.isTLS) { throw Self.mistake("listen-urls", url.text, "metrics are served without TLS; use http") }
        (isOnce, isContinuous) = (flags.bool("once"), flags.bool("continuous"))
        let changesRetention = flags.duration("keep-changes")
        (retention.changesSeconds, retention.endedDays) = (changesRetention.milliseconds / 1000, Int64(min(count("keep-ended-days"), 1 << 32)))
        guard !flags.bool("once") || !flags.bool("continuous") else { throw UsageError("--once and --continuous cannot be used together", status: 2) }
        guard changesRetention > .zero else { throw Self.mistake("keep-changes", flags.text("keep-changes"), "must be more than 0") }
        let recipients = try Self.recipients(flags.list("encrypt-to"))
        // An empty variable sets nothing. An empty flag usually comes from a shell's variable that is not set.
        guard !recipients.isEmpty || !given.isSet("encrypt-to") && flags.text("encrypt-to").isEmpty else {
            throw UsageError("--encrypt-to names no key, so backups would not be encrypted; give a public key (age1...), or leave it out", status: 2)
        }
        for (name, value) in environment where recipients.isEmpty && name.hasPrefix("ETCD_") {
            guard let setting = IgnoredSetting(name, value, label: name, .unknown),
                setting.resembles("etcd-backup-encrypt-to") || name.hasPrefix("ETCD_BACKUP_ENCRYPT") || name == "ETCD_ENCRYPT_TO"
            else { continue }
            throw UsageError("\(name) is no setting, so backups would not be encrypted; write ETCD_BACKUP_ENCRYPT_TO, or remove it", status: 2)
        }
        packing = Packing(compresses: flags.bool("compress"), recipients: recipients)
        let level = flags.text("log-level")
        guard let known = LogLevel.allCases.first(where: { $0.name == level.lowercased() }) else {
            throw Self.mistake("log-level", level, "no such level")
        }
        logLevel = known
    }

    /// Somebody may give the private key by mistake, so no message repeats the value.
    private static func recipients(_ values: [String]) throws(UsageError) -> [AgeRecipient] {
        var recipients: [AgeRecipient] = []
        for value in values.map(\.withoutOuterWhitespace) where !value.isEmpty {
            let isKey = Files.stamp(value) == nil && (["age1", "ssh-"].contains { value.lowercased().hasPrefix($0) } || value.contains("AGE-"))
            do {
                let text = isKey ? Array(value.utf8) : try Files.read(value, bytesMax: 1 << 20).array
                recipients += try AgeRecipient.parse(text, source: isKey ? "--encrypt-to" : value)
            } catch let error as FileError {
                throw UsageError("--encrypt-to is neither a public key (age1...) nor a file with such keys: \(error)", status: 2)
            } catch { throw UsageError("\(error)", status: 2) }
        }
        return recipients
    }

    private static func client(_ flags: CommandFlags) throws(UsageError) -> ClientConfiguration {
        var endpoints = flags.list("endpoints").map(\.withoutOuterWhitespace).filter { !$0.isEmpty }
        let hasFiles: Bool = ["cacert", "cert", "key"].contains { !flags.text($0).isEmpty }
        let local: LocalLogin? = hasFiles ? nil : LocalLogin(endpoints: flags.isSet("endpoints") ? endpoints : [])
        if let local, !flags.isSet("endpoints") { endpoints = local.endpoints }
        guard !endpoints.isEmpty else { throw mistake("endpoints", "", "name at least one member") }
        var configuration = ClientConfiguration(endpoints: endpoints.map { Endpoint($0) })
        (configuration.user, configuration.password) = (flags.text("user"), flags.text("password"))
        let passwordFile = flags.text("password-file")
        if !passwordFile.isEmpty {
            guard configuration.password.isEmpty else { throw UsageError("--password and --password-file cannot be used together", status: 2) }
            configuration.password = try Variables.password(inFile: passwordFile, namedBy: "--password-file")
        }
        // As etcdctl takes them.
        if configuration.password.isEmpty, let colon = configuration.user.firstIndex(of: ":") {
            (configuration.user, configuration.password) = (String(configuration.user[..<colon]), String(configuration.user[colon...].dropFirst()))
        }
        let hasNoLogin: Bool = configuration.user.isEmpty && configuration.password.isEmpty
        if hasNoLogin, local?.files == nil, let password = ComposeEnvironment()?.rootPassword {
            configuration.user = "root"
            configuration.password = password
        }
        guard configuration.user.isEmpty == configuration.password.isEmpty else {
            throw UsageError("--user and a password belong together, and one is missing", status: 2)
        }
        func file(_ name: String) -> String? { flags.text(name).isEmpty ? nil : flags.text(name) }
        let root: String? = configuration.user.isEmpty ? local?.files?.root : local?.files?.besidePassword
        configuration.security.authoritiesFile = file("cacert") ?? local?.files?.authorities
        configuration.security.certificateFile = file("cert") ?? root
        configuration.security.keyFile = file("key") ?? root
        configuration.security.isDefault = configuration.security != ClientSecurity()
        // Finds a wrong file at once.
        do throws(ClientError) { configuration.dialer = try configuration.security.makeDialer(application: "h2") } catch {
            throw UsageError(error.message, status: 2)
        }
        return configuration
    }

    static func mistake(_ flag: String, _ value: String, _ reason: String) -> UsageError {
        UsageError("--\(flag) is \"\(value)\": \(reason)", status: 2)
    }
}
