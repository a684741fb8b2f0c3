import CommandLine
import ConfdTemplates
import EtcdBase
import EtcdSystem
import Glibc
import TOML
import TextFormats

/// The settings of the whole program. Those that a resource can override are its defaults.
struct ConfdSettings: Sendable {
    enum Task { case render, checkConfig, validate, preflight }
    enum Mode: Equatable { case onetime, watch, interval(Interval) }
    /// What the global prefix does to that of a resource.
    enum PrefixRule { case replace, join }

    let task: Task
    let mode: Mode
    /// The backend is named as a command, as only abtreece/confd has it.
    let isFork: Bool
    /// The program is called `confd`, and does what confd 0.16 does where its own rules are stricter. docs/applications/confd.md has the table.
    let followsOriginal: Bool
    let backend: BackendSettings
    let directory: String
    /// The permissions of a new file whose resource has no mode.
    let newFileMode: UInt32
    let prefix: String
    /// Nil: as the original whose form the settings have.
    let prefixRule: PrefixRule?
    let keyringFile: String?
    let onlyResource: String?
    let mockDataFile: String?

    let isNoop: Bool
    let isSyncOnly: Bool
    let keepsStageFile: Bool
    let requiresKeys: Bool
    let failsFast: Bool
    let showsCommandOutput: Bool
    let diffStyle: UnifiedDiff.Style

    let debounce: Interval
    let debounceMax: Interval
    let batchInterval: Interval
    let reloadIntervalMin: Interval
    private let retryPauses: ClosedRange<Interval>
    let checkTimeout: Interval
    let reloadTimeout: Interval

    /// Empty: there is none.
    let application: [String]
    /// Nil: the application is restarted.
    let reloadSignal: Int32?
    let stopSignal: Int32
    let shutdownTimeout: Interval

    let metricsURL: TransportURL?
    let notifiesSystemd: Bool
    let watchdogInterval: Interval
    let logLevel: LogLevel
    let logFormat: LogFormat
    private(set) var warnings: [String] = []

    var resourcesDirectory: String { directory + "/conf.d" }
    var templatesDirectory: String { directory + "/templates" }

    /// The pause after so many failures in a row.
    func retryPause(after failures: Int) -> Interval {
        retryPauses.lowerBound.backedOff(times: failures - 1, upTo: retryPauses.upperBound)
    }

    init(_ input: CommandInput, _ variables: Variables, followsOriginal: Bool) throws(UsageError) {
        self.followsOriginal = followsOriginal
        var values = SettingValues()
        let count = input.argumentsBeforeDashes ?? input.arguments.count
        application = Array(input.arguments[count...])
        var words = Array(input.arguments[..<count])
        if followsOriginal, let stray = words.first(where: { $0 != "true" && !$0.isEmpty }), BackendSettings.Kind(rawValue: stray) == nil {
            warnings.append("the word \(GoText.quote(stray)) on the command line is ignored; give a flag its value as -flag=value")
            words = []
        }
        isFork = try Self.takeBackend(from: words[...], input.flags, into: &values)
        let isOriginalForm = followsOriginal && !isFork
        values.add(input.flags)
        if !isOriginalForm { values.add(variables) }
        let file = values.text("config-file")
        if Files.stamp(file) != nil || errno != ENOENT {
            try values.add(try TOMLTable(file: file), of: file, known: ConfdFlags.settable, isOriginalForm: isOriginalForm)
        } else if values.isSet("config-file"), !file.isEmpty {
            warnings.append("\(values.describe("config-file")): there is no such file, so it is not read")
        }
        if isOriginalForm { values.addAsOriginal(variables) }
        warnings += values.warnings
        if isOriginalForm { for name in ["check-cmd-timeout", "reload-cmd-timeout"] { values.supply(name, "0s", origin: "confd") } }

        task = try values.bool("check-config") ? .checkConfig : values.bool("validate") ? .validate : values.bool("preflight") ? .preflight : .render
        mode = try Self.mode(values)
        backend = try BackendSettings(values, isFork: isFork, followsOriginal: followsOriginal, peers: variables["ETCDCTL_PEERS"])
        directory = values.nonEmpty("confdir") ?? "."
        let directoryVariable = ConfdFlags.variable("confdir")
        if values.origin("confdir") == directoryVariable { try Variables.checkDirectory(directory, namedBy: directoryVariable) }
        // The umask can be read only by setting it. No other thread runs yet.
        let mask = umask(0)
        umask(mask)
        newFileMode = 0o644 & ~mask
        prefix = values.text("prefix")
        prefixRule = try values.choice("prefix-rule", ["": nil, "replace": .replace, "join": .join])
        keyringFile = values.nonEmpty("secret-keyring")
        (onlyResource, mockDataFile) = (values.nonEmpty("resource"), values.nonEmpty("mock-data"))

        isNoop = try values.bool("noop")
        isSyncOnly = try values.bool("sync-only")
        keepsStageFile = try values.bool("keep-stage-file")
        requiresKeys = try values.bool("require-keys")
        failsFast = try values.choice("failure-mode", ["best-effort": false, "fail-fast": true]) && mode != .watch
        showsCommandOutput = try values.bool("show-command-output")
        diffStyle = UnifiedDiff.Style(context: Int(min(input.flags.uint("diff-context"), 1 << 30)), isColored: try values.bool("color"))

        debounce = try values.duration("debounce")
        debounceMax = try values.duration("debounce-max")
        batchInterval = try values.duration("batch-interval")
        reloadIntervalMin = try values.duration("min-reload-interval")
        let firstPause = max(try values.duration("retry-base-delay"), .milliseconds(10))
        retryPauses = firstPause...max(firstPause, try values.duration("retry-max-delay"))
        checkTimeout = try values.duration("check-cmd-timeout")
        reloadTimeout = try values.duration("reload-cmd-timeout")

        reloadSignal = try Self.signal(values, "reload-signal")
        stopSignal = try Self.signal(values, "stop-signal") ?? SIGTERM
        shutdownTimeout = try values.duration("shutdown-timeout")

        metricsURL = try Self.metricsURL(values)
        notifiesSystemd = try values.bool("systemd-notify")
        watchdogInterval = try values.duration("watchdog-interval")
        logLevel = try values.choice(
            "log-level",
            ["": .info, "debug": .debug, "info": .info, "warn": .warn, "warning": .warn, "error": .error, "fatal": .fatal, "panic": .panic])
        logFormat = try values.choice("log-format", ["": .console, "text": .console, "json": .json])
        try checkCombination(values)
    }

    private func checkCombination(_ values: SettingValues) throws(UsageError) {
        if isNoop, !application.isEmpty { throw UsageError("--noop writes no file, so it cannot start an application", status: 2) }
        if reloadSignal != nil, application.isEmpty { throw values.mistake("reload-signal", "name the application behind --") }
        if onlyResource != nil, task == .render { throw values.mistake("resource", "it needs --check-config, --validate or --preflight") }
        if mockDataFile != nil, task != .validate { throw values.mistake("mock-data", "it needs --validate") }
    }

    /// Returns whether the words name a backend.
    private static func takeBackend(from words: ArraySlice<String>, _ flags: CommandFlags, into values: inout SettingValues) throws(UsageError)
        -> Bool
    {
        // `-watch true` means what it says.
        let words = words.filter { $0 != "true" && !$0.isEmpty }
        guard let word = words.first else { return false }
        if let stray = BackendSettings.Kind(rawValue: word) == nil ? word : words.dropFirst().first {
            let advice = stray == "false" ? "switch a flag off with --flag=false" : "an application must come after --; see etcd-confd --help"
            throw UsageError("unknown command or backend \(GoText.quote(stray)); \(advice)", status: 2)
        }
        guard !flags.isSet("backend") || flags.text("backend") == word else { throw UsageError("two backends are named; give one", status: 2) }
        values.supply("backend", word, origin: "the backend")
        return true
    }

    private static func mode(_ values: SettingValues) throws(UsageError) -> Mode {
        if try values.bool("onetime") { return .onetime }
        if try values.bool("watch") { return .watch }
        guard let seconds = try? GoText.int(values.text("interval")), seconds >= 0 else {
            throw values.mistake("interval", "give a number of seconds")
        }
        return .interval(max(.seconds(seconds), .milliseconds(100)))
    }

    private static func signal(_ values: SettingValues, _ name: String) throws(UsageError) -> Int32? {
        guard let text = values.nonEmpty(name) else { return nil }
        let known = ["HUP": SIGHUP, "INT": SIGINT, "QUIT": SIGQUIT, "TERM": SIGTERM, "USR1": SIGUSR1, "USR2": SIGUSR2, "WINCH": SIGWINCH]
        guard let number = known[String(text.uppercased().trimmingPrefix("SIG"))] else {
            throw values.mistake(name, "give one of " + known.keys.ordered().joined(separator: ", "))
        }
        return number
    }

    private static func metricsURL(_ values: SettingValues) throws(UsageError) -> TransportURL? {
        guard let text = values.nonEmpty("metrics-addr") else { return nil }
        let address = text.trimmingPrefix("http://")
        guard let url = try? TransportURL("http://" + (address.hasPrefix(":") ? "0.0.0.0" : "") + address) else {
            throw values.mistake("metrics-addr", "give host:port or :port")
        }
        return url
    }
}
