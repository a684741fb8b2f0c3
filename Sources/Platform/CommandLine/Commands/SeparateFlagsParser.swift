import EtcdBase
import TextFormats

/// Reads command lines as `etcdctl` did for the v2 API: the tool's flags stand before the command, those of a command anywhere behind it, and a
/// long name may have a single dash (the rules of urfave/cli and of Go's package flag).
///
/// A word that looks like a flag but is none of the command's is an argument, as in `set key -5`, unless it comes first.
struct SeparateFlagsParser {
    let tool: Command

    func parse(_ words: [String]) -> CommandParser.Parsed {
        var chain = [tool]
        var known = CommandParser.flags(of: chain).own
        var parsed = CommandParser.Parsed(chain: chain, flags: CommandFlags(known))
        var given: [(CommandFlag, String)] = []
        do throws(CommandParser.Failure) {
            var rest = try read(words, known, &given, &parsed)
            parsed.wantsVersion = !parsed.wantsHelp && given.last { $0.0.name == "version" }.flatMap { try? GoText.bool($0.1) } ?? false
            while !parsed.wantsHelp, !parsed.wantsVersion, let word = rest.first {
                // Every command with subcommands has this one too.
                if ["help", "h"].contains(word), !chain[chain.count - 1].subcommands.isEmpty {
                    parsed.wantsHelp = true
                    for topic in rest.dropFirst() { chain.append(try SeparateFlagsParser.command(topic, in: chain)) }
                    break
                }
                guard let next = chain[chain.count - 1].subcommands.first(where: { $0.name == word }) else {
                    if chain[chain.count - 1].action == nil { throw .unknownCommand(word, suggestions: []) }
                    break
                }
                chain.append(next)
                let own = CommandParser.flags(of: chain).own
                known += own
                rest.removeFirst()
                // What follows a subcommand belongs to that.
                if next.subcommands.isEmpty { rest = try SeparateFlagsParser.flagsFirst(rest, own) }
                rest = try read(rest, own, &given, &parsed)
            }
            parsed.arguments = rest
        } catch { parsed.failure = error }
        parsed.chain = chain
        parsed.flags = CommandFlags(known)
        for (flag, text) in given { parsed.flags.set(flag, text) }
        return parsed
    }

    private static func command(_ word: String, in chain: [Command]) throws(CommandParser.Failure) -> Command {
        guard let command = chain[chain.count - 1].subcommands.first(where: { $0.name == word }) else {
            throw .unknownCommand(word, suggestions: [])
        }
        return command
    }

    /// Moves the command's flags before its arguments, each with its value. Nothing is moved from behind a `--`.
    private static func flagsFirst(_ words: [String], _ flags: [CommandFlag]) throws(CommandParser.Failure) -> [String] {
        var moved: [String] = []
        var arguments: [String] = []
        var rest = words[...]
        while let word = rest.first, word != "--" {
            rest.removeFirst()
            guard word.hasPrefix("-"), let flag = flag(named(word).name, flags) else {
                arguments.append(word)
                continue
            }
            moved.append(word)
            guard flag.kind != .bool, !word.contains("=") else { continue }
            // Without a value it takes the first argument: a number refuses that, and a text would not.
            if rest.isEmpty, flag.fault(of: arguments.first ?? "") == nil { throw .flag("flag needs an argument: -\(flag.name)") }
            if let value = rest.popFirst() { moved.append(value) }
        }
        return moved + arguments + rest
    }

    /// Reads flags up to the first other word. Returns the words from there on.
    private func read(
        _ words: [String], _ flags: [CommandFlag], _ given: inout [(CommandFlag, String)], _ parsed: inout CommandParser.Parsed
    ) throws(CommandParser.Failure) -> [String] {
        var rest = words[...]
        while let word = rest.first, word.hasPrefix("-"), word != "-" {
            rest.removeFirst()
            if word == "--" { break }
            let (name, value) = SeparateFlagsParser.named(word)
            guard let flag = SeparateFlagsParser.flag(name, flags) else { throw .flag("flag provided but not defined: -\(name)") }
            if flag.name == "help" {
                parsed.wantsHelp = true
                return []
            }
            var text = value
            if text == nil { text = flag.kind == .bool ? "true" : rest.popFirst() }
            guard let text else { throw .flag("flag needs an argument: -\(name)") }
            guard flag.fault(of: text) == nil else { throw .flag("invalid value \(GoText.quote(text)) for flag -\(name): parse error") }
            given.append((flag, text))
        }
        return Array(rest)
    }

    private static func named(_ word: String) -> (name: String, value: String?) {
        let parts = word.dropFirst(word.hasPrefix("--") ? 2 : 1).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(
            String.init)
        return (parts.first ?? "", parts.count == 2 ? parts[1] : nil)
    }

    private static func flag(_ name: String, _ flags: [CommandFlag]) -> CommandFlag? {
        flags.first { $0.name == name || $0.shorthand.map { String($0) } == name }
    }
}
