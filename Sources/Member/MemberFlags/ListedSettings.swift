import CommandLine
import EtcdBase
import EtcdSystem

/// The arguments and variables that a member shows in the process list, where security scanners look for its settings (SECURITY.md).
///
/// They are those of its start, with three changes. The TLS flags and the data directory that are in force are there, also if a file has
/// set them. Those that are not in force are left out. Passwords are masked.
package struct ListedSettings: Sendable {
    package typealias Environment = [(name: String, value: String)]

    private static let definitions = EtcdFlags.set.definitions.filter { $0.name == "data-dir" } + EtcdFlags.tls

    private let program: String
    private let givenFlags: [WrittenFlag]
    private let givenEnvironment: Environment
    private var inForce: [String: (text: String, origin: FlagSettings.Origin)] = [:]

    /// `words` begins with the program's name.
    package init(words: [String], environment: Environment, settings: FlagSettings) {
        program = words.first ?? "etcd"
        givenFlags = WrittenFlag.all(in: words.dropFirst())
        givenEnvironment = environment
        take(Set(Self.definitions.map(\.name)), from: settings)
    }

    /// These flags are in force as `settings` has them.
    package mutating func take(_ names: Set<String>, from settings: FlagSettings) {
        for definition in Self.definitions where names.contains(definition.name) {
            let setting = settings.setting(definition.name)
            // Scanners compare with the word "true".
            let text = definition.kind == .bool ? String(settings.bool(definition.name)) : setting.text
            inForce[definition.name] = settings.isSet(definition.name) && !text.isEmpty ? (text, setting.origin) : nil
        }
    }

    package var words: [String] {
        var flags = givenFlags
        var added: [String] = []
        for definition in Self.definitions {
            let (name, variable) = (definition.name, Self.variable(definition.name))
            let (written, setting) = (flags.filter { $0.name == name }, inForce[name])
            if setting?.origin == .commandLine, written.count == 1, written[0].value == setting?.text, written[0].isUsual { continue }
            flags.removeAll { $0.name == name }
            guard let setting else { continue }
            let isInEnvironment = setting.origin == .environment(variable) && givenEnvironment.contains { $0 == (variable, setting.text) }
            if !isInEnvironment { added.append("--\(name)=\(setting.text)") }
        }
        let given = flags.flatMap { flag -> [String] in
            let shown = PasswordMask.apply(to: flag.value, named: Self.variable(flag.name))
            return shown == flag.value ? flag.words : ["--\(flag.name)=\(shown)"]
        }
        return [program] + given + added
    }

    package var environment: Environment {
        var variables: Environment = givenEnvironment.map { ($0.name, PasswordMask.apply(to: $0.value, named: $0.name)) }
        for definition in Self.definitions {
            let variable = Self.variable(definition.name)
            let text = inForce[definition.name].flatMap { $0.origin == .commandLine ? nil : $0.text } ?? ""
            guard text != variables.last(where: { $0.name == variable })?.value ?? "" else { continue }
            variables.removeAll { $0.name == variable }
            if !text.isEmpty { variables.append((variable, text)) }
        }
        return variables
    }

    /// Arguments that mean the same as the listed ones, beside the listed `environment`. A member rejects a flag beside its variable.
    package static func arguments(ofListed arguments: ArraySlice<String>, environment: Environment) -> [String] {
        let isRepeated = { (flag: WrittenFlag) in environment.contains { $0 == (variable(flag.name), flag.value) } }
        // The room for later changes is listed as empty words.
        let end = arguments.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? arguments.startIndex
        return WrittenFlag.all(in: arguments[..<end]).filter { !isRepeated($0) }.flatMap(\.words)
    }

    private static func variable(_ flag: String) -> String { EtcdFlags.set.definition(of: flag)?.environmentName(prefix: "ETCD") ?? "" }
}

/// A flag on a command line, with its value. A word that is no flag has an empty name.
private struct WrittenFlag {
    /// Today's name.
    var name = ""
    var value = ""
    var words: [String]

    /// As scanners expect it: with two dashes and today's name.
    var isUsual: Bool { words[0].hasPrefix("--" + name) }

    static func all(in arguments: ArraySlice<String>) -> [WrittenFlag] {
        var (rest, flags) = (arguments, [WrittenFlag]())
        while let word = rest.popFirst() {
            var flag = WrittenFlag(words: [word])
            let parts = word.drop { $0 == "-" }.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            if word.hasPrefix("-"), let definition = EtcdFlags.set.definition(of: parts[0]) {
                if case .renamed(let name) = definition.support { flag.name = name } else { flag.name = definition.name }
                if parts.count == 2 {
                    flag.value = parts[1]
                } else if definition.kind == .bool {
                    flag.value = "true"
                } else if definition.kind != .ignored {
                    flag.value = rest.popFirst() ?? ""
                    flag.words.append(flag.value)
                }
            }
            flags.append(flag)
        }
        return flags
    }
}
