import CommandLine
import KeyTools

enum ClusterCommand {
    static var command: Command { Command("cluster <subcommand>", "The cluster as a whole", children: [ClusterStatus.command, ClusterKeep.command]) }
}
