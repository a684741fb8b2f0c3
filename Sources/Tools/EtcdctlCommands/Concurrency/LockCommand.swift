import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdCoordination
import EtcdSystem
import EtcdWire
import Glibc
import KeyTools
import TextFormats

/// Exit status any (`etcdctl lock NAME COMMAND`, `etcd-confd -- COMMAND`): The program returns the exit status of `COMMAND`. If a signal killed that
/// command, `lock` exits with 255.
enum LockCommand {
    static var command: Command {
        Command.v3(
            "lock [options] <lockname> [-- command [argument...]]", "Acquire a lock that only one client at a time can hold",
            text: """
                Waits until the lock is free. Without a command, etcdctl prints the lock's key, and holds the lock until it is
                interrupted.

                A command runs while the lock is held, with the key in ETCD_LOCK_KEY and its revision in ETCD_LOCK_REV. etcdctl forwards
                SIGTERM to the command, and returns the command's exit status.

                If the lock is lost, the exit status is 1. The command and the processes that it started receive SIGTERM, and SIGKILL 5
                seconds later. If etcdctl itself is killed, they receive SIGKILL immediately.
                """,
            examples: """
                etcdctl lock nightly-report -- ./report --all
                etcdctl lock nightly-report --ttl=30
                """,
            flags: [.int("ttl", default: 10, "seconds until the lock is released if this process loses contact with the cluster")]
        ) { context throws(ExitError) in
            guard let name = context.arguments.first else {
                throw .arguments("lock takes a lock name argument and an optional command to execute")
            }
            let client = try context.lastingClient()
            // limits.tsv, "session TTL of the client concurrency library".
            let seconds = context.int("ttl") > 0 ? context.int("ttl") : 60
            let session = try LeasedSession(client, seconds: seconds)
            let request = V3lockpb.LockRequest.with {
                $0.name = ByteText.bytes(name)
                $0.lease = session.lease
            }
            let lock: V3lockpb.LockResponse = try session.contend(for: request.name, .lock, request)
            session.hold(lock.key)
            let program = Array(context.arguments.dropFirst())
            guard program.isEmpty else { return try run(program, lock, session) }
            try session.show(lock.key, context.output)
            try session.holdUntilInterrupted()
        }.takingBytes
    }

    /// How long a command that has lost the lock may take to end by itself.
    private static let grace = Interval.seconds(5)

    private static func run(_ program: [String], _ lock: V3lockpb.LockResponse, _ session: LeasedSession) throws(ExitError) {
        let variables = ["ETCD_LOCK_KEY=\(ByteText.text(lock.key))", "ETCD_LOCK_REV=\(lock.header?.revision ?? 0)"]
        let child: ChildProcess
        do throws(ChildProcess.Failure) { child = try ChildProcess(program, environment: variables, session.client.loop) } catch {
            session.end()
            throw ExitError(ExitError.Status.error, error.text)
        }
        // An interrupt from the terminal reaches the program by itself.
        session.onSignal = { if $0 == SIGTERM { child.signal($0) } }
        while child.status == nil, session.loss == nil { session.client.loop.turn() }
        if child.status == nil, let loss = session.loss {
            Terminal.error("the lock is lost: \(loss). Stopping \(program[0])\n")
            child.stop(within: grace, session.client.loop)
        } else {
            child.release()
        }
        let loss = session.confirmedLoss()
        session.end()
        if let loss {
            throw ExitError(
                ExitError.Status.error,
                "the lock was lost while \(program[0]) ran: \(loss). Another client may have held it at the same time; check what both have done")
        }
        if let status = child.status, let problem = Subprocess.problem(status) { throw ExitError(Subprocess.exitStatus(status), problem) }
    }
}

extension LeasedSession {
    /// Prints the key that was won, as `get` does.
    func show(_ key: [UInt8], _ output: Output) throws(ExitError) {
        do throws(ExitError) {
            let response = try attempt { () throws(ClientError) in try client.get(.key(key)) }
            guard !response.keyValues.isEmpty else { throw ExitError(ExitError.Status.error, "lock lost on init") }
            try output.print(response.message) { $0.add(response.message) }
        } catch {
            end()
            throw error
        }
    }
}
