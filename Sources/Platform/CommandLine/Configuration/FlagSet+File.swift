import EtcdBase
import TextFormats

/// Settings from a configuration file in YAML or JSON (a subset of YAML), with etcd's keys.
///
/// A key is a flag's name, or belongs to one of etcd's groups (`client-transport-security: {cert-file: …}`). If a file is given,
/// only the file counts: flags and environment variables are ignored with a warning each, as in etcd. An unknown key is ignored
/// with a warning (without one in etcd); an invalid value is an error.
extension FlagSet {
    /// A value in the file. The key of one in a group has the group's name and a dot before it.
    private struct Entry {
        var key: String
        var line: Int
        var value: YAMLNode
        var flag: String { FlagSet.fileKeys[key.lowercased()] ?? key.lowercased() }
    }

    func parse(file path: String) throws(UsageError) -> FlagSettings {
        let bytes = try SettingsFile.read(path, "configuration file")
        let document: YAMLDocument
        do throws(YAMLError) { document = try YAMLParser.document(bytes) } catch {
            throw UsageError("the configuration file \(path) cannot be read: \(error)")
        }
        var settings = makeSettings()
        settings.isFromFile = true
        for warning in document.warnings { settings.warn("\(path), \(warning)") }
        settings.isFileEmpty = true
        for root in document.laterRoots {
            guard case .mapping(let pairs) = root.content else { continue }
            for pair in pairs { ignore(pair, below: "", path, .overridden("only the first document of the file is read"), &settings) }
        }
        if document.root.isNull { return settings }
        guard case .mapping(let pairs) = document.root.content else {
            throw UsageError("the configuration file \(path) holds no keys: \"name: value\" lines are expected")
        }
        for entry in effective(try entries(pairs, below: "", path, &settings), path, &settings) { try set(entry, path, into: &settings) }
        settings.isFileEmpty = settings.settings.isEmpty
        return settings
    }

    /// In the order in which etcd assigns them: it converts the file to JSON with sorted keys, and matches those in any letter case.
    private func entries(_ pairs: [YAMLNode.Pair], below group: String, _ path: String, _ settings: inout FlagSettings) throws(UsageError) -> [Entry]
    {
        var found: [Entry] = []
        for pair in pairs.ordered(by: { $0.key < $1.key }) {
            let key = group + pair.key
            for earlier in pair.replaced { ignore(earlier, below: group, path, .overridden("line \(pair.line) replaces it"), &settings) }
            if !Self.groups.contains(key.lowercased()) {
                found.append(Entry(key: key, line: pair.line, value: pair.value))
            } else if case .mapping(let inner) = pair.value.content {
                found += try entries(inner, below: key + ".", path, &settings)
            } else if !pair.value.isNull {
                throw bad(key, path, pair.line, "expected keys below it")
            }
        }
        return found
    }

    /// One entry for each flag, in the order of the file. Null, or nothing after the colon, means that the key is absent.
    private func effective(_ entries: [Entry], _ path: String, _ settings: inout FlagSettings) -> [Entry] {
        var byFlag: [String: Entry] = [:]
        var unknown: [Entry] = []
        // etcd reads a grouped setting only in its group, so that has precedence over the flag's name.
        for entry in entries.filter({ !$0.key.contains(".") }) + entries.filter({ $0.key.contains(".") }) {
            if definition(of: entry.flag) == nil || Self.flagsWithoutKey.contains(entry.flag) {
                unknown.append(entry)
                ignore(YAMLNode.Pair(key: entry.key, line: entry.line, value: entry.value), below: "", path, .unknown, &settings)
            } else if !entry.value.isNull, let earlier = byFlag.updateValue(entry, forKey: entry.flag) {
                settings.warn("\(path), line \(earlier.line): \(earlier.key) is ignored: \(entry.key) on line \(entry.line) sets the same")
                let pair: YAMLNode.Pair = YAMLNode.Pair(key: earlier.key, line: earlier.line, value: earlier.value)
                ignore(pair, below: "", path, .overridden("line \(entry.line) sets the same"), &settings)
            }
        }
        let known = definitions.filter { !$0.isObsolete && !Self.flagsWithoutKey.contains($0.name) }.map(\.name) + Self.groups + Self.fileKeys.keys
        for entry in unknown.ordered(by: { $0.line < $1.line }).prefix(FlagSettings.warningsMax) {
            let key = String(entry.key.prefix(100))
            let nearest = EditDistance.nearest(to: key.lowercased(), among: known).map { "; did you mean \($0)?" } ?? ""
            settings.warn("\(path), line \(entry.line): unknown key \(key) is ignored\(nearest)")
        }
        return byFlag.values.ordered { ($0.line, $0.key) < ($1.line, $1.key) }
    }

    /// Records the value, or all values below it.
    private func ignore(_ pair: YAMLNode.Pair, below group: String, _ path: String, _ cause: IgnoredSetting.Cause, _ settings: inout FlagSettings) {
        let key: String = String((group + pair.key).prefix(100))
        let label: String = "\(key) (\(path), line \(pair.line))"
        switch pair.value.content {
        case .scalar(let text, _): if !pair.value.isNull { settings.ignore(key, text, label: label, cause) }
        case .mapping(let inner): for one in inner { ignore(one, below: key + ".", path, cause, &settings) }
        case .sequence(let items):
            for item in items { ignore(YAMLNode.Pair(key: pair.key, line: pair.line, value: item), below: group, path, cause, &settings) }
        }
    }

    private func set(_ entry: Entry, _ path: String, into settings: inout FlagSettings) throws(UsageError) {
        guard let definition = definition(of: entry.flag) else { return }
        let origin = FlagSettings.Origin.file(path, line: entry.line)
        guard !definition.isObsolete else { return try set(definition, "", origin, in: &settings) }
        let items = try texts(of: entry, definition, path)
        let text = items.joined(separator: ",")
        // As in etcd, an empty value leaves the default, except for a free text.
        if text.isEmpty, definition.kind != .string, !definition.defaultText.isEmpty { return }
        if case .withoutEffect(let reason) = definition.support, definition.value(of: text) == nil {
            return settings.warn("\(path), line \(entry.line): \(entry.key) has no effect here: \(reason)")
        }
        // An item of a list may contain commas, as a common name does.
        if case .sequence = entry.value.content, definition.name.hasSuffix("-allowed-cn") {
            return try set(definition, text, origin, in: &settings, as: .list(items))
        }
        try set(definition, text, origin, in: &settings)
    }

    /// The value as it would be written on the command line; for a list, its items.
    private func texts(of entry: Entry, _ definition: FlagDefinition, _ path: String) throws(UsageError) -> [String] {
        let (key, value) = (entry.key, entry.value)
        var texts: [String] = []
        switch value.content {
        case .scalar(let text, _):
            texts.append(Self.converted(value, written: text, to: definition.kind))
        case .sequence(let items):
            guard definition.kind == .strings || definition.kind == .urls else {
                throw bad(key, path, value.line, "one value is expected, not a list")
            }
            for item in items where !item.isNull {
                guard case .scalar(let text, _) = item.content else { throw bad(key, path, item.line, "a list of strings is expected") }
                texts.append(text)
            }
        case .mapping(let pairs):
            guard definition.name == "feature-gates" else { throw bad(key, path, value.line, "one value is expected, not nested keys") }
            for pair in pairs {
                guard case .scalar(let text, _) = pair.value.content else { throw bad(key, path, pair.line, "a text is expected") }
                texts.append("\(pair.key)=\(Self.converted(pair.value, written: text, to: .bool))")
            }
        }
        return texts
    }

    /// The flag's type decides what a scalar means, so that a text such as `off` or `010` stays as it is written.
    private static func converted(_ scalar: YAMLNode, written text: String, to kind: FlagDefinition.Kind) -> String {
        switch kind {
        case .bool: scalar.boolean.map { String($0) } ?? text
        case .int, .uint, .uint32, .uint64: scalar.wholeNumber ?? text
        // In etcd's files durations are whole nanoseconds; texts such as 5s are accepted too.
        case .duration: (scalar.wholeNumber ?? Int64(text).map { String($0) }).map { $0 + "ns" } ?? text
        case .string, .strings, .urls, .oneOf, .ignored: text
        }
    }

    private func bad(_ key: String, _ path: String, _ line: Int, _ expected: String) -> UsageError {
        UsageError("\(path), line \(line): \(key): \(expected)")
    }

    /// The key under which etcd reads the flag, with its group.
    package static func key(of flag: String) -> String { fileKeys.first { $0.value == flag }?.key ?? flag }

    private static let flagsWithoutKey = ["version", "config-file"]

    /// Keys with further keys below them (flags-etcd.tsv, "yaml_key").
    private static let groups = [
        "client-transport-security", "peer-transport-security", "socket-options", "discovery-config", "discovery-config.client",
        "discovery-config.client.auth", "discovery-config.client.secure",
    ]

    /// Keys that differ from the flag's name.
    private static let fileKeys: [String: String] = {
        var keys = [
            "socket-options.reuse-port": "socket-reuse-port", "socket-options.reuse-address": "socket-reuse-address",
            // 3.5's spelling (pitfall 13).
            "experimental-snapshot-catch-up-entries": "experimental-snapshot-catchup-entries",
            "discovery-config.token": "discovery-token", "discovery-config.client.endpoints": "discovery-endpoints",
            "discovery-config.client.dial-timeout": "discovery-dial-timeout",
            "discovery-config.client.request-timeout": "discovery-request-timeout",
            "discovery-config.client.keepalive-time": "discovery-keepalive-time",
            "discovery-config.client.keepalive-timeout": "discovery-keepalive-timeout",
            "discovery-config.client.auth.username": "discovery-user", "discovery-config.client.auth.password": "discovery-password",
            "discovery-config.client.secure.cert": "discovery-cert", "discovery-config.client.secure.key": "discovery-key",
            "discovery-config.client.secure.cacert": "discovery-cacert",
            "discovery-config.client.secure.insecure-transport": "discovery-insecure-transport",
            "discovery-config.client.secure.insecure-skip-tls-verify": "discovery-insecure-skip-tls-verify",
            "client-transport-security.allowed-cn": "client-cert-allowed-cn",
            "client-transport-security.allowed-hostname": "client-cert-allowed-hostname",
            "client-transport-security.client-cert-auth": "client-cert-auth", "client-transport-security.auto-tls": "auto-tls",
            "peer-transport-security.client-cert-auth": "peer-client-cert-auth", "peer-transport-security.auto-tls": "peer-auto-tls",
            "peer-transport-security.allowed-cn": "peer-cert-allowed-cn",
            "peer-transport-security.allowed-hostname": "peer-cert-allowed-hostname",
            "peer-transport-security.skip-client-san-verification": "peer-skip-client-san-verification",
        ]
        for name in ["cert-file", "key-file", "client-cert-file", "client-key-file", "trusted-ca-file"] {
            keys["client-transport-security.\(name)"] = name
            keys["peer-transport-security.\(name)"] = "peer-\(name)"
        }
        return keys
    }()
}
