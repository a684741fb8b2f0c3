import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import MemberFlags

/// The proxies that the program `etcd` has in it.
extension ProxyProgram {
    /// `etcd grpc-proxy start` and `etcd gateway start`.
    package static let commandsOfEtcd = [
        Command("grpc-proxy", "Serve clients of a cluster at one address", subcommands: [grpc(isUpstreamCommand: true)]),
        Command("gateway", "Forward connections to the members of a cluster", subcommands: [gateway(isUpstreamCommand: true)]),
    ]

    /// `etcd --proxy`. Returns the exit status. `findPeers` is called only if the data directory lists no members.
    @_optimize(none)
    package static func serveAsEtcd(_ flags: EtcdConfiguration, _ findPeers: () throws -> [TransportURL], _ dialer: Dialer, _ logger: Logger) -> Int32
    {
        let file = ClusterFile(directory: flags.proxyDirectory, logger: logger)
        do {
            let urls: [TransportURL] = try file.load() ?? findPeers()
            return serve(ProxySettings(flags, MemberSource.Peers(urls: urls, dialer: dialer, file: file)), logger: logger)
        } catch {
            logger.error("the proxy cannot start", ["error": .error(error)])
            return 1
        }
    }
}
