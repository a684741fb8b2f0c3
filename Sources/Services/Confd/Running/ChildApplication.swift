import ConfdTemplates
import EtcdBase
import EtcdSystem
import Glibc

/// The application that runs as this program's child. Loop's thread.
///
/// Decides whether its end is part of a restart, or the end of this program too.
final class ChildApplication {
    /// Gets the exit status for this program.
    var onEnd: (Int32) -> Void = { _ in }
    /// Nil before its first start.
    private(set) var startedAt: Instant?

    private let settings: ConfdSettings
    private let children: ChildProcesses
    private let logger: Logger
    private let killer: LoopAlarm
    private var process: pid_t?
    /// Set while it stops in order to start again.
    private var restarted: (() -> Void)?
    private var isStopping = false

    init(_ settings: ConfdSettings, _ loop: EventLoop, _ children: ChildProcesses, _ logger: Logger) {
        (self.settings, self.children, self.logger) = (settings, children, logger)
        killer = LoopAlarm(loop)
    }

    var isRunning: Bool { process != nil }

    /// A signal would end an application that has had no time to install its handler.
    var reloadableAt: Instant? { startedAt.map { $0 + .seconds(1) } }

    func start() {
        startedAt = Clock.now
        do throws(ConfdError) {
            let started = try children.startApplication(settings.application) { [self] in ended(ChildProcesses.exitCode($0)) }
            process = started
            logger.info("started the application", ["program": .string(settings.application[0]), "pid": .int(Int64(started))])
        } catch {
            logger.error("the application cannot start", ["error": .error(error)])
            onEnd(127)
        }
    }

    func send(_ signal: Int32) { if let process { kill(process, signal) } }

    func reload(_ done: @escaping () -> Void) {
        guard isRunning else { return done() }
        if let signal = settings.reloadSignal {
            send(signal)
            return done()
        }
        restarted = done
        halt(settings.stopSignal)
    }

    /// For good.
    func stop(_ signal: Int32) {
        restarted.take()?()
        halt(signal)
    }

    private func halt(_ signal: Int32) {
        send(signal)
        guard isRunning, !isStopping else { return }
        isStopping = true
        killer.set(Clock.now + settings.shutdownTimeout) { [self] in
            logger.warn("the application has not stopped within --shutdown-timeout, and is killed")
            send(SIGKILL)
        }
    }

    private func ended(_ code: Int32) {
        killer.cancel()
        (process, isStopping) = (nil, false)
        logger.info("the application has ended", ["status": .int(Int64(code))])
        guard let restarted = restarted.take() else { return onEnd(code) }
        start()
        restarted()
    }
}
