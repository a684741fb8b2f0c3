import CommandLine
import EtcdBase
import EtcdSystem
import TextFormats

extension EtcdConfiguration {
    package struct Log: Sendable, Equatable {
        package var level = LogLevel.info
        package var format = LogFormat.json
        /// As for `LogOutput.init(named:)`.
        package var outputs = ["default"]
        /// For the file among the outputs; nil: it may grow.
        package var rotation: RollingFileRules?

        package init() {}
    }
}

extension EtcdConfiguration.Log {
    init(_ flags: FlagSettings) throws(UsageError) {
        level = try EtcdConfiguration.Log.level(flags)
        guard let named = flags.text("log-format").isEmpty ? .json : LogFormat(rawValue: flags.text("log-format")) else {
            throw UsageError("\(flags.describe("log-format")): expected one of: json, console")
        }
        format = named
        outputs = flags.list("log-outputs").map { output in
            // etcd also takes the URL of a file.
            guard let start = ["file:///", "file://localhost/"].first(where: output.hasPrefix) else { return output }
            return "/" + String(decoding: PercentEncoding.decoded(output.utf8.dropFirst(start.count)), as: UTF8.self)
        }
        let origin = flags.describe("log-outputs")
        guard !outputs.isEmpty else { throw UsageError("\(origin): name at least one output") }
        for name in ["default", "systemd/journal"] where outputs.count > 1 && outputs.contains(name) {
            throw UsageError("\(origin): \"\(name)\" cannot be combined with other outputs; name stderr instead")
        }
        guard flags.bool("enable-log-rotation") else { return }
        let files = outputs.filter(LogOutput.isFile)
        guard files.count == 1 else {
            throw UsageError("\(flags.describe("enable-log-rotation")) requires one file path, and \(origin) has \(files.count)")
        }
        rotation = try RollingFileRules(json: flags.text("log-rotation-config-json"), origin: flags.describe("log-rotation-config-json"))
    }

    /// The names that zap has for its levels, in any case.
    private static func level(_ flags: FlagSettings) throws(UsageError) -> LogLevel {
        let text = flags.text("log-level").lowercased()
        if text.isEmpty { return .info }
        guard let level = LogLevel(name: text == "dpanic" ? "panic" : text) else {
            let known = LogLevel.allCases.map(\.name).joined(separator: ", ")
            throw UsageError("\(flags.describe("log-level")): expected one of: \(known)")
        }
        return level
    }
}

extension EtcdConfiguration {
    var rotationWarnings: [String] {
        guard let settings else { return [] }
        return ["log-rotation-config-json", "audit-log-rotation-config-json"].flatMap { name in
            RollingFileRules.unknownKeys(json: settings.text(name)).map { "\(settings.describe(name)): the unknown key \($0) has no effect" }
        }
    }
}

extension RollingFileRules {
    private static let keys = ["maxsize", "maxage", "maxbackups", "localtime", "compress"]

    /// From the JSON that etcd takes for its log (lumberjack's names): megabytes, days, a number of files. 0 means 100 MB and no other limit.
    /// As in etcd, the case of keys does not matter, and unknown ones have no effect.
    init(json text: String, origin: String) throws(UsageError) {
        self.init()
        let node: YAMLNode
        do throws(YAMLError) { node = try YAMLParser.parse(Array(text.utf8)) } catch {
            throw UsageError("\(origin): improperly formatted log rotation config: \(error)")
        }
        guard case .mapping(let pairs) = node.content else {
            throw UsageError("\(origin): improperly formatted log rotation config: expected {\"maxsize\": 100, ...}")
        }
        for pair in pairs {
            let key = pair.key.lowercased()
            guard RollingFileRules.keys.contains(key), !pair.value.isNull else { continue }
            guard case .scalar(let value, true) = pair.value.content else { throw RollingFileRules.invalid(key, origin) }
            switch key {
            case "maxsize", "maxage", "maxbackups":
                guard let number = Int(value), (0...1_000_000).contains(number) else { throw RollingFileRules.invalid(key, origin) }
                set(key, number)
            default:
                guard let flag = Bool(value) else { throw RollingFileRules.invalid(key, origin) }
                if key == "compress" { compresses = flag } else { usesLocalTime = flag }
            }
        }
    }

    /// The keys of `text` that have no effect.
    static func unknownKeys(json text: String) -> [String] {
        guard case .mapping(let pairs)? = (try? YAMLParser.parse(Array(text.utf8)))?.content else { return [] }
        return pairs.map(\.key).filter { !keys.contains($0.lowercased()) }
    }

    private mutating func set(_ key: String, _ number: Int) {
        guard number > 0 else { return }
        switch key {
        case "maxsize": bytesMax = number << 20
        case "maxage": ageMax = .seconds(86_400 * Int64(number))
        default: earlierFilesMax = number
        }
    }

    private static func invalid(_ key: String, _ origin: String) -> UsageError {
        let form =
            switch key {
            case "localtime", "compress": "true or false"
            default: "a number from 0 to 1000000"
            }
        return UsageError("\(origin): invalid log rotation config: \(key) must be \(form)")
    }
}
