import CommandLine
import EtcdBase
import EtcdPlatform
import MemberFlags

/// The proxies that the program `etcd` has in it.
extension ProxyProgram {
    /// `etcd grpc-proxy start` and `etcd gateway start`.
    package static let commandsOfEtcd = [
        Command("grpc-proxy", "Serve clients of a cluster at one address", subcommands: [grpc(named: "start")]),
        Command("gateway", "Forward connections to the members of a cluster", subcommands: [gateway(named: "start")]),
    ]

    /// `etcd --proxy`. Returns the exit status.
    package static func serveAsEtcd(_ flags: EtcdConfiguration, _ peerURLs: [TransportURL], _ dialer: Dialer, _ logger: Logger) -> Int32 {
        serve(ProxySettings(flags, peerURLs, dialer), logger: logger)
    }
}
