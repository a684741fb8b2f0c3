import CEtcdSystem
import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Joining
import MemberData
import MemberFlags
import Membership
import Pods
import Service

/// The program `etcd`: reads its command line, starts a member, and ends with the member's status.
package enum EtcdProgram {
    /// Serves clients as a proxy instead, and returns the exit status. Gets the settings, a search for the members' peer URLs, and what opens
    /// connections there.
    package typealias Proxy = (EtcdConfiguration, () throws -> [TransportURL], Dialer, Logger) -> Int32

    /// `arguments` without the program's name; signals must have been blocked. `commands` run in place of a member.
    @_optimize(none)
    package static func run(_ arguments: [String], commands: [Command], proxy: Proxy) -> Never {
        OpenSSL.start()
        if let task = PodTask.ofEnvironment { exit(task.run()) }
        if commands.contains(where: { $0.name == arguments.first }) {
            let root = Command("etcd", "Runs a member of a cluster, or a proxy for clients.", subcommands: commands)
            exit(CommandTool(root, style: .plain).run(arguments))
        }
        if arguments.first == "healthcheck" { exit(HealthCheck.run(Array(arguments.dropFirst()))) }
        let invocation: EtcdInvocation
        do throws(UsageError) {
            invocation = try read(arguments)
        } catch {
            StandardStreams.errorLine(error.message)
            exit(error.status)
        }
        switch invocation {
        case .help(let text):
            end(printing: text)
        case .version:
            end(
                printing: "etcd Version: \(Release.etcdVersion)\nServer: \(Release.name) \(Release.version)\nOS/Arch: \(Release.platform)\n"
                    + "Git SHA: \(Release.commit)")
        case .serve(let flags, let warnings):
            let unlisted = flags.settings.flatMap(OwnListing.begin)
            _ = ProcessRestart.hasHappened
            exit(serve(flags, warnings + (unlisted.map { [$0] } ?? []), arguments, proxy))
        }
    }

    /// Reads the settings, and their files as they are now.
    private static func read(_ arguments: [String]) throws(UsageError) -> EtcdInvocation {
        let invocation = try EtcdInvocation(arguments: arguments, environment: ProcessEnvironment.all, program: Swift.CommandLine.arguments.first)
        guard case .serve(let flags, _) = invocation else { return invocation }
        try flags.checkProtection()
        KeyPassphrase.use(file: flags.keyPassphraseFile)
        return invocation
    }

    private static func end(printing text: String) -> Never {
        StandardStreams.outputLine(text)
        guard let failure = StandardStreams.outputFailure else { exit(0) }
        StandardStreams.errorLine("Error: \(failure)")
        exit(1)
    }

    @_optimize(none)
    private static func serve(_ flags: EtcdConfiguration, _ warnings: [String], _ arguments: [String], _ proxy: Proxy) -> Int32 {
        let logger: Logger
        do throws(LogOutputError) {
            var outputs: [LogOutput] = []
            for name in flags.log.outputs { outputs.append(try LogOutput(named: name, flags.log.rotation)) }
            logger = Logger(level: flags.log.level, format: flags.log.format, outputs: outputs)
        } catch {
            StandardStreams.errorLine("\(error)")
            return 1
        }
        Logger.bootstrap(logger)
        for warning in warnings { logger.warn(warning) }
        if let note = flags.imageNote { logger.info(note) }
        if flags.proxy != nil {
            guard flags.hasMemberFolder else { return serve(as: proxy, flags, nil, logger) }
            logger.warn("--proxy has no effect, because the data directory holds a member", ["directory": .string(flags.paths.member)])
        }
        logger.info(
            "starting etcd",
            [
                "etcd-version": .string(Release.etcdVersion.description), "server": .string("\(Release.name) \(Release.version)"),
                "openssl": .string(OpenSSL.version), "name": .string(flags.name), "data-dir": .string(flags.dataDirectory),
                "listen-client-urls": .strings(flags.listenClientURLs.map(\.text)),
                "advertise-client-urls": .strings(flags.advertiseClientURLs.map(\.text)),
                "initial-cluster": .string(flags.initialClusterText),
            ])
        MemoryLimit.adopt(logger)
        FilesInMemory.count(in: [flags.paths.snap, flags.paths.log])
        do throws(StartError) {
            let start = try MemberStart(flags, logger: logger).prepare()
            let pod = start.pod
            let member = try Member(start) { () throws(UsageError) in
                guard case .serve(let flags, _) = try read(arguments) else { return flags }
                return flags
            }
            let status: Int32 = member.run()
            guard status == 0 else { return status }
            try member.followRemoval()
            pod?.memberEnded()
            if member.startsAgain, pod?.progress.terminatedAt == nil { ProcessRestart.startAgainOrExit(logger) }
            return 0
        } catch {
            if flags.fallsBackToProxy, !error.peerURLs.isEmpty {
                logger.warn("discovery cluster is full, falling back to proxy", ["reason": .string(error.description)])
                return serve(as: proxy, flags, error.peerURLs, logger)
            }
            logger.error("the member cannot start", ["error": .string(RecoveryAdvice(flags: flags).addingComposeCommand(to: error.description))])
            return 1
        }
    }

    /// `peerURLs`: nil if the members have yet to be found.
    @_optimize(none)
    private static func serve(as proxy: Proxy, _ flags: EtcdConfiguration, _ peerURLs: [TransportURL]?, _ logger: Logger) -> Int32 {
        do {
            // The proxy loads or generates its own certificate for clients.
            var peerFlags: EtcdConfiguration = flags
            peerFlags.clientSecurity = TransportSecurity()
            let dialer = try MemberSecurity(peerFlags, logger: logger).dialer
            return proxy(flags, { try peerURLs ?? FounderSearch.peerURLs(flags, logger: logger) }, dialer, logger)
        } catch {
            logger.error("the proxy cannot start", ["error": .error(error)])
            return 1
        }
    }
}
