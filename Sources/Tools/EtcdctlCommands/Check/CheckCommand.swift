import CommandLine
import KeyTools

enum CheckCommand {
    static var command: Command {
        Command(
            "check <subcommand>", "Measure a cluster by putting load on it",
            children: [CheckPerf.command, CheckDatascale.command])
    }
}
