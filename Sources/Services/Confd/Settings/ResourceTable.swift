import CommandLine
import EtcdBase
import TOML
import TextFormats

/// Reads the values of a table in a resource file. As in Go's TOML library, the case of a key does not matter.
struct ResourceTable {
    private let entries: [TOMLTable.Entry]
    private let path: String
    private let followsOriginal: Bool
    private var known: [String] = []
    private var notes: [String] = []

    /// confd 0.16 ignores all other keys, whatever their values are.
    private static let originalKeys = ["template", "src", "dest", "keys", "prefix", "mode", "uid", "gid", "check_cmd", "reload_cmd"]

    init(_ table: TOMLTable, _ path: String, followsOriginal: Bool) {
        (entries, self.path, self.followsOriginal) = (table.entries, path, followsOriginal)
    }

    /// About the keys that nobody has asked for, those that stand twice, and doubtful values.
    var warnings: [String] {
        notes
            + entries.compactMap { entry -> String? in
                guard known.contains(entry.key.lowercased()) else { return entry.unknownWarning(in: path, known: known) }
                guard let used = self.entry(entry.key.lowercased()), used.key != entry.key else { return nil }
                return "\(entry.place(in: path)) is ignored, because \(used.key) is the same key"
            }
    }

    private func entry(_ key: String) -> TOMLTable.Entry? { entries.last { $0.key.lowercased() == key } }

    func mistake(_ key: String, _ text: String) -> UsageError { UsageError("\(entry(key)?.place(in: path) ?? path) \(text)") }

    mutating func value(_ key: String) -> TOMLValue? {
        known.append(key)
        return entry(key)?.value
    }

    private mutating func read<Value>(_ key: String, _ form: String, _ convert: (TOMLValue) -> Value?) throws(UsageError) -> Value? {
        guard let value = value(key), value.string != "" else { return nil }
        if let converted = convert(value) { return converted }
        try refuse(key, "must be " + form)
        return nil
    }

    /// Only warns where confd 0.16 would not look at the key.
    mutating func refuse(_ key: String, _ text: String) throws(UsageError) {
        guard followsOriginal, !Self.originalKeys.contains(key) else { throw mistake(key, text) }
        notes.append(mistake(key, "is ignored, because it " + text).message)
    }

    mutating func table(_ key: String) throws(UsageError) -> TOMLTable? {
        try read(key, "one table, written as [\(key)]") { if case .table(let table) = $0 { table } else { nil } }
    }

    /// Nil for an empty one too.
    mutating func string(_ key: String) throws(UsageError) -> String? {
        let text = try read(key, "a string in quotes") { $0.string }
        guard text?.utf8.contains(0) != true else { throw mistake(key, "must not have the character U+0000") }
        return text
    }

    mutating func strings(_ key: String) throws(UsageError) -> [String]? { try read(key, "a list of strings, such as [\"/app\"]") { $0.strings } }

    mutating func bool(_ key: String) throws(UsageError) -> Bool? {
        try read(key, "true or false") { if case .boolean(let truth) = $0 { truth } else { nil } }
    }

    mutating func duration(_ key: String) throws(UsageError) -> Interval? {
        try read(key, "a time with its unit in quotes, such as \"30s\"") {
            $0.string.flatMap { Interval(text: $0) }.flatMap { $0 < .zero ? nil : $0 }
        }
    }

    /// Nil for -1 too.
    mutating func id(_ key: String) throws(UsageError) -> UInt32? {
        let number = try read(key, "a number without quotes; names go in owner and group") { value -> Int64? in
            if case .integer(let number) = value, (-1..<Int64(UInt32.max)).contains(number) { number } else { nil }
        }
        return number.flatMap { UInt32(exactly: $0) }
    }

    /// Warns where the name of the program matters, or confd 0.16 would give another mode.
    mutating func mode(_ key: String) throws(UsageError) -> UInt32? {
        let reading: (String) -> UInt32? = { [followsOriginal] in followsOriginal ? Self.modeAsConfd($0) : Self.ownMode($0) }
        guard let mode = try read(key, "octal digits in quotes, such as \"0644\"", { $0.string.flatMap(reading) }) else { return nil }
        let text: String = entry(key)?.value.string ?? ""
        guard !text.hasPrefix("0"), Self.ownMode(text) != UInt32(text) else { return mode }
        let advice: String = "write it in octal with a leading zero, as in \"0644\""
        notes.append(mistake(key, "is \(GoText.quote(text)), which is read as 0\(String(mode, radix: 8)); \(advice)").message)
        return mode
    }

    /// For confd 0.16, digits without a leading zero are decimal, and only the permissions count. That holds where the result is sensible: the
    /// owner may read, nobody may do more than the owner, and whoever may write has all the owner's rights.
    private static func modeAsConfd(_ text: String) -> UInt32? {
        guard let number = GoInteger.signed(text).flatMap({ UInt32(exactly: $0) }) else { return nil }
        let owner: UInt32 = number >> 6 & 7
        func isSensible(_ rights: UInt32) -> Bool { rights == owner || rights & ~(owner & 5) == 0 }
        guard owner & 4 != 0, isSensible(number >> 3 & 7), isSensible(number & 7) else { return ownMode(text) }
        return number <= 0o777 ? number : ownMode(text) ?? number & 0o777
    }

    /// Digits without a leading zero are octal, as for chmod, unless that makes no sense: YAML tools turn 0640 into 416, and 0416 would let
    /// everybody write.
    private static func ownMode(_ text: String) -> UInt32? {
        guard !text.hasPrefix("0") else { return GoInteger.signed(text).flatMap { $0 <= 0o7777 ? UInt32($0) : nil } }
        return [UInt32(text, radix: 8), UInt32(text)].compactMap { $0 }.first { $0 <= 0o7777 && ($0 >> 3 | $0) & ~($0 >> 6) & 7 == 0 }
    }

    mutating func command(_ key: String) throws(UsageError) -> ResourceCommand? {
        guard let words = value(key)?.strings else { return try string(key).map(ResourceCommand.line) }
        guard !words.contains(where: { $0.utf8.contains(0) }) else { throw mistake(key, "must not have the character U+0000") }
        return words.isEmpty ? nil : .words(words)
    }
}
