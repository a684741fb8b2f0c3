import CommandLine
import EtcdSystem
import Glibc
import Member
import Service

/// The program `etcd-discovery`: the service with which the members of a new cluster find each other.
package enum DiscoveryProgram {
    /// `arguments` without the program's name. Signals must have been blocked.
    package static func run(_ arguments: [String]) -> Never {
        OpenSSL.start()
        exit(make().run(arguments))
    }

    static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcd-discovery", "Helps the members of a new etcd cluster find each other.",
                text: """
                    Create a token for the cluster, and start each member with it. The members register with this service, and form the
                    cluster once all of them have registered. Both etcd discovery protocols are supported: --discovery and
                    --discovery-token.

                    Each flag can be set as an environment variable: for example, --data-dir is DISCOVERY_DATA_DIR.
                    """,
                examples: """
                    etcd-discovery --listen-urls http://0.0.0.0:8087 --data-dir /var/lib/etcd-discovery
                    curl -fsS 'http://10.0.0.5:8087/new?size=3'
                    etcd --name m1 --discovery http://10.0.0.5:8087/0a1b…
                    """, flags: ServiceSettings.flags, subcommands: [version]
            ) { input in serve(input.flags) }, style: .plain)
    }

    private static let version = ServiceProgram.versionCommand(of: "etcd-discovery")

    private static func serve(_ flags: CommandFlags) -> Int32 {
        let settings: ServiceSettings
        do throws(UsageError) { settings = try ServiceSettings(flags, environment: ProcessEnvironment.all) } catch {
            return ServiceProgram.refuse(error)
        }
        let logger = Logger(level: settings.logLevel)
        return ServiceProgram.run("the discovery service", logger: logger) { () throws(StartError) in
            let service = try DiscoveryServer(settings, logger: logger)
            guard settings.cluster == nil else { return try service.run(until: .signal) }
            let store = try TokenStore.start(in: settings.dataDirectory, logger: logger)
            try service.start()
            return store.run()
        }
    }
}
