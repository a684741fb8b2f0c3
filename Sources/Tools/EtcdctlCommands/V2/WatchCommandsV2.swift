import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import Glibc
import KeyTools

/// Waiting for changes of keys.
enum WatchCommandsV2 {
    static var all: [Command] { [watch.taking(atMost: 1), execWatch] }

    private static let after = CommandFlag.int("after-index", "start after this index, replaying past changes if necessary")

    private static var watch: Command {
        Command.v2(
            "watch <key>", "Wait for a change of a key, and print it", examples: "etcdctl watch -f -r /",
            flags: [.bool("forever", "f", "continue after the first change"), after, .bool("recursive", "r", "also watch for changes below the key")]
        ) { context throws(ExitError) in
            _ = try context.client()
            // Without it, status 0 says that the change has come.
            if context.bool("forever") { succeedWhenInterrupted() }
            try changes(context, of: try context.key()) { answer in
                guard !answer.node.isDirectory else { return true }
                if context.bool("recursive") { Terminal.print("[\(answer.action)] \(answer.node.key)\n") }
                context.print(answer)
                return context.bool("forever")
            }
        }
    }

    private static var execWatch: Command {
        Command.v2(
            "exec-watch <key> <command> [args...]", "Run a program at each change of a key",
            text: """
                The program receives the change in ETCD_WATCH_ACTION, ETCD_WATCH_KEY, ETCD_WATCH_VALUE and ETCD_WATCH_MODIFIED_INDEX.
                The watch continues while the program runs.
                """, examples: "etcdctl exec-watch -r /config -- sh -c 'echo $ETCD_WATCH_KEY'",
            flags: [after, .bool("recursive", "r", "also watch for changes below the key")]
        ) { context throws(ExitError) in
            _ = try context.client()
            var words = context.arguments
            if words.count > 1, words[1] == "--" { words.remove(at: 1) }
            guard words.count > 1 else { throw .arguments(ContextV2.blank + "key and command to exec required") }
            succeedWhenInterrupted()
            // Nobody waits for the programs.
            signal(SIGCHLD, SIG_IGN)
            try changes(context, of: words.removeFirst()) { answer in
                let node = answer.node
                guard !node.isDirectory else {
                    Terminal.error("Ignored dir \(node.key) change\n")
                    return true
                }
                var process: pid_t = 0
                let environment = [
                    "ETCD_WATCH_ACTION=\(answer.action)", "ETCD_WATCH_MODIFIED_INDEX=\(node.modifiedIndex)", "ETCD_WATCH_KEY=\(node.key)",
                    "ETCD_WATCH_VALUE=\(node.value)",
                ]
                if let problem = Subprocess.start(&process, words, environment) {
                    Terminal.error(problem)
                    exit(1)
                }
                return true
            }
        }
    }

    /// An interrupt is the usual end of a watch that has no other, not a failure.
    private static func succeedWhenInterrupted() { signal(SIGINT) { _ in _exit(0) } }

    /// Calls `body` with each change until it returns false.
    private static func changes(_ context: ContextV2, of key: String, _ body: (KeysAnswer) -> Bool) throws(ExitError) {
        let given = UInt64(try context.natural("after-index"))
        var index = given == 0 ? nil : given
        while true {
            let answer = try context.keys(.wait(ContextV2.path(key), after: index, recursive: context.bool("recursive")))
            index = answer.node.modifiedIndex
            guard body(answer) else { return }
            try StandardStreams.checkOutput()
        }
    }
}
