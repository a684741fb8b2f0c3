import CommandLine
import EtcdBase
import EtcdSystem
import Glibc
import TOML
import TextFormats

/// The values of flags from the command line, the environment and a TOML table, each with its origin. The first to give a value wins.
struct SettingValues {
    private var given: [String: (texts: [String], origin: String)] = [:]
    private(set) var warnings: [String] = []

    private static let defaults = Dictionary(uniqueKeysWithValues: ConfdFlags.all.map { ($0.name, $0.defaultText) })

    mutating func supply(_ name: String, _ text: String, origin: String) { supply(name, [text], origin: origin) }

    private mutating func supply(_ name: String, _ texts: [String], origin: String) { if given[name] == nil { given[name] = (texts, origin) } }

    mutating func add(_ flags: CommandFlags) {
        for flag in ConfdFlags.all where flags.isSet(flag.name) {
            supply(flag.name, flag.kind == .strings ? flags.uses(flag.name) : [flags.text(flag.name)], origin: "--" + flag.name)
        }
    }

    mutating func add(_ variables: Variables, known: [CommandFlag] = ConfdFlags.settable) {
        for flag in known {
            let variable: String = ConfdFlags.variable(flag.name)
            if let text = variables[variable] { supply(flag.name, text, origin: variable) }
        }
    }

    /// Takes only the variables that confd 0.16 reads (config.go, `processEnv`).
    mutating func addAsOriginal(_ variables: Variables) {
        add(variables, known: ConfdFlags.backend.filter { ConfdFlags.withVariableInOriginal.contains($0.name) })
        for flag in ConfdFlags.settable where !isSet(flag.name) && variables[ConfdFlags.variable(flag.name)] != nil {
            warnings.append("\(ConfdFlags.variable(flag.name)) is ignored, as by confd 0.16; give -\(flag.name), or call this program etcd-confd")
        }
    }

    /// `isOriginalForm` is for the users of confd 0.16, where the file overrides the flags by mistake, and unknown keys may have any value.
    mutating func add(_ table: TOMLTable, of path: String, known: [CommandFlag], isOriginalForm: Bool = false) throws(UsageError) {
        for entry in table.entries {
            let (name, origin) = (ConfdFlags.name(ofKey: entry.key), entry.place(in: path))
            if let flag = known.first(where: { $0.name == name }) {
                if isOriginalForm, !ConfdFlags.inOriginal.contains(name), !Self.fits(entry.value, flag.kind) {
                    warnings.append("\(origin) is ignored, because its value is not valid for -\(name)")
                    continue
                }
                let texts = try Self.texts(of: entry.value, flag.kind, origin)
                guard !texts.joined().isEmpty else { continue }
                if isOriginalForm, let earlier = given[name], earlier.texts != texts {
                    warnings.append("\(origin) is overridden by \(earlier.origin)")
                }
                supply(name, texts, origin: origin)
            } else if !ConfdFlags.hasNoEffect(name) {
                warnings.append(entry.unknownWarning(in: path, known: known.map { $0.name.replacing("-", with: "_") }))
            }
        }
    }

    private static func fits(_ value: TOMLValue, _ kind: CommandFlag.Kind) -> Bool {
        guard let text = (try? texts(of: value, kind, ""))?.joined() else { return false }
        return text.isEmpty || (kind == .duration ? Interval(text: text) != nil : kind != .bool || (try? GoText.bool(text)) != nil)
    }

    private static func texts(of value: TOMLValue, _ kind: CommandFlag.Kind, _ origin: String) throws(UsageError) -> [String] {
        switch (value, kind) {
        case (.string(let text), _): return [text]
        case (.boolean(let truth), .bool): return ["\(truth)"]
        case (.integer(let number), .int), (.integer(let number), .duration): return ["\(number)"]
        case (.array, .strings):
            guard let texts = value.strings else { throw UsageError("\(origin) must be a list of strings") }
            return texts
        case (_, .bool): throw UsageError("\(origin) must be true or false")
        case (_, .int): throw UsageError("\(origin) must be a whole number")
        default: throw UsageError("\(origin) must be a string in quotes")
        }
    }

    func isSet(_ name: String) -> Bool { given[name] != nil }
    func text(_ name: String) -> String { given[name]?.texts.joined(separator: ",") ?? Self.defaults[name] ?? "" }
    func list(_ name: String) -> [String] { given[name]?.texts.filter { !$0.isEmpty } ?? [] }
    func nonEmpty(_ name: String) -> String? { text(name).isEmpty ? nil : text(name) }
    func origin(_ name: String) -> String { given[name]?.origin ?? "--" + name }
    func describe(_ name: String) -> String { "\(origin(name)) is \(GoText.quote(text(name)))" }
    func mistake(_ name: String, _ advice: String) -> UsageError { UsageError("\(describe(name)): \(advice)", status: 2) }

    func bool(_ name: String) throws(UsageError) -> Bool {
        guard let truth = try? GoText.bool(text(name)) else { throw mistake(name, "give true or false") }
        return truth
    }

    func duration(_ name: String) throws(UsageError) -> Interval {
        guard let time = Interval(text: text(name)), time >= .zero else { throw mistake(name, "give a time with its unit, such as 500ms or 30s") }
        return time
    }

    func choice<Choice>(_ name: String, _ choices: KeyValuePairs<String, Choice>) throws(UsageError) -> Choice {
        guard let choice = choices.first(where: { $0.key == text(name).lowercased() }) else {
            throw mistake(name, "give one of " + choices.map(\.key).filter { !$0.isEmpty }.joined(separator: ", "))
        }
        return choice.value
    }
}

extension TOMLTable {
    init(file path: String) throws(UsageError) {
        let text: [UInt8]
        do throws(FileError) { text = try Files.read(path, bytesMax: 1 << 20).array } catch {
            throw UsageError(error.code == EFBIG ? "\(path) is larger than 1 MiB, which is the limit for a configuration file" : error.description)
        }
        do throws(TOMLError) { self = try TOMLParser.parse(text) } catch {
            throw UsageError("\(path):\(error.line):\(error.column): \(error.message)")
        }
    }
}

extension TOMLTable.Entry {
    func place(in path: String) -> String { "\(path):\(line): \(key)" }

    func unknownWarning(in path: String, known: [String]) -> String {
        let guess = EditDistance.nearest(to: key.lowercased(), among: known).map { "; did you mean \($0)?" } ?? ""
        return "\(place(in: path)) is unknown, and is ignored\(guess)"
    }
}

extension TOMLValue {
    var string: String? { if case .string(let text) = self { text } else { nil } }

    /// Nil unless it is a list of nothing but strings.
    var strings: [String]? {
        guard case .array(let items) = self else { return nil }
        let texts = items.compactMap(\.string)
        return texts.count == items.count ? texts : nil
    }
}
