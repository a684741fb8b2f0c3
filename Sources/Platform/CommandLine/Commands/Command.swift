import EtcdBase

/// A command of a command-line tool, with its subcommands. It follows the rules of the library that etcd's tools use (cobra,
/// pflag): flags anywhere, unique prefixes of names, help for each command.
package struct Command: Sendable {
    /// Does the work; returns the exit status.
    package typealias Action = @Sendable (CommandInput) -> Int32

    /// The word that selects it.
    package var name: String
    /// The part of the usage line after the name, such as `<key> [range_end]`.
    package var arguments: String
    /// One line.
    package var summary: String
    /// What it does beyond the summary, and what to watch out for; may have several lines.
    package var text: String
    /// Command lines that can be copied, one a line.
    package var examples: String
    /// Its own flags, in addition to those of the commands above it.
    package var flags: [CommandFlag]
    /// Its flags are valid for its subcommands too.
    package var flagsAreGlobal: Bool
    package var subcommands: [Command]
    /// It is left out of lists, but works.
    package var isHidden: Bool
    /// Nil for a command that only shows its help.
    package var action: Action?
    /// More arguments are refused before the action runs, unless `surplusRule` lets them pass. Nil: the action counts them, which is the default if the usage line names any.
    package var argumentsMax: Int?
    private(set) var surplusRule = SurplusRule.refused
    /// Its arguments need not be UTF-8, because the action reads them with `ByteText.bytes`.
    package var takesBytes = false
    /// The exit status after a flag that cannot be parsed.
    private(set) var badFlagStatus: Int32 = 1
    /// A prefix that it shares with one other command selects that one.
    private(set) var yieldsAbbreviations = false

    package init(
        _ name: String, arguments: String = "", _ summary: String, text: String = "", examples: String = "",
        flags: [CommandFlag] = [], flagsAreGlobal: Bool = false, subcommands: [Command] = [], isHidden: Bool = false, action: Action? = nil
    ) {
        self.name = name
        self.arguments = arguments
        self.summary = summary
        self.text = text
        self.examples = examples
        self.flags = flags
        self.flagsAreGlobal = flagsAreGlobal
        self.subcommands = subcommands
        self.isHidden = isHidden
        self.action = action
        argumentsMax = ["", "[options]"].contains(arguments) ? 0 : nil
    }

    /// The same command with this `argumentsMax`.
    package func taking(atMost count: Int?) -> Command {
        var command = self
        command.argumentsMax = count
        return command
    }

    /// The same command, for one that refuses surplus arguments itself, in the words of etcd's tool.
    package var countingItsArguments: Command { taking(atMost: nil) }

    /// The same tool, with this rule for the commands at these paths, such as `member list`.
    package func treatingSurplus(as rule: SurplusRule, in paths: [String]) -> Command {
        var tool = self
        for path in paths { tool.set(rule, at: path.split(separator: " ")[...]) }
        return tool
    }

    private mutating func set(_ rule: SurplusRule, at path: ArraySlice<Substring>) {
        guard let word = path.first else { return surplusRule = rule }
        guard let index = subcommands.firstIndex(where: { $0.name == word }) else { preconditionFailure("\(name) has no command \(word)") }
        subcommands[index].set(rule, at: path.dropFirst())
    }

    /// The same command with `takesBytes`.
    package var takingBytes: Command {
        var command = self
        command.takesBytes = true
        return command
    }

    /// The same command, for one that must not make an abbreviation ambiguous that scripts may use: `etcdctl t` is `txn`, although there is `top`.
    package var yieldingAbbreviations: Command {
        var command = self
        command.yieldsAbbreviations = true
        return command
    }

    /// The same command, for one whose exit status 1 is an answer.
    package func exitingAfterBadFlag(with status: Int32) -> Command {
        var command = self
        command.badFlagStatus = status
        return command
    }

    var hasSubcommands: Bool { subcommands.contains { !$0.isHidden } }

    /// Finds a subcommand by its name, or by a prefix that no other subcommand has.
    func subcommand(_ word: String) -> Command? {
        if let exact = subcommands.first(where: { $0.name == word }) { return exact }
        var matches = subcommands.filter { $0.name.hasPrefix(word) }
        if matches.count > 1 { matches.removeAll { $0.yieldsAbbreviations } }
        return matches.count == 1 ? matches.first : nil
    }
}

/// The words with which a command was called.
package struct CommandInput: Sendable {
    /// The tool's name and those of the commands down to this one.
    package let path: [String]
    /// The words that are neither flags nor commands.
    package let arguments: [String]
    package let flags: CommandFlags
    /// How many of `arguments` precede a `--`; nil if there is none.
    package let argumentsBeforeDashes: Int?
}
