import CommandLine
import KeyTools

extension Command {
    /// A command for the v3 API. `inherited`: see `CommandContext`.
    static func v3(
        _ use: String, _ summary: String, text: String = "", examples: String = "", flags: [CommandFlag] = [], persistentFlags: [CommandFlag] = [],
        inherited: [String] = [], run: @escaping @Sendable (CommandContext) throws(ExitError) -> Void
    ) -> Command {
        Command(use, summary, text: text, examples: examples, flags: flags, persistentFlags: persistentFlags) { invocation throws(ExitError) in
            try run(CommandContext(invocation, inherited: inherited))
        }
    }

    /// A command for the v2 API.
    static func v2(
        _ use: String, _ summary: String, text: String = "", examples: String = "", flags: [CommandFlag] = [],
        run: @escaping @Sendable (ContextV2) throws(ExitError) -> Void
    ) -> Command {
        Command(use, summary, text: text, examples: examples, flags: flags) { invocation throws(ExitError) in try run(ContextV2(invocation)) }
    }
}
