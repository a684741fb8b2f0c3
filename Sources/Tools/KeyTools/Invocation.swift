import CommandLine
import EtcdBase

/// A call of a command, with its arguments and flags; the environment may set more flags.
package struct Invocation: Sendable {
    package let arguments: [String]
    /// How many of the arguments precede `--`; nil if there is none.
    package let argumentsBeforeDash: Int?
    private var flags: CommandFlags

    package init(_ input: CommandInput) {
        arguments = input.arguments
        argumentsBeforeDash = input.argumentsBeforeDashes
        flags = input.flags
    }

    package func bool(_ name: String) -> Bool { flags.bool(name) }
    package func text(_ name: String) -> String { flags.text(name) }
    package func int(_ name: String) -> Int64 { flags.int(name) }
    package func list(_ name: String) -> [String] { flags.list(name) }
    func uses(_ name: String) -> [String] { flags.uses(name) }
    package func seconds(_ name: String) -> Double { duration(name).seconds }
    package func duration(_ name: String) -> Interval { flags.duration(name) }
    package func printed(_ name: String) -> String { flags.printed(name) }
    package func isGiven(_ name: String) -> Bool { flags.isSet(name) }
    package func agrees(_ name: String, with text: String) -> Bool { flags.agrees(name, with: text) }

    /// Go's flags read a number with a leading zero as octal, which nobody means by a revision.
    package func checkRevision(_ name: String) throws(ExitError) {
        guard text(name).first == "0", let decimal = Int64(text(name)), decimal != int(name) else { return }
        throw .arguments("--\(name) \(text(name)) would be read as the octal number \(int(name)); write \(decimal)")
    }

    /// Sets a flag from the environment. Returns why the value is invalid, or nil.
    package mutating func supply(_ name: String, _ text: String) -> String? { flags.supply(name, text) }
}

extension Invocation {
    /// Runs a command and prints its error. Returns the exit status.
    fileprivate static func status(_ run: (Invocation) throws(ExitError) -> Void, _ input: CommandInput) -> Int32 {
        do throws(ExitError) {
            try run(Invocation(input))
            return 0
        } catch {
            if !error.message.isEmpty { StandardStreams.error("Error: \(error.message)\n") }
            return error.status
        }
    }
}

extension Command {
    /// `use` is the name and the rest of the usage line. The children inherit `persistentFlags`.
    package init(
        _ use: String, _ summary: String, text: String = "", examples: String = "", flags: [CommandFlag] = [],
        persistentFlags: [CommandFlag] = [], children: [Command] = [], run: (@Sendable (Invocation) throws(ExitError) -> Void)? = nil
    ) {
        let name = use.prefix { $0 != " " }
        var action: Command.Action?
        if let run { action = { Invocation.status(run, $0) } }
        self.init(
            String(name), arguments: String(use.dropFirst(name.count + 1)), summary, text: text, examples: examples,
            flags: flags + persistentFlags, flagsAreGlobal: !persistentFlags.isEmpty, subcommands: children, action: action)
    }
}

extension CommandFlag {
    package static func bool(_ name: String, default value: Bool = false, hidden: Bool = false, _ help: String) -> CommandFlag {
        CommandFlag(name, nil, .bool, "\(value)", help, isHidden: hidden)
    }
    package static func bool(_ name: String, _ shorthand: Character, _ help: String) -> CommandFlag {
        CommandFlag(name, shorthand, .bool, "false", help)
    }
    package static func string(_ name: String, default value: String = "", hidden: Bool = false, _ help: String) -> CommandFlag {
        CommandFlag(name, nil, .string, value, help, isHidden: hidden)
    }
    package static func string(_ name: String, _ shorthand: Character, default value: String = "", _ help: String) -> CommandFlag {
        CommandFlag(name, shorthand, .string, value, help)
    }
    package static func strings(_ name: String, default value: String, _ help: String) -> CommandFlag {
        CommandFlag(name, nil, .strings, value, help)
    }
    package static func int(_ name: String, default value: Int64 = 0, hidden: Bool = false, _ help: String) -> CommandFlag {
        CommandFlag(name, nil, .int, "\(value)", help, isHidden: hidden)
    }
    package static func duration(_ name: String, default value: String, _ help: String) -> CommandFlag {
        CommandFlag(name, nil, .duration, value, help)
    }
}
