import CommandLine
import EtcdBase
import EtcdSystem
import Glibc
import Service

/// The program `etcd-confd`: renders configuration files from templates and keys.
package enum ConfdProgram {
    /// `arguments` without the program's name, which is `name`. Signals must have been blocked.
    package static func run(_ arguments: [String], calledAs name: String) -> Never {
        OpenSSL.start()
        let tool = make(followsOriginal: name.split(separator: "/").last == "confd")
        do throws(UsageError) { exit(tool.run(try ConfdFlags.normalized(arguments))) } catch { exit(ServiceProgram.refuse(error)) }
    }

    static func make(followsOriginal: Bool) -> CommandTool {
        CommandTool(
            Command(
                "etcd-confd", arguments: "[BACKEND] [-- APPLICATION ARGUMENTS...]",
                "Renders configuration files from templates and keys in etcd, and reloads their applications.",
                text: """
                    Reads the resources in CONFDIR/conf.d and the templates in CONFDIR/templates, as confd does. BACKEND is etcd, etcdv2,
                    etcdv3, metad, env or file. An application given after `--` is started once all files are written. When run under the
                    name `confd`, the program follows confd 0.16 instead of its own stricter rules.

                    Flags may have one dash or two. Most can be set as an environment variable (--log-level is CONFD_LOG_LEVEL) or in
                    confd.toml (log_level). A flag overrides the variable, and the variable overrides the file. Under the name `confd`, only
                    CONFD_CLIENT_CAKEYS, CONFD_CLIENT_CERT and CONFD_CLIENT_KEY are read, and the file overrides them.
                    """,
                examples: """
                    etcd-confd --backend etcdv3 --node 10.0.0.1:2379 --watch
                    etcd-confd --backend etcdv3 --node 10.0.0.1:2379 --onetime --noop
                    etcd-confd --backend etcdv3 --node 10.0.0.1:2379 --watch --reload-signal HUP -- nginx -g 'daemon off;'
                    """, flags: ConfdFlags.all, subcommands: [ServiceProgram.versionCommand(of: "etcd-confd")]
            ) { input in serve(input, followsOriginal: followsOriginal) }, style: .plain)
    }

    private static func serve(_ input: CommandInput, followsOriginal: Bool) -> Int32 {
        // A file of settings may be a pipe that nobody writes to.
        Signals.unblock()
        let settings: ConfdSettings
        let variables: Variables = Variables(ProcessEnvironment.all)
        do throws(UsageError) { settings = try ConfdSettings(input, variables, followsOriginal: followsOriginal) } catch {
            return ServiceProgram.refuse(error)
        }
        // Commands, the application and the template function getenv are not to see it. For confd 0.16 it is a variable like any other.
        if !followsOriginal || settings.isFork { unsafe unsetenv(ConfdFlags.variable("password")) }
        // Before the logger starts its thread. Children of a process that ignores SIGCHLD leave no exit status.
        signal(SIGCHLD, SIG_DFL)
        if settings.task == .render { Signals.block(and: ConfdService.furtherSignals(settings)) }
        let logger = Logger(level: settings.logLevel, format: settings.logFormat)
        return ServiceProgram.run("confd", logger: logger) { () throws(StartError) in
            if followsOriginal { logger.info("Starting confd") }
            for warning in settings.warnings { logger.warn(warning) }
            guard settings.task == .render else { return try ResourceChecks(settings: settings, logger: logger).run() }
            return try ConfdService(settings, logger).run()
        }
    }
}
