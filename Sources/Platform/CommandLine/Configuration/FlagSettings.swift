import EtcdBase
import TextFormats

/// The flags of one run: the values that were set, their origins, and the defaults of the other flags.
package struct FlagSettings: Sendable {
    package enum Origin: Sendable, Equatable {
        case commandLine
        case environment(String)
        case file(String, line: Int)
        case defaultValue
    }

    package struct Setting: Sendable {
        package let value: FlagValue
        package let text: String
        package let origin: Origin
        /// The name under which it was set, if that is an older one.
        let writtenName: String
    }

    private(set) var settings: [String: Setting] = [:]
    private let definitions: [String: FlagDefinition]
    /// What should be logged at start.
    package internal(set) var warnings: [String] = []
    package internal(set) var ignored: [IgnoredSetting] = []
    /// There is a file for settings, and it has none.
    package internal(set) var isFileEmpty = false
    /// The source of each variable whose value ends in what a shell takes for a comment.
    var commentPlaces: [String: String] = [:]
    /// They are those of a configuration file, where some defaults differ.
    package var isFromFile = false
    package internal(set) var wantsHelp = false
    package internal(set) var wantsVersion = false

    init(_ definitions: [String: FlagDefinition]) { self.definitions = definitions }

    /// Bounds the time and the log that a file of the wrong kind costs.
    static let warningsMax = 100

    /// Each text once.
    package mutating func warn(_ text: String) {
        if warnings.count < Self.warningsMax, !warnings.contains(text) { warnings.append(text) }
    }

    package mutating func ignore(_ name: String, _ text: String, label: String, _ cause: IgnoredSetting.Cause) {
        if ignored.count < 10 * Self.warningsMax, let setting = IgnoredSetting(name, text, label: label, cause) { ignored.append(setting) }
    }

    mutating func set(_ name: String, _ setting: Setting) { settings[name] = setting }

    package func isSet(_ name: String) -> Bool { settings[name] != nil }

    /// The flags that such variables have set, each with the message that refuses it.
    package var flagsWithComments: [(name: String, refusal: String)] {
        settings.keys.ordered().compactMap { name in
            guard case .environment(let variable) = setting(name).origin, let place = commentPlaces[variable] else { return nil }
            let refusal: String =
                "\(place): \(variable) is \(GoText.quote(setting(name).text)), because the text from # on is part of the value. "
                + "Put the comment on a line of its own. If the # belongs to the value, use the flag --\(name)"
            return (name, refusal)
        }
    }

    /// True also if the default is given explicitly.
    package func hasDefault(_ name: String) -> Bool { setting(name).text == definitions[name]?.defaultText }

    /// Requires a flag of the set.
    package func setting(_ name: String) -> Setting {
        if let setting = settings[name] { return setting }
        guard let definition = definitions[name], let value = definition.value(of: definition.defaultText) else {
            preconditionFailure("no flag --\(name), or its default is not a value")
        }
        return Setting(value: value, text: definition.defaultText, origin: .defaultValue, writtenName: name)
    }

    /// The names of the flags that have other values here than there.
    package func differences(from other: FlagSettings) -> [String] {
        definitions.keys.filter { setting($0).value != other.setting($0).value }.ordered()
    }

    /// A flag's name and the origin of its value, for messages.
    package func describe(_ name: String) -> String {
        let setting = setting(name)
        switch setting.origin {
        case .commandLine: return "--\(setting.writtenName) \"\(setting.text)\" (command line)"
        case .environment(let variable): return "\(variable) \"\(setting.text)\" (environment variable)"
        case .file(let path, let line): return "\(setting.writtenName) \"\(setting.text)\" (\(path), line \(line))"
        case .defaultValue: return "--\(name) \"\(setting.text)\" (default)"
        }
    }

    package func bool(_ name: String) -> Bool {
        guard case .bool(let value) = setting(name).value else { preconditionFailure("--\(name) is not a bool") }
        return value
    }

    package func int(_ name: String) -> Int64 {
        guard case .int(let value) = setting(name).value else { preconditionFailure("--\(name) is not an int") }
        return value
    }

    package func uint(_ name: String) -> UInt64 {
        guard case .uint(let value) = setting(name).value else { preconditionFailure("--\(name) is not a uint") }
        return value
    }

    package func duration(_ name: String) -> Interval {
        guard case .duration(let value) = setting(name).value else { preconditionFailure("--\(name) is not a duration") }
        return value
    }

    package func text(_ name: String) -> String {
        guard case .text(let value) = setting(name).value else { preconditionFailure("--\(name) is not a text") }
        return value
    }

    package func list(_ name: String) -> [String] {
        guard case .list(let value) = setting(name).value else { preconditionFailure("--\(name) is not a list") }
        return value
    }

    package func urls(_ name: String) -> [TransportURL] {
        guard case .urls(let value) = setting(name).value else { preconditionFailure("--\(name) is not a list of URLs") }
        return value
    }
}
