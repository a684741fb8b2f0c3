import CommandLine
import ConfdTemplates
import EtcdBase
import EtcdSystem
import Glibc

/// The processes that this one has started, and the orphans that it inherits as process 1. Loop's thread.
///
/// Decides when a command has taken too long, and where its output goes.
final class ChildProcesses {
    private let loop: EventLoop
    private let metrics: ConfdMetrics
    private let showsOutput: Bool
    private var waiting: [pid_t: (Int32) -> Void] = [:]
    /// Each leads its process group.
    private var commands: Set<pid_t> = []

    init(_ loop: EventLoop, _ metrics: ConfdMetrics, showsOutput: Bool) { (self.loop, self.metrics, self.showsOutput) = (loop, metrics, showsOutput) }

    /// As a shell reports a status from `waitpid`.
    static func exitCode(_ status: Int32) -> Int32 { status & 0x7F == 0 ? status >> 8 & 0xFF : 128 + status & 0x7F }

    /// To be called after SIGCHLD.
    func reap() {
        var status: Int32 = 0
        while case let process = unsafe waitpid(-1, &status, WNOHANG), process > 0 { waiting.removeValue(forKey: process)?(status) }
    }

    /// The application has this process's standard streams. `ended` gets its status from `waitpid`.
    func startApplication(_ words: [String], ended: @escaping (Int32) -> Void) throws(ConfdError) -> pid_t {
        var process: pid_t = 0
        if let problem = Subprocess.start(&process, words, [], readsInput: true) { throw ConfdError(problem) }
        waiting[process] = ended
        return process
    }

    /// `kind` is "check" or "reload". A `limit` of zero is none. `done` is called once, perhaps before this returns.
    func run(_ command: ResourceCommand, kind: String, for destination: String, limit: Interval, _ done: @escaping (ConfdError?) -> Void) {
        let process: pid_t
        do throws(ConfdError) { process = try start(try command.arguments()) } catch { return done(ConfdError("\(kind)_cmd cannot run: \(error)")) }
        let (began, alarm) = (Clock.now, LoopAlarm(loop))
        var isLate = false
        if limit > .zero {
            alarm.set(began + limit) {
                isLate = true
                kill(-process, SIGKILL)
            }
        }
        commands.insert(process)
        waiting[process] = { [self] status in
            alarm.cancel()
            commands.remove(process)
            metrics.ran(kind, for: destination, took: Clock.now - began, exitCode: Self.exitCode(status))
            guard let problem = Subprocess.problem(status) else { return done(nil) }
            let advice = showsOutput ? "" : "; --show-command-output shows what it prints"
            done(
                ConfdError(isLate ? "\(kind)_cmd was killed after \(limit.text), its \(kind)_cmd_timeout" : "\(kind)_cmd failed: \(problem)\(advice)")
            )
        }
    }

    /// Output is not collected through a pipe: a daemon that the command leaves behind would keep that open.
    private func start(_ words: [String]) throws(ConfdError) -> pid_t {
        let null: FileDescriptor
        do throws(FileError) { null = try FileDescriptor("/dev/null", .writeOnly) } catch { throw ConfdError(error) }
        let output = showsOutput ? 2 : null.descriptor
        var process: pid_t = 0
        let problem = Subprocess.start(&process, words, [], outputs: [output, output], leadsGroup: true)
        _ = consume null
        if let problem { throw ConfdError(problem) }
        return process
    }

    /// To the running commands, and all that they have started.
    func signalCommands(_ number: Int32) { for process in commands { kill(-process, number) } }
}
