import CommandLine
import EtcdBase
import EtcdSystem

/// What the start scripts of the image bitnami/etcd would make of a container's variables (docs/reference/images.md).
///
/// Its defaults apply only in the image etcd-swift:compat, and only to a container that was written for bitnami's: one that has a variable which
/// only that image knows, and none of the flags which that image refuses because it sets their variables. A volume
/// under /bitnami alone only brings the data directory.
struct BitnamiSettings {
    /// What comes before absolute paths. Empty, except in tests.
    private let root: String
    /// The user's own command has started the member. The bitnami image then skips its set-up, and so refuses nothing.
    private let isOwnCommand: Bool
    /// The variable by which the container is known to be written for the bitnami image. Nil: etcd's own defaults apply.
    private var sign: String?
    /// The variables `ETCD_CFG_…`.
    private var overrides: [(variable: String, value: String)] = []
    /// Whether there is a configuration file.
    private var hasFile = false
    /// The image writes it into its configuration file.
    private var initialCluster: String?
    /// The file from which the image would restore a member without data.
    private var snapshot: String?
    private var defaultsUsed: [String] = []

    private static let allowNone = "ALLOW_NONE_AUTHENTICATION"
    private static let overridePrefix = "ETCD_CFG_"
    /// For clusters of the Helm chart, whose scripts change the members and keep snapshots.
    private static let withoutEffect = [
        "ETCD_ON_K8S", "ETCD_CLUSTER_DOMAIN", "ETCD_DISASTER_RECOVERY", "ETCD_SNAPSHOTS_DIR", "ETCD_SNAPSHOT_HISTORY_LIMIT",
    ]
    private static let ofSnapshot = ["ETCD_START_FROM_SNAPSHOT", "ETCD_INIT_SNAPSHOTS_DIR", "ETCD_INIT_SNAPSHOT_FILENAME"]
    /// Each may be given as a file, by the same name with `_FILE`.
    private static let fromFiles =
        [allowNone] + withoutEffect + ofSnapshot + [
            "ETCD_NAME", "ETCD_LOG_LEVEL", "ETCD_LISTEN_CLIENT_URLS", "ETCD_ADVERTISE_CLIENT_URLS", "ETCD_LISTEN_PEER_URLS",
            "ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE", "ETCD_INITIAL_CLUSTER_TOKEN", "ETCD_AUTO_TLS",
            "ETCD_CERT_FILE", "ETCD_KEY_FILE", "ETCD_TRUSTED_CA_FILE", "ETCD_CLIENT_CERT_AUTH", "ETCD_PEER_AUTO_TLS",
        ]
    private static let signs = [allowNone, allowNone + "_FILE", RootPassword.variable, RootPassword.fileVariable]
    private static let addresses = [("listen-client-urls", "http://0.0.0.0:2379"), ("advertise-client-urls", "http://127.0.0.1:2379")]

    private static let dataPath = "/bitnami/etcd/data"
    private var dataDirectory: String { root + Self.dataPath }
    private var configurationFile: String { root + "/opt/bitnami/etcd/conf/etcd.yaml" }
    var isCompatImage: Bool { Self.exists(root + "/opt/bitnami/etcd/bin/etcd") }

    /// The image's default command and its start script call the member by a path that the bitnami image lacks, so no command for that image has it.
    init(root: String, program: String?) {
        self.root = root
        isOwnCommand = program != nil && program != "/usr/local/bin/etcd"
    }

    /// For the log. Nil if nothing of this applies.
    var note: String? {
        guard let sign else { return defaultsUsed.first.map { "a volume of the bitnami image is mounted, so its default applies: \($0)" } }
        return "\(sign) is set, so the defaults of the bitnami image apply" + (defaultsUsed.isEmpty ? "" : ": \(defaultsUsed.joined(separator: " "))")
    }

    // MARK: Before the variables set flags

    /// Takes the variables that are no flags out. `settings` are those of the command line.
    mutating func take(from variables: inout Variables, _ settings: inout FlagSettings, hasPassword: Bool) throws(UsageError) {
        guard let found = variables.names.first(where: { Self.signs.contains($0) || $0.hasPrefix(Self.overridePrefix) }) else { return }
        let flag = (["data-dir"] + Self.addresses.map(\.0)).first(where: settings.isSet)
        guard isCompatImage, flag == nil else {
            let reason = isCompatImage ? "--\(flag ?? "") is on the command line" : "this is not the image etcd-swift:compat"
            guard variables[Self.allowNone] != nil || isCompatImage || Self.exists(root + "/bitnami") else { return }
            return settings.warn(
                "\(found) is a variable of the bitnami image, whose defaults for --listen-client-urls and --data-dir do not apply: \(reason)")
        }
        sign = found
        for name in Self.fromFiles {
            guard let path = variables[name + "_FILE"] else { continue }
            variables[name] = String(decoding: try Variables.contents(of: path, namedBy: name + "_FILE"), as: UTF8.self)
            variables[name + "_FILE"] = nil
        }
        if !Self.isYes(variables[Self.allowNone]), !hasPassword {
            let fault = "\(RootPassword.variable) is empty or not set"
            guard isOwnCommand else { throw UsageError("\(fault): set it, or set \(Self.allowNone)=yes to serve all clients without a login") }
            settings.warn(
                "\(fault), and the container has a command of its own: all clients are served without a login until authentication is enabled")
        }
        takeOwnVariables(from: &variables, &settings)
        try completeInitialCluster(in: &variables)
        hasFile = settings.isSet("config-file") || variables["ETCD_CONFIG_FILE"] != nil
        if !hasFile, Self.exists(configurationFile) {
            hasFile = true
            variables["ETCD_CONFIG_FILE"] = configurationFile
            defaultsUsed.append("--config-file=\(configurationFile)")
            (initialCluster, variables["ETCD_INITIAL_CLUSTER"]) = (variables["ETCD_INITIAL_CLUSTER"], nil)
        }
    }

    private mutating func takeOwnVariables(from variables: inout Variables, _ settings: inout FlagSettings) {
        if Self.isYes(variables["ETCD_START_FROM_SNAPSHOT"]) {
            snapshot = "\(variables["ETCD_INIT_SNAPSHOTS_DIR"] ?? "/init-snapshot")/\(variables["ETCD_INIT_SNAPSHOT_FILENAME"] ?? "FILE")"
        }
        for name in Self.withoutEffect where !["no", "false", nil].contains(variables[name]) {
            settings.warn("\(name) has no effect here: it is for the scripts of bitnami's Helm chart")
        }
        let overriding = variables.names.filter { $0.hasPrefix(Self.overridePrefix) }
        overrides = overriding.compactMap { name in variables[name].map { (name, $0) } }
        for name in overriding + Self.withoutEffect + Self.ofSnapshot { variables[name] = nil }
    }

    /// A list of host names stands for members of these names, with the scheme and the port of this one.
    private func completeInitialCluster(in variables: inout Variables) throws(UsageError) {
        guard let hosts = variables["ETCD_INITIAL_CLUSTER"], !hosts.contains("=") else { return }
        guard let own = variables["ETCD_INITIAL_ADVERTISE_PEER_URLS"].flatMap({ try? TransportURL.list($0) })?.first else {
            throw UsageError("ETCD_INITIAL_CLUSTER \"\(hosts)\" names only hosts: set ETCD_INITIAL_ADVERTISE_PEER_URLS, or write name=URL for each")
        }
        let members = hosts.split { ",; ".contains($0) }.map { "\($0)=\(own.scheme.rawValue)://\($0):\(own.port)" }
        variables["ETCD_INITIAL_CLUSTER"] = members.joined(separator: ",")
    }

    // MARK: After the variables and the configuration file

    /// Applies `ETCD_CFG_…`, then the defaults.
    mutating func complete(_ settings: inout FlagSettings, of flags: FlagSet) throws(UsageError) {
        if isCompatImage, let directory = directoryOfLatestImage(settings) { try flags.set("data-dir", to: directory, .defaultValue, in: &settings) }
        guard sign != nil else {
            if isCompatImage, hasOnlyOwnVolume(settings) { try useDefault("data-dir", dataDirectory, &settings, flags) }
            return
        }
        if let initialCluster { try flags.set("initial-cluster", to: initialCluster, .environment("ETCD_INITIAL_CLUSTER"), in: &settings) }
        for (variable, value) in overrides {
            guard let flag = Self.flag(of: variable, in: flags) else {
                settings.warn("unrecognized environment variable \(variable)")
                settings.ignore(String(variable.dropFirst(Self.overridePrefix.count)), value, label: "the environment variable \(variable)", .unknown)
                continue
            }
            try flags.set(flag, to: value, .environment(variable), in: &settings)
        }
        // With a configuration file etcd does not see the image's variables, so that it listens where the file says.
        for (flag, value) in Self.addresses where !hasFile && !settings.isSet(flag) { try useDefault(flag, value, &settings, flags) }
        if usesOwnDataDirectory(&settings) { try useDefault("data-dir", dataDirectory, &settings, flags) }
        try checkSnapshot(&settings)
    }

    private mutating func useDefault(_ flag: String, _ value: String, _ settings: inout FlagSettings, _ flags: FlagSet) throws(UsageError) {
        try flags.set(flag, to: value, .defaultValue, in: &settings)
        defaultsUsed.append("--\(flag)=\(value)")
    }

    /// Where etcd-swift:latest has its data, if that is where this container's data or only volume is. Its messages send users to this image.
    private func directoryOfLatestImage(_ settings: FlagSettings) -> String? {
        let (name, volume) = (Self.directory(settings), "/etcd-data")
        guard settings.text("data-dir").isEmpty, !Self.holdsMember(name), !Self.holdsMember(dataDirectory) else { return nil }
        let isOnlyVolume = isOnVolume(volume) && !hasOfficialVolume(settings) && !isOnVolume(Self.dataPath)
        return isOnlyVolume || Self.holdsMember("\(root)\(volume)/\(name)") ? "\(root)\(volume)/\(name)" : nil
    }

    /// With etcd's default the data would be lost with the container, while there is a volume for it.
    private func hasOnlyOwnVolume(_ settings: FlagSettings) -> Bool {
        settings.text("data-dir").isEmpty && !Self.holdsMember(Self.directory(settings)) && !hasOfficialVolume(settings)
            && isOnVolume(Self.dataPath)
    }

    /// The official image keeps its data below its working directory.
    private func hasOfficialVolume(_ settings: FlagSettings) -> Bool { isOnVolume("/var/lib/etcd/" + Self.directory(settings)) }

    /// Data that exists decides before all else, so that no member starts empty beside its data.
    private func usesOwnDataDirectory(_ settings: inout FlagSettings) -> Bool {
        if Self.holdsMember(Self.directory(settings)) { return false }
        let hasData = Self.holdsMember(dataDirectory)
        guard !settings.text("data-dir").isEmpty else { return hasData || isOnVolume(Self.dataPath) || !hasOfficialVolume(settings) }
        // Some releases of the bitnami image overwrite this variable.
        guard hasData, case .environment = settings.setting("data-dir").origin else { return false }
        settings.warn("\(settings.describe("data-dir")) is ignored: it holds no member, and \(dataDirectory) does")
        return true
    }

    private func isOnVolume(_ path: String) -> Bool {
        let table = String(decoding: (try? Files.readStream(root + "/proc/self/mounts")) ?? [], as: UTF8.self)
        let mountPoints = table.split(separator: "\n").compactMap { $0.split(separator: " ").dropFirst().first }
        return mountPoints.contains { (path + "/").hasPrefix($0 + "/") }
    }

    private func checkSnapshot(_ settings: inout FlagSettings) throws(UsageError) {
        let directory = Self.directory(settings)
        guard let snapshot, !Self.holdsMember(directory) else { return }
        guard !isOwnCommand else { return settings.warn("ETCD_START_FROM_SNAPSHOT has no effect: the container has a command of its own") }
        throw UsageError(
            "ETCD_START_FROM_SNAPSHOT is set, and \(directory) holds no member. The member does not restore a snapshot automatically: run `etcdutl "
                + "snapshot restore \(snapshot) --data-dir \(directory)` once in this container. For a cluster, add --name, --initial-cluster and "
                + "--initial-advertise-peer-urls")
    }

    /// The keys below `client-transport-security` may be written with `CLIENT_` or without.
    private static func flag(of variable: String, in flags: FlagSet) -> String? {
        let name = String(variable.dropFirst(overridePrefix.count).lowercased().map { $0 == "_" ? "-" : $0 })
        let ofClients = ["cert-file", "key-file", "client-cert-auth", "trusted-ca-file", "auto-tls"]
        if let flag = ofClients.first(where: { name == "client-" + $0 }) { return flag }
        return flags.definition(of: name) != nil && !["version", "config-file"].contains(name) ? name : nil
    }

    private static func directory(_ settings: FlagSettings) -> String {
        settings.text("data-dir").isEmpty ? settings.text("name") + ".etcd" : settings.text("data-dir")
    }

    private static func exists(_ path: String) -> Bool { Files.stamp(path) != nil }

    /// What this user may not look at counts too, so that the member reports it.
    private static func holdsMember(_ directory: String) -> Bool {
        do throws(FileError) { return try Files.kind(DataPaths(directory).member) != nil } catch { return error.isDenied }
    }

    private static func isYes(_ value: String?) -> Bool { ["yes", "true", "1"].contains(value?.lowercased()) }
}

extension FlagSet {
    fileprivate func set(_ flag: String, to text: String, _ origin: FlagSettings.Origin, in settings: inout FlagSettings) throws(UsageError) {
        guard let definition = definition(of: flag) else { preconditionFailure("no flag --\(flag)") }
        try set(definition, text, origin, in: &settings)
    }
}
