import CommandLine
import KeyTools

/// In 3.7 the help of a command does not list the global flags, but this command does.
enum OptionsCommand {
    static var command: Command {
        Command("options", "Print the flags that every command has") { _ throws(ExitError) in
            Terminal.print("Every command takes these flags:\n\n" + HelpStyle.list(EtcdctlProgram.globalFlags))
        }
    }
}
