import EtcdBase
import TextFormats

/// A flag of a command: `--name value`, `--name=value`, `-n value`; for a truth value the name alone is enough.
package struct CommandFlag: Sendable {
    package enum Kind: Sendable, Equatable {
        case bool, string, int, uint, duration
        /// Comma-separated; each further use of the flag adds to the list.
        case strings

        /// The name of the type in help; empty for truth values.
        var typeName: String {
            switch self {
            case .bool: ""
            case .string: "string"
            case .int: "int"
            case .uint: "uint"
            case .duration: "duration"
            case .strings: "strings"
            }
        }
    }

    package let name: String
    package let shorthand: Character?
    package let kind: Kind
    /// As written on the command line.
    package let defaultText: String
    package let help: String
    package let isRequired: Bool
    package let isHidden: Bool

    package init(
        _ name: String, _ shorthand: Character? = nil, _ kind: Kind, _ defaultText: String, _ help: String, isRequired: Bool = false,
        isHidden: Bool = false
    ) {
        self.name = name
        self.shorthand = shorthand
        self.kind = kind
        self.defaultText = defaultText
        self.help = help
        self.isRequired = isRequired
        self.isHidden = isHidden
    }

    /// Why `text` is not a valid value of this flag, in the words of Go's library; nil if it is valid.
    func fault(of text: String) -> String? {
        do throws(GoTextError) {
            switch kind {
            case .string, .strings: break
            case .bool: _ = try GoText.bool(text)
            case .int: _ = try GoText.int(text)
            case .uint: _ = try GoText.uint(text)
            case .duration: _ = try GoText.duration(text)
            }
            return nil
        } catch { return error.description }
    }

    /// `-w, --write-out` or `--limit`.
    var title: String { (shorthand.map { "-\($0), " } ?? "") + "--\(name)" }
}

/// The flags of one call: the given values, and the defaults of the other flags.
package struct CommandFlags: Sendable {
    let known: [String: CommandFlag]
    private(set) var given: [String: String] = [:]
    private var lists: [String: [String]] = [:]

    init(_ flags: [CommandFlag]) { known = Dictionary(flags.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first }) }

    /// Requires a valid value of the flag.
    mutating func set(_ flag: CommandFlag, _ text: String) {
        given[flag.name] = text
        if flag.kind == .strings { lists[flag.name, default: []].append(text) }
    }

    /// Sets a value from another source, such as the environment, unless the command line has one. Returns why the value is
    /// invalid, or nil.
    package mutating func supply(_ name: String, _ text: String) -> String? {
        guard given[name] == nil, let flag = known[name] else { return nil }
        if let fault = flag.fault(of: text) { return fault }
        set(flag, text)
        return nil
    }

    /// Whether `other` means the value that the flag has, as `1` means `true` and `60s` means `1m`. The order of a list does not count.
    package func agrees(_ name: String, with other: String) -> Bool {
        switch known[name]?.kind {
        case .bool: (try? GoText.bool(other)) == bool(name)
        case .int: GoInteger.signed(other) == int(name)
        case .uint: GoInteger.unsigned(other) == uint(name)
        case .duration: Interval(text: other) == duration(name)
        case .strings: Set(CommandFlags.items(other)) == Set(list(name))
        case .string, nil: other == text(name)
        }
    }

    package func isSet(_ name: String) -> Bool { given[name] != nil }

    package func text(_ name: String) -> String {
        if let text = given[name] { return text }
        guard let flag = known[name] else { preconditionFailure("no flag --\(name)") }
        return flag.defaultText
    }

    package func bool(_ name: String) -> Bool { (try? GoText.bool(text(name))) ?? false }
    package func int(_ name: String) -> Int64 { GoInteger.signed(text(name)) ?? 0 }
    package func uint(_ name: String) -> UInt64 { GoInteger.unsigned(text(name)) ?? 0 }
    package func duration(_ name: String) -> Interval { Interval(text: text(name)) ?? .zero }
    package func list(_ name: String) -> [String] { (lists[name] ?? [text(name)]).flatMap(CommandFlags.items) }
    /// The value of each use of a list's flag, with its commas and quotes.
    package func uses(_ name: String) -> [String] { lists[name] ?? [] }

    /// The value as Go's flags print it: lists in brackets, times in their shortest form.
    package func printed(_ name: String) -> String {
        switch known[name]?.kind {
        case .strings: "[\(list(name).joined(separator: ","))]"
        case .duration: duration(name).text
        case .bool: "\(bool(name))"
        case .int, .uint, .string, nil: text(name)
        }
    }

    /// Commas separate the items, except inside quotes (a record of RFC 4180).
    package static func items(_ text: String) -> [String] {
        guard !text.isEmpty else { return [] }
        guard text.contains("\"") else { return text.split(separator: ",", omittingEmptySubsequences: false).map(String.init) }
        var fields = [""]
        var isQuoted = false
        var rest = Substring(text)
        while let character = rest.popFirst() {
            switch character {
            case "\"" where isQuoted && rest.first == "\"":
                rest.removeFirst()
                fields[fields.count - 1].append(character)
            case "\"": isQuoted.toggle()
            case "," where !isQuoted: fields.append("")
            default: fields[fields.count - 1].append(character)
            }
        }
        return fields
    }
}
