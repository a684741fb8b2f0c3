import CommandLine
import EtcdSystem
import Glibc
import Service

/// The program `etcd-metad`: tells hosts and containers their metadata over HTTP, in place of yunify/metad.
package enum MetadProgram {
    /// `arguments` without the program's name. Signals must have been blocked.
    package static func run(_ arguments: [String]) -> Never {
        OpenSSL.start()
        exit(make().run(withTwoDashes(arguments)))
    }

    private static let version = ServiceProgram.versionCommand(of: "etcd-metad")

    private static func make() -> CommandTool {
        CommandTool(
            Command(
                "etcd-metad", "Serves metadata from etcd over HTTP, and identifies each client by its address.",
                text: """
                    A client reads /self, or any path that its rules allow, as text, JSON or YAML, and can wait for a change. Data, mappings
                    and rules are written through the manage API, or directly to etcd.

                    Flags may have one dash, as in metad. Each flag is also a key of the --config file; flags take precedence.
                    """,
                examples: """
                    etcd-metad --backend etcd --nodes http://10.0.0.1:2379 --prefix /metad --listen :8080
                    curl -X PUT http://127.0.0.1:9611/v1/mapping -d '{"10.0.0.7":{"node":"/nodes/7"}}'
                    curl http://10.0.0.5:8080/self
                    """, flags: MetadSettings.flags, subcommands: [version]
            ) { input in input.flags.bool("version") ? version.action?(input) ?? 0 : serve(input.flags) }, style: .plain)
    }

    /// Go's flags take `-name` for `--name`. The word after a flag that needs a value stays as it is.
    private static func withTwoDashes(_ arguments: [String]) -> [String] {
        var isValue = false
        return arguments.map { word in
            defer { isValue = !isValue && MetadSettings.flags.contains { $0.kind != .bool && ["-\($0.name)", "--\($0.name)"].contains(word) } }
            return !isValue && word.hasPrefix("-") && !word.hasPrefix("--") && word.count > 2 ? "-" + word : word
        }
    }

    /// Before any thread is started. A signal that is blocked would reach the loop although it is ignored.
    private static func ignoreHangups() {
        var hangup = sigset_t()
        unsafe sigemptyset(&hangup)
        unsafe sigaddset(&hangup, SIGHUP)
        signal(SIGHUP, SIG_IGN)
        unsafe _ = pthread_sigmask(SIG_UNBLOCK, &hangup, nil)
    }

    private static func serve(_ flags: CommandFlags) -> Int32 {
        let settings: MetadSettings
        do throws(UsageError) { settings = try MetadSettings(flags) } catch { return ServiceProgram.refuse(error) }
        // Users' units send it for a reload, and there is nothing to read again.
        ignoreHangups()
        let logger = Logger(level: settings.logLevel)
        for warning in settings.warnings { logger.warn(warning) }
        return ServiceProgram.run("the metadata service", logger: logger) { () throws(StartError) in
            try MetadServer(settings, logger).run()
            return 0
        }
    }
}
