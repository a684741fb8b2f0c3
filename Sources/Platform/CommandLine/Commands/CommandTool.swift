import TextFormats

/// A command-line tool: selects a command by the process's arguments, and runs its action.
///
/// The exit status is that of the action, 1 for an invalid command line, or 128 for arguments that the action would pass over or change. It is
/// never 0 if standard output has not taken all that was printed.
package struct CommandTool: Sendable {
    let root: Command
    let style: HelpStyle
    /// Flags of the tool stand before the command: see `SeparateFlagsParser`.
    private let separatesFlags: Bool
    /// Text to standard output and to standard error.
    private let print: @Sendable (String) -> Void
    private let printError: @Sendable (String) -> Void

    package init(
        _ root: Command, style: HelpStyle, separatesFlags: Bool = false, print: @escaping @Sendable (String) -> Void = StandardStreams.output,
        printError: @escaping @Sendable (String) -> Void = StandardStreams.error
    ) {
        var root = root
        if !separatesFlags { root.subcommands.append(CommandCompletion.command(for: root, print: print)) }
        self.separatesFlags = separatesFlags
        self.root = root
        self.style = style
        self.print = print
        self.printError = printError
    }

    /// `arguments` without the program's name.
    package func run(_ arguments: [String]) -> Int32 {
        StandardStreams.occupyClosed()
        EndingSignals.handleInFirstProcess()
        let status = select(ByteText.exact(arguments))
        guard let failure = StandardStreams.outputFailure else { return status }
        printError("Error: \(failure) The output is not complete; any changes that the command made remain in effect.\n")
        return status == 0 ? ExitError.Status.error : status
    }

    private func select(_ arguments: [String]) -> Int32 {
        if !separatesFlags, let words = CommandParser(tool: root).withoutHelp(arguments) { return help(words) }
        let parsed = separatesFlags ? SeparateFlagsParser(tool: root).parse(arguments) : CommandParser(tool: root).parse(arguments)
        if let failure = parsed.failure { return fail(failure, parsed.chain) }
        if parsed.wantsVersion {
            print(style.version(of: root.name))
            return 0
        }
        guard let action = parsed.command.action, !parsed.wantsHelp else {
            print(style.help(parsed.chain))
            return 0
        }
        if let refusal = refusal(of: parsed, arguments) {
            printError("Error: \(refusal)\n")
            return ExitError.Status.badArguments
        }
        for word in parsed.surplus { printError("Warning: \(parsed.command.surplusText(word, path: parsed.path)). It is ignored.\n") }
        return action(
            CommandInput(
                path: parsed.path, arguments: parsed.arguments, flags: parsed.flags, argumentsBeforeDashes: parsed.argumentsBeforeDashes))
    }

    /// Why the action would not do what the words say.
    private func refusal(of parsed: CommandParser.Parsed, _ words: [String]) -> String? {
        if let word = parsed.surplus.first(where: { !parsed.command.surplusRule.lets(pass: $0) }) {
            return parsed.command.surplusText(word, path: parsed.path)
        }
        let texts = parsed.command.takesBytes ? Array(parsed.flags.given.values) : words
        // The word is not shown, because it may be a password.
        guard let bad = texts.first(where: { !ByteText.isPlain($0) }) else { return nil }
        let place = words.firstIndex { $0.hasSuffix(bad) }.map { "word \($0 + 1)" } ?? "a word"
        return "\(place) of the command line is not UTF-8, and would not be used as it is; give it in that encoding"
    }

    /// Accepts the flags of all commands too, so that `help` can be inserted into any command line.
    private func help(_ words: [String]) -> Int32 {
        let parsed = CommandParser(tool: root).parseHelp(words)
        if let failure = parsed.failure { return fail(failure, parsed.chain) }
        var chain = [root]
        for word in parsed.arguments {
            guard let next = chain.count == 1 && word == "help" ? parsed.command : chain[chain.count - 1].subcommand(word) else {
                printError("Unknown help topic [\(parsed.arguments.map { "`\($0)`" }.joined(separator: " "))]\n")
                showUsage([root])
                return 1
            }
            chain.append(next)
        }
        print(style.help(chain))
        return 0
    }

    private func showUsage(_ chain: [Command]) {
        if style.usesStandardOutputForUsage { print(style.usage(chain)) } else { printError(style.usage(chain)) }
    }

    private func fail(_ failure: CommandParser.Failure, _ chain: [Command]) -> Int32 {
        switch failure {
        case .unknownCommand(let word, _) where separatesFlags:
            printError("No help topic for '\(word)'\n")
            return 3
        case .flag(let reason) where separatesFlags:
            print("Incorrect Usage: \(reason)\n\n" + style.usage(chain))
            printError(reason + "\n")
        case .unknownCommand(let word, let suggestions):
            let group = chain.map(\.name).joined(separator: " ")
            var text = "Error: unknown command \(GoText.quote(word)) for \(GoText.quote(group))\n"
            if !suggestions.isEmpty { text += "\nDid you mean this?\n" + suggestions.map { "\t\($0)\n" }.joined() + "\n" }
            printError(text + "Run '\(group) --help' for usage.\n" + text)
        case .flag(let reason):
            // Printed before the usage, and again after it, where it is more visible.
            printError("Error: \(reason)\n")
            showUsage(chain)
            printError("\nError: \(reason)\n")
            return chain[chain.count - 1].badFlagStatus
        }
        return 1
    }
}
