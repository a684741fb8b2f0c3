import EtcdBase
import TextFormats

/// The flags of a program, and how its command line and environment set them.
///
/// The syntax is that of Go's flag package: -x or --x, the value after = or as the next word, booleans alone or with =. If a flag
/// occurs several times, the last one counts. A flag and its environment variable may both be set if they agree; etcd refuses that
/// too (pitfall 13).
package struct FlagSet: Sendable {
    package let program: String
    /// "ETCD"; environment variables are this, an underscore and the flag's name in capitals. Nil: none.
    package let environmentPrefix: String?
    package let definitions: [FlagDefinition]
    private let byName: [String: FlagDefinition]

    package init(program: String, environmentPrefix: String?, _ definitions: [FlagDefinition]) {
        self.program = program
        self.environmentPrefix = environmentPrefix
        self.definitions = definitions
        byName = Dictionary(uniqueKeysWithValues: definitions.map { ($0.name, $0) })
    }

    /// `arguments` without the program's name; `environment` as name and value.
    package func parse(_ arguments: [String], environment: [(name: String, value: String)]) throws(UsageError) -> FlagSettings {
        try parse(arguments, environment: environment) { _, _ in }
    }

    /// `prepare` may change the variables before they set flags. It gets those of `--environment-file` too, and the settings of the command line.
    package func parse(
        _ arguments: [String], environment: [(name: String, value: String)], prepare: (inout Variables, inout FlagSettings) throws(UsageError) -> Void
    ) throws(UsageError) -> FlagSettings {
        var settings = FlagSettings(byName)
        try readArguments(arguments, into: &settings)
        if settings.wantsHelp || settings.wantsVersion { return settings }
        // systemd and Docker also leave a comment in the value, so the variables that they have read from a file are checked too.
        for (name, value) in environment where EnvironmentFile.hasComment(Array(value.utf8)) { settings.commentPlaces[name] = "the environment" }
        var prepared = Variables(try withFile(environment, &settings))
        try prepare(&prepared, &settings)
        let variables = prepared.list
        if let path = path("config-file", settings, variables) {
            ignoreBesideFile(variables, &settings)
            var fromFile = try parse(file: path)
            fromFile.warnings = settings.warnings + fromFile.warnings
            fromFile.ignored = settings.ignored + fromFile.ignored
            return fromFile
        }
        try readEnvironment(variables, into: &settings)
        return settings
    }

    /// The file that the flag names, or else its variable.
    private func path(_ flag: String, _ settings: FlagSettings, _ environment: [(name: String, value: String)]) -> String? {
        guard let definition = byName[flag] else { return nil }
        let variable = environmentPrefix.map(definition.environmentName)
        return [settings.text(flag), environment.last { $0.name == variable }?.value ?? ""].first { !$0.isEmpty }
    }

    /// Records the flags and variables that are set. Their values are not checked.
    private func ignoreBesideFile(_ environment: [(name: String, value: String)], _ settings: inout FlagSettings) {
        let prefix: String = (environmentPrefix ?? "") + "_"
        var variables: [String: String] = Dictionary(environment.filter { $0.name.hasPrefix(prefix) && !$0.value.isEmpty }) { $1 }
        for definition in definitions {
            let variable: String = definition.environmentName(prefix: environmentPrefix ?? "")
            var given: [(source: String, text: String)] = variables.removeValue(forKey: variable).map { [(variable, $0)] } ?? []
            if let setting = settings.settings[definition.name] { given.insert(("--" + setting.writtenName, setting.text), at: 0) }
            for (source, text) in given where !["config-file", "environment-file"].contains(definition.name) {
                settings.warn("\(source) is ignored: --config-file is given, so only the settings in the file apply")
                settings.ignore(definition.name, text, label: source, .besideFile)
            }
        }
        for (variable, text) in variables.ordered(by: { $0.key < $1.key }) {
            settings.ignore(String(variable.dropFirst(prefix.count)), text, label: "the environment variable \(variable)", .unknown)
        }
    }

    package func definition(of name: String) -> FlagDefinition? { byName[name] }

    func makeSettings() -> FlagSettings { FlagSettings(byName) }

    private func readArguments(_ arguments: [String], into settings: inout FlagSettings) throws(UsageError) {
        var index = 0
        while index < arguments.count {
            let argument = arguments[index]
            index += 1
            guard argument.hasPrefix("-"), argument != "-" else { throw notAFlag(argument, after: index > 1 ? arguments[index - 2] : nil) }
            if argument == "--" {
                guard index == arguments.count else { throw notAFlag(arguments[index], after: nil) }
                return
            }
            let body = argument.dropFirst(argument.hasPrefix("--") ? 2 : 1)
            let parts = body.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let name = String(parts[0])
            guard !name.isEmpty, !name.hasPrefix("-") else { throw usage("bad flag syntax: \(argument)") }
            if name == "help" || name == "h" {
                settings.wantsHelp = true
                return
            }
            guard let definition = byName[name] else { throw unknown(name) }
            let text: String
            if parts.count == 2 {
                text = String(parts[1])
            } else if definition.kind == .bool {
                text = "true"
            } else if definition.kind == .ignored {
                text = ""
                if index < arguments.count, !arguments[index].hasPrefix("-") { index += 1 }
            } else {
                guard index < arguments.count else { throw usage("flag --\(name) needs a value") }
                text = arguments[index]
                index += 1
            }
            // As in etcd, the gates of a repeated flag add up.
            let earlier = name == "feature-gates" && settings.isSet(name) ? settings.setting(name).text + "," : ""
            // As in etcd, an empty list of URLs leaves the default.
            try set(definition, text.isEmpty && definition.kind == .urls ? definition.defaultText : earlier + text, .commandLine, in: &settings)
            if name == "version" { settings.wantsVersion = settings.bool("version") }
        }
    }

    /// The variables of `--environment-file` take the place of those in the environment.
    private func withFile(
        _ environment: [(name: String, value: String)], _ settings: inout FlagSettings
    ) throws(UsageError) -> [(name: String, value: String)] {
        guard let path = path("environment-file", settings, environment), let prefix = environmentPrefix else { return environment }
        let file = try EnvironmentFile(path: path)
        for warning in file.warnings { settings.warn(warning) }
        for (name, text, place) in file.otherLines {
            settings.ignore(name, text, label: "\(name.prefix(100)) in \(place)", .overridden("the file takes only \(prefix)_NAME=value"))
        }
        for name in file.variables.keys { settings.commentPlaces[name] = file.commentPlaces[name] }
        settings.isFileEmpty = !file.variables.contains { $0.key.hasPrefix(prefix + "_") && !$0.value.isEmpty }
        return environment.filter { file.variables[$0.name] == nil } + file.variables.map { (name: $0.key, value: $0.value) }
    }

    private func readEnvironment(
        _ environment: [(name: String, value: String)], into settings: inout FlagSettings
    ) throws(UsageError) {
        guard let prefix = environmentPrefix else { return }
        let variables = Dictionary(
            definitions.filter { $0.name != "version" }.map { ($0.environmentName(prefix: prefix), $0) },
            uniquingKeysWith: { first, _ in first })
        for (variable, text) in environment.ordered(by: { $0.name < $1.name }) where variable.hasPrefix(prefix + "_") {
            guard let definition = variables[variable] else {
                guard !Self.isServiceVariable(variable, text) else { continue }
                settings.ignore(String(variable.dropFirst(prefix.count + 1)), text, label: "the environment variable \(variable)", .unknown)
                guard settings.warnings.count < FlagSettings.warningsMax else { continue }
                let names = variables.keys.map { String($0.dropFirst(prefix.count + 1)) }
                let nearest = suggestion(String(variable.dropFirst(prefix.count + 1)), among: names, prefix: prefix + "_")
                settings.warn("unrecognized environment variable \(variable)" + nearest)
                continue
            }
            guard !text.isEmpty else { continue }
            let target = target(definition).name
            if settings.isSet(target), case .commandLine = settings.setting(target).origin {
                if definition.value(of: text) == settings.setting(target).value { continue }
                throw UsageError(
                    "both the environment variable \(variable) and the flag --\(settings.setting(target).writtenName) are set, and they differ; "
                        + "unset the variable or leave out the flag")
            }
            try set(definition, text, .environment(variable), in: &settings)
        }
    }

    /// Kubernetes gives every pod variables for each service of its namespace: ETCD_SERVICE_HOST, ETCD_PORT_2379_TCP_ADDR and so on.
    private static func isServiceVariable(_ name: String, _ value: String) -> Bool {
        let words = name.split(separator: "_")
        return name.hasSuffix("_PORT") && value.hasPrefix("tcp://") || name.hasSuffix("_SERVICE_HOST")
            || zip(words, words.dropFirst()).contains { $0 == "SERVICE" && $1 == "PORT" || $0 == "PORT" && UInt16($1) != nil }
    }

    /// The flag that is set under this name: another one if the name is an older one.
    private func target(_ definition: FlagDefinition) -> FlagDefinition {
        if case .renamed(let name) = definition.support, let target = byName[name] { target } else { definition }
    }

    /// `given` is the value, if `text` only shows it.
    package func set(
        _ definition: FlagDefinition, _ text: String, _ origin: FlagSettings.Origin, in settings: inout FlagSettings, as given: FlagValue? = nil
    ) throws(UsageError) {
        let name = definition.name
        guard let value = definition.isObsolete ? .text(text) : given ?? definition.value(of: text) else {
            throw badValue(definition, text, origin)
        }
        switch definition.support {
        case .supported, .withoutEffect: break
        case .renamed(let newName): settings.warn("--\(name) is deprecated; use --\(newName)")
        case .deprecated(let advice): settings.warn("--\(name) is deprecated; \(advice)")
        case .ignored: return settings.warn("--\(name) is no longer used and was ignored")
        case .removed(let advice):
            guard case .commandLine = origin else { return settings.warn("--\(name) was removed in release 3.5 and is ignored; \(advice)") }
            throw usage("flag --\(name) was removed in release 3.5; \(advice)")
        }
        let target = target(definition)
        if case .withoutEffect(let reason) = target.support, value != target.value(of: target.defaultText) {
            settings.warn("--\(name) has no effect here: \(reason)")
        }
        // A file for several releases has both names, of which each release reads one. That is ambiguous only if the values differ.
        if let earlier = settings.settings[target.name], earlier.writtenName != name, origin == .commandLine || earlier.value != value {
            let older = name == target.name ? settings.setting(target.name).writtenName : name
            throw UsageError(
                "cannot set --\(older) and --\(target.name) at the same time: \(settings.describe(target.name)) and --\(name) \"\(text)\"; "
                    + "use --\(target.name) alone")
        }
        settings.set(target.name, FlagSettings.Setting(value: value, text: text, origin: origin, writtenName: name))
    }

    // Messages

    /// Exit status 2 (`etcd`): A flag is unknown, or its value cannot be parsed.
    private func usage(_ message: String) -> UsageError {
        UsageError(message + (message.hasSuffix("?") ? "" : ".") + " See '\(program) --help'.", status: 2)
    }

    private func notAFlag(_ argument: String, after previous: String?) -> UsageError {
        let name = previous.map { String($0.drop { $0 == "-" }) } ?? ""
        if byName[name]?.kind == .bool, (try? GoText.bool(argument)) != nil {
            return usage("'\(argument)' is not a valid flag; write --\(name)=\(argument)")
        }
        return usage("'\(argument)' is not a valid flag" + (byName[argument] != nil ? "; did you mean --\(argument)?" : ""))
    }

    private func unknown(_ name: String) -> UsageError {
        // Who writes an unknown name means a flag that does something.
        let known = definitions.filter { !$0.isObsolete }.map(\.name)
        return usage("unknown flag --\(name) (command line)" + suggestion(name, among: known, prefix: "--"))
    }

    /// The most similar name. Without one, those that contain every word of `name`: --client-urls means one of two flags.
    private func suggestion(_ name: String, among known: [String], prefix: String = "") -> String {
        if let nearest = EditDistance.nearest(to: name, among: known) { return "; did you mean \(prefix)\(nearest)?" }
        let older = "experimental-"
        if name.hasPrefix(older) { return suggestion(String(name.dropFirst(older.count)), among: known, prefix: prefix) }
        let words = name.split { $0 == "-" || $0 == "_" }
        let similar = known.filter { candidate in
            let parts = candidate.split { $0 == "-" || $0 == "_" }
            return !words.isEmpty && words.allSatisfy(parts.contains)
        }
        guard (1...4).contains(similar.count) else { return "" }
        return "; did you mean \(similar.map { prefix + $0 }.joined(separator: " or "))?"
    }

    private func badValue(_ definition: FlagDefinition, _ text: String, _ origin: FlagSettings.Origin) -> UsageError {
        let expected = definition.expectation(for: text)
        switch origin {
        case .environment(let variable): return usage("invalid value \"\(text)\" for \(variable) (environment variable): \(expected)")
        case .file(let path, let line):
            return UsageError("invalid value \"\(text)\" for \(definition.name) (\(path), line \(line)): \(expected)")
        case .commandLine, .defaultValue: break
        }
        return usage("invalid value \"\(text)\" for --\(definition.name) (command line): \(expected)")
    }
}
