import CommandLine
import EtcdSystem
import Glibc
import Service

/// The program `etcd-proxy`: one address for all clients of a cluster.
package enum ProxyProgram {
    /// `arguments` without the program's name. Signals must have been blocked.
    package static func run(_ arguments: [String]) -> Never {
        OpenSSL.start()
        exit(tool.run(arguments))
    }

    static let tool = CommandTool(
        Command(
            "etcd-proxy", "One address for all clients of an etcd cluster.",
            text: """
                The proxy tracks the cluster's membership. It skips learners, and members that are down or have no leader. Clients
                authenticate as themselves: their user names and tokens are forwarded to the members.
                """,
            examples: """
                etcd-proxy grpc --listen-addr 0.0.0.0:2379 --endpoints https://10.0.0.1:2379,https://10.0.0.2:2379 --cacert ca.crt
                etcd-proxy http --listen-addr 0.0.0.0:2379 --endpoints http://10.0.0.1:2379 --readonly
                etcd-proxy gateway --listen-addr 0.0.0.0:2379 --discovery-srv example.com
                """, subcommands: [grpc(isUpstreamCommand: false), http, gateway(isUpstreamCommand: false), version]), style: .plain)

    private static let version = ServiceProgram.versionCommand(of: "etcd-proxy")

    /// Also the command `etcd grpc-proxy start`.
    static func grpc(isUpstreamCommand: Bool) -> Command {
        Command(
            isUpstreamCommand ? "start" : "grpc",
            "Serve gRPC, JSON and plain HTTP requests, and combine clients' shared work to reduce the load on the members",
            flags: ProxyFlags.grpc
        ) { input in serve(.grpc, input.flags, isUpstreamCommand: isUpstreamCommand) }
    }

    private static let http = Command(
        "http", "Forward each request to a member, as the proxy of the v2 API did", flags: ProxyFlags.http
    ) { input in serve(.http, input.flags) }

    /// Also the command `etcd gateway start`.
    @_optimize(none)
    static func gateway(isUpstreamCommand: Bool) -> Command {
        Command(isUpstreamCommand ? "start" : "gateway", "Forward connections without inspecting them", flags: ProxyFlags.gateway) { input in
            let settings: TunnelSettings
            do throws(UsageError) {
                let flags: CommandFlags = try ProxyFlags.completed(input.flags, ProcessEnvironment.all, isGateway: true)
                settings = try TunnelSettings(flags, isUpstreamCommand: isUpstreamCommand)
            } catch {
                return ServiceProgram.refuse(error)
            }
            let logger = Logger()
            return ServiceProgram.run("the proxy", logger: logger) { () throws(StartError) in try TunnelServer.run(settings, logger: logger) }
        }
    }

    private static func serve(_ mode: ProxySettings.Mode, _ flags: CommandFlags, isUpstreamCommand: Bool = false) -> Int32 {
        let settings: ProxySettings
        do throws(UsageError) {
            settings = try ProxySettings(mode, ProxyFlags.completed(flags, ProcessEnvironment.all), isUpstreamCommand: isUpstreamCommand)
        } catch {
            return ServiceProgram.refuse(error)
        }
        return serve(settings, logger: Logger(level: settings.logLevel))
    }

    static func serve(_ settings: ProxySettings, logger: Logger) -> Int32 {
        ServiceProgram.run("the proxy", logger: logger) { () throws(StartError) in try ProxyServer(settings, logger: logger).run() }
    }
}
