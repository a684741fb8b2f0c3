import CommandLine
import EtcdBase
import EtcdSystem
import Glibc

/// A program that runs while the client's loop goes on. Its standard input is empty, as with etcd's own tool. Unless it is released, it is killed
/// with all its descendants when this process exits or is killed.
final class ChildProcess {
    typealias Failure = GuardedCommand.Failure

    private let command: GuardedCommand
    private let ended: Mailbox<Int32>
    private var statuses: [Int32] = []

    /// `environment` ("NAME=value") is added to this process's own.
    init(_ words: [String], environment: [String], _ loop: EventLoop) throws(Failure) {
        let command = try GuardedCommand(words, environment: environment)
        self.command = command
        let ended = Mailbox<Int32>(waker: loop.waker)
        self.ended = ended
        do throws(SystemError) {
            _ = try Thread.start(name: "child") { ended.post(command.wait()) }
        } catch {
            kill(command.process, SIGKILL)
            throw Failure(text: "the end of \(words[0]) cannot be awaited: \(error)")
        }
    }

    /// As `waitpid` reports it; nil while the program runs. The loop turns when it ends.
    var status: Int32? {
        ended.drain(into: &statuses)
        return statuses.first
    }

    func signal(_ number: Int32) { if status == nil { kill(command.process, number) } }

    /// Lets the background processes of a program that has exited keep running.
    func release() { command.release() }

    /// Asks the program and all that it has started to end, and kills those that have not after `grace`. A shell alone would leave its commands
    /// running.
    func stop(within grace: Interval, _ loop: EventLoop) {
        var tree = ProcessTree(command.process)
        signal(SIGTERM)
        tree.signalDescendants(SIGTERM)
        let limit = Clock.now + grace
        while status == nil || tree.hasDescendants, Clock.now < limit {
            loop.turn(until: min(limit, Clock.now + .milliseconds(50)))
            tree.refresh()
        }
        signal(SIGKILL)
        tree.signalDescendants(SIGKILL)
    }
}
