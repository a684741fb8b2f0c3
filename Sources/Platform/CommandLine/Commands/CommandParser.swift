import EtcdBase
import EtcdSystem
import TextFormats

/// Finds the command that a command line names, and parses its flags.
struct CommandParser {
    let tool: Command

    enum Failure: Error, Equatable {
        /// The tool, or the group of commands, has no such command; the suggestions are similar names.
        case unknownCommand(String, suggestions: [String])
        /// Something is wrong with a flag of the command at `path`.
        case flag(String)
    }

    struct Parsed {
        /// From the tool down to the command.
        var chain: [Command]
        var flags: CommandFlags
        var arguments: [String] = []
        var argumentsBeforeDashes: Int?
        /// Positions in `arguments` of a `true` behind a flag that needs no value, as in `--cluster true`.
        var repeatedTruths: Set<Int> = []
        var wantsHelp = false
        /// `--version` of a tool that has this flag and no such command.
        var wantsVersion = false
        var failure: Failure?

        var command: Command { chain[chain.count - 1] }
        var path: [String] { chain.map(\.name) }

        /// The arguments that the command would pass over. An empty one and a repeated truth say nothing that could be lost.
        var surplus: [String] {
            guard let count = command.argumentsMax else { return [] }
            return arguments.enumerated().dropFirst(count).filter { !$0.element.isEmpty && !repeatedTruths.contains($0.offset) }.map(\.element)
        }
    }

    static let helpSummary = "Show the help of a command"
    static let help = CommandFlag("help", "h", .bool, "false", "show this help")

    /// The flags of the command itself, and those that it inherits from the commands above it.
    static func flags(of chain: [Command]) -> (own: [CommandFlag], inherited: [CommandFlag]) {
        let last = chain[chain.count - 1]
        let inherited = chain.dropLast().filter(\.flagsAreGlobal).flatMap(\.flags)
        return (last.flags + (last.flags.contains { $0.name == "help" } ? [] : [help]), inherited)
    }

    func parse(_ words: [String]) -> Parsed {
        var chain = [tool]
        var rest = words
        while let (position, next) = nextCommand(chain, rest) {
            chain.append(next)
            rest.remove(at: position)
        }
        let flags = CommandParser.flags(of: chain)
        var parsed = Parsed(chain: chain, flags: CommandFlags(flags.own + flags.inherited))
        let isGroup = parsed.command.action == nil
        if isGroup, let word = firstWord(rest, known: parsed.flags) {
            parsed.failure = .unknownCommand(word, suggestions: suggestions(word, in: parsed.command))
            return parsed
        }
        do throws(Failure) { try readFlags(rest, into: &parsed) } catch { parsed.failure = error }
        guard parsed.failure == nil, !parsed.wantsHelp else { return parsed }
        checkRequired(flags.own, &parsed)
        // An empty word, or one behind `--`.
        if isGroup, let word = parsed.arguments.first { parsed.failure = .unknownCommand(word, suggestions: []) }
        return parsed
    }

    /// The other words, if the command is `help`. Flags may stand before it.
    func withoutHelp(_ words: [String]) -> [String]? {
        guard words.contains("help"), let position = firstWordPosition(words, known: CommandFlags(Self.flags(of: [tool]).own)) else { return nil }
        return words[position] == "help" ? Array(words[..<position] + words[(position + 1)...]) : nil
    }

    /// Parses the words beside `help`.
    func parseHelp(_ words: [String]) -> Parsed {
        let chain = [tool, Command("help", arguments: "[command]", Self.helpSummary)]
        let flags = CommandParser.flags(of: chain)
        var parsed = Parsed(chain: chain, flags: CommandFlags(flags.own + flags.inherited))
        do throws(Failure) { try readFlags(words, into: &parsed) } catch { parsed.failure = error }
        return parsed
    }

    private func checkRequired(_ flags: [CommandFlag], _ parsed: inout Parsed) {
        let missing = flags.filter { $0.isRequired && !parsed.flags.isSet($0.name) }.map { "\"\($0.name)\"" }
        if !missing.isEmpty { parsed.failure = .flag("required flag(s) \(missing.joined(separator: ", ")) not set") }
    }

    /// The first word that is not a flag, if it names a subcommand of the last command in `chain`.
    private func nextCommand(_ chain: [Command], _ words: [String]) -> (Int, Command)? {
        let flags = CommandParser.flags(of: chain)
        guard let position = firstWordPosition(words, known: CommandFlags(flags.own + flags.inherited)) else { return nil }
        guard let command = chain[chain.count - 1].subcommand(words[position]) else { return nil }
        return (position, command)
    }

    private func firstWord(_ words: [String], known: CommandFlags) -> String? {
        firstWordPosition(words, known: known).map { words[$0] }
    }

    /// Flags that need a value take the next word too; so do unknown flags.
    private func firstWordPosition(_ words: [String], known: CommandFlags) -> Int? {
        var position = 0
        while position < words.count {
            let word = words[position]
            position += 1
            if word == "--" { return nil }
            guard word.hasPrefix("-"), word != "-" else {
                if word.isEmpty || word == "-" { continue }
                return position - 1
            }
            if word.contains("=") { continue }
            if takesNextWord(word, known: known) { position += 1 }
        }
        return nil
    }

    private func takesNextWord(_ word: String, known: CommandFlags) -> Bool {
        if word == "--help" || word == "-h" { return false }
        if word.hasPrefix("--") { return known.known[String(word.dropFirst(2))]?.kind != .bool }
        // Of several letters together, only the last can have a value, which is then part of the word.
        return word.count == 2 && known.known.values.first { $0.shorthand == word.last }?.kind != .bool
    }

    private func readFlags(_ words: [String], into parsed: inout Parsed) throws(Failure) {
        var position = 0
        while position < words.count {
            let word = words[position]
            position += 1
            if word == "--" {
                parsed.argumentsBeforeDashes = parsed.arguments.count
                parsed.arguments += words[position...]
                return
            }
            if word.hasPrefix("--") {
                try readLong(word, words, &position, into: &parsed)
            } else if word.hasPrefix("-"), word != "-" {
                try readShort(word, words, &position, into: &parsed)
            } else {
                parsed.arguments.append(word)
            }
            if parsed.wantsHelp { return }
        }
    }

    private func readLong(_ word: String, _ words: [String], _ position: inout Int, into parsed: inout Parsed) throws(Failure) {
        let parts = word.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard !parts[0].isEmpty, !parts[0].hasPrefix("-") else { throw .flag("bad flag syntax: \(word)") }
        guard let flag = parsed.flags.known[parts[0]] else { throw .flag("unknown flag: --\(parts[0])") }
        if parts.count == 2 { return try set(flag, parts[1], into: &parsed) }
        if flag.kind == .bool {
            if position < words.count, words[position] == "true" { parsed.repeatedTruths.insert(parsed.arguments.count) }
            return try set(flag, "true", into: &parsed)
        }
        guard position < words.count else { throw .flag("flag needs an argument: \(word)") }
        position += 1
        try set(flag, words[position - 1], into: &parsed)
    }

    /// `-w json`, `-wjson`, `-w=json`, and truth values together: `-xy`.
    private func readShort(_ word: String, _ words: [String], _ position: inout Int, into parsed: inout Parsed) throws(Failure) {
        var rest = word.dropFirst()
        while let letter = rest.popFirst() {
            guard let flag = parsed.flags.known.values.first(where: { $0.shorthand == letter }) else {
                let word: String = PasswordMask.apply(toArguments: ["-" + String(letter) + rest])[0]
                throw .flag("unknown shorthand flag: '\(letter)' in \(word)")
            }
            if rest.hasPrefix("=") { return try set(flag, String(rest.dropFirst()), into: &parsed) }
            if flag.kind == .bool {
                try set(flag, "true", into: &parsed)
                continue
            }
            if !rest.isEmpty { return try set(flag, String(rest), into: &parsed) }
            guard position < words.count else { throw .flag("flag needs an argument: '\(letter)' in -\(letter)") }
            position += 1
            return try set(flag, words[position - 1], into: &parsed)
        }
    }

    private func set(_ flag: CommandFlag, _ text: String, into parsed: inout Parsed) throws(Failure) {
        if let fault = flag.fault(of: text) {
            throw .flag("invalid argument \(GoText.quote(text)) for \(GoText.quote(flag.title)) flag: \(fault)")
        }
        if flag.name == "help" {
            parsed.wantsHelp = (try? GoText.bool(text)) ?? false
        } else {
            parsed.flags.set(flag, text)
        }
    }

    private func suggestions(_ word: String, in group: Command) -> [String] {
        let typed = word.lowercased()
        let near: [Command] = group.subcommands.filter { (command: Command) -> Bool in
            !command.isHidden && (EditDistance.between(typed, command.name.lowercased()) <= 2 || command.name.lowercased().hasPrefix(typed))
        }
        // Beside etcd's own suggestion, an added command must at least begin like the word: `gte` is `get`, not `site`.
        let hasOriginal: Bool = near.contains { !$0.yieldsAbbreviations }
        return near.filter { !hasOriginal || !$0.yieldsAbbreviations || $0.name.first == typed.first }.map(\.name)
    }
}
