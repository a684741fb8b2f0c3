import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum EndpointCommand {
    static var command: Command {
        Command(
            "endpoint <subcommand>", "Check the health, status or hash of each endpoint",
            persistentFlags: [.bool("cluster", "query all members of the cluster")],
            children: [EndpointHealth.command, EndpointStatus.command, EndpointHashKV.command])
    }
}
