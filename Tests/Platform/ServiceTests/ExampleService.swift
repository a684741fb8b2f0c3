import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Service

/// A whole service, to begin a new one with (CONTRIBUTING §4). Its `main.swift` would call `Signals.block()`, and exit with `tool.run(arguments)`.
enum ExampleService {
    static let tool = CommandTool(
        Command(
            "etcd-example", "Greets its clients.",
            flags: [CommandFlag("listen-url", nil, .string, "http://127.0.0.1:2390", "where clients are served")],
            subcommands: [ServiceProgram.versionCommand(of: "etcd-example")]
        ) { input in
            let url: TransportURL
            do throws(TransportURLError) { url = try TransportURL(input.flags.text("listen-url")) } catch {
                return ServiceProgram.refuse(UsageError("--listen-url: \(error.reason)"))
            }
            let logger = Logger()
            return ServiceProgram.run("the example", logger: logger) { () throws(StartError) in
                let listeners = try Listeners.open(url, Socket.ListenOptions(), nil, flag: "listen-url")
                try make(listeners, logger).run()
                return 0
            }
        }, style: .plain)

    static func make(_ listeners: [Listener], _ logger: Logger) throws(StartError) -> ServiceLoop {
        let registry = MetricsRegistry()
        let greetings = registry.counter("etcd_swift_example_greetings_total", help: "Clients that were greeted.")
        let hello = HTTPRoute("/hello") { _, reply in
            greetings.add()
            reply.sendText(200, "hello\n")
        }
        let service = try ServiceLoop(logger: logger)
        try service.serve(PageService([hello] + HTTPRoute.standard(registry) { nil }), on: listeners, registry: registry)
        return service
    }
}
