import TextFormats

/// Why words can't be parsed as the arguments and flags of a command.
package struct CommandMistake: Error, Equatable, Sendable {
    package let text: String
}

extension Command {
    /// Parses words as this command's arguments and flags: for commands that are part of another command's input.
    package func parse(_ words: [String]) throws(CommandMistake) -> CommandInput {
        var alone = self
        alone.action = { _ in 0 }
        let parsed = CommandParser(tool: alone).parse(words)
        switch parsed.failure {
        case .flag(let text)?: throw CommandMistake(text: text)
        case .unknownCommand(let word, _)?: throw CommandMistake(text: "unknown command \(word)")
        case nil: break
        }
        // The words behind it were not read.
        if parsed.wantsHelp { throw CommandMistake(text: "there is no help here; write -- before a word that begins with a dash") }
        if let word = parsed.surplus.first { throw CommandMistake(text: surplusText(word, path: parsed.path)) }
        return CommandInput(
            path: parsed.path, arguments: parsed.arguments, flags: parsed.flags, argumentsBeforeDashes: parsed.argumentsBeforeDashes)
    }

    /// Says what to do about an argument that is one too many.
    func surplusText(_ word: String, path: [String]) -> String {
        let name = path.joined(separator: " ")
        let quoted = GoText.quote(ByteText.bytes(word))
        if hasSubcommands { return "unknown command \(quoted) for \(GoText.quote(name)); see \(name) --help" }
        let advice =
            if SurplusRule.switchesOff(word) {
                "a flag is switched off with =, as in --flag=false"
            } else if argumentsMax == 0 {
                "it takes flags only, see \(name) --help"
            } else {
                "write \(name) \(arguments), with quotes around an argument that has spaces"
            }
        return "\(quoted) is one argument too many for \(name): \(advice)"
    }
}
