import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire

enum EndpointCommand {
    static var command: Command {
        Command(
            "endpoint <subcommand>", "Ask each endpoint how it is",
            persistentFlags: [.bool("cluster", "query all members of the cluster")],
            children: [EndpointHealth.command, EndpointStatus.command, EndpointHashKV.command])
    }
}
