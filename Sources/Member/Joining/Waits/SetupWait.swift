import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import MemberFlags
import Service

/// Holds a member back until `etcd-admin` has given it credentials and data. Such a member never founds a cluster, because it cannot tell a new
/// machine from one that has lost its disk. Start-up thread.
package struct SetupWait {
    private let flags: EtcdConfiguration
    private let logger: Logger

    package init(flags: EtcdConfiguration, logger: Logger) { (self.flags, self.logger) = (flags, logger) }

    /// Returns if the member can start. Otherwise it waits, and then starts the program again, which reads the new settings.
    package func run() throws(StartError) {
        guard flags.awaitsSetup else { return }
        // The machine may have been switched off for longer than a certificate lasts.
        if !RestoreMarks(flags.dataDirectory).isStopRequested { flags.credentials?.renew(logging: logger) }
        guard flags.credentials == nil || !flags.hasLog else { return }
        do { try wait() } catch { throw StartError("\(error)") }
        ProcessRestart.startAgainOrExit(logger)
    }

    private var advice: String {
        let admin: String = ComposeEnvironment()?.adminCommand ?? "etcd-admin"
        guard let name = flags.credentials?.settings.name else {
            return "this machine has no member yet, or has lost its credentials. To join a cluster, run `\(admin) invite NAME ADDRESS` on a "
                + "member's machine, and `\(admin) join FILE` here. Only if there has never been a cluster, run `\(admin) init NAME ADDRESS`"
        }
        return "this member has no data, and waits. If its cluster serves, run `\(admin) restore-member \(name)` here. Otherwise run "
            + "`\(admin) restore` on a machine that has the data or a backup, and then `\(admin) join` here"
    }

    private func wait() throws {
        let loop: EventLoop = try EventLoop()
        let signals: Signals = try FounderSearch.endOnSignal(loop, logger)
        defer { signals.cancel() }
        let notice: WaitNotice = .init("this member has no data; its log says what to run")
        defer { notice.shutDown() }
        if flags.credentials != nil {
            let security: MemberSecurity = try MemberSecurity(flags, logger: Logger(level: .error))
            let urls: [TransportURL] = flags.listenClientURLs + flags.listenMetricsURLs
            try notice.serve(Listeners.open(urls, Socket.ListenOptions(), security.clients, flag: "listen-client-urls"), on: loop)
        }
        var nextReport: Instant = Clock.now
        while !flags.hasLog || (try? MachineCredentials(in: flags.dataDirectory)) == nil || RestoreMarks(flags.dataDirectory).isStopRequested {
            if nextReport <= Clock.now {
                logger.warn(advice, ["data-dir": .string(flags.dataDirectory)])
                nextReport = Clock.now + .seconds(60)
            }
            loop.pause(.milliseconds(250))
        }
    }
}

extension MachineCredentials {
    /// A failure is only logged, because the present certificates may last for weeks. Returns whether there was none.
    @discardableResult
    package func renew(logging logger: Logger) -> Bool {
        do {
            for file in try renew() { logger.info("renewed a certificate", ["file": .string(file)]) }
            return true
        } catch {
            logger.error("the certificates cannot be renewed", ["error": .error(error)])
            return false
        }
    }
}
