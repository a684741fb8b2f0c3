import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

enum WatchCommand {
    static var command: Command {
        Command(
            "watch [options] <key> [range_end] [-- command [argument...]]", "Print changes of keys as they happen",
            text: """
                Runs until it is interrupted, switching to another endpoint if necessary.

                A command, if given, runs once for each change. It receives the change in ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY,
                ETCD_WATCH_VALUE and ETCD_WATCH_REVISION; the type, key and value are quoted. If the command fails, the watch stops.

                ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END can take the place of the arguments.
                """,
            examples: """
                etcdctl watch color
                etcdctl watch --prefix /services/ --rev=1200
                etcdctl watch color -- sh -c 'echo "now $ETCD_WATCH_VALUE"'
                """, flags: flags
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation, variables: [WatchTarget.keyVariable, WatchTarget.endVariable])
            if invocation.bool("interactive") {
                if let word = invocation.arguments.first, invocation.argumentsBeforeDash != 0 {
                    Terminal.error(
                        "Warning: watch -i takes its keys from standard input, and ignores its arguments; write the line `watch \(word)` there.\n")
                }
                // The client is made before the first line is read, so that mistakes in the environment are reported at once.
                let client = try context.lastingClient()
                try WatchDialogue(client, context.output).run()
                return
            }
            let target = try WatchTarget(invocation)
            let backlog = WatchBacklog(try context.lastingClient(), context.output)
            backlog.watch(target)
            throw backlog.run()
        }.takingBytes
    }

    static let flags: [CommandFlag] = [
        .bool("interactive", "i", "read lines from standard input: watch <key> starts a watch, progress reports the progress of all watches"),
        .bool("prefix", "all keys that begin with <key>"),
        .int("rev", "begin with the changes of this revision (0: from now on)"),
        .bool("prev-kv", "also print the previous key and value"),
        .bool("progress-notify", "when nothing changes, print the revision periodically"),
    ]
}

/// What to watch, and the program to run for each event.
struct WatchTarget {
    let range: RawKeyRange
    let options: WatchOptions
    let program: [String]

    static let keyVariable = "ETCDCTL_WATCH_KEY"
    static let endVariable = "ETCDCTL_WATCH_RANGE_END"

    private static func value(of variable: String) -> String { ProcessEnvironment.all.last { $0.name == variable }?.value ?? "" }

    /// The key comes either from the arguments or from ETCDCTL_WATCH_KEY.
    init(_ invocation: Invocation) throws(ExitError) {
        var words = invocation.arguments
        var program: [String] = []
        if let dash = invocation.argumentsBeforeDash {
            program = Array(words[dash...])
            words = Array(words[..<dash])
        }
        let key = WatchTarget.value(of: WatchTarget.keyVariable)
        let end = WatchTarget.value(of: WatchTarget.endVariable)
        if key.isEmpty, !end.isEmpty {
            throw .arguments("\(WatchTarget.keyVariable) is empty but got \(WatchTarget.endVariable)=\(GoText.quote(end))")
        }
        if !key.isEmpty {
            let named = [key] + (end.isEmpty ? [] : [end])
            guard words.isEmpty || words == named else { throw .arguments("bad number of arguments (found conflicting environment key)") }
            words = named
        }
        guard let first = words.first else { throw .arguments("bad number of arguments") }
        if invocation.argumentsBeforeDash != nil, program.isEmpty {
            throw .arguments("bad number of arguments (found separator --, but no commands)")
        }
        if words.count > 2 {
            // The official tool takes the second word for a range_end only if it is the last.
            Terminal.error(
                "Warning: \(GoText.quote(words[2])) is one argument too many: a watch has a key and a range_end, and "
                    + "a command must come after --. All but \(GoText.quote(first)) are ignored.\n")
            words = [first]
        }
        let prefix = invocation.bool("prefix")
        if words.count > 1, prefix { throw .arguments("`range_end` and `--prefix` are mutually exclusive") }
        let bytes = ByteText.bytes(first)
        range = words.count > 1 ? .range(bytes, ByteText.bytes(words[1])) : prefix ? .prefix(bytes) : .key(bytes)
        var options = WatchOptions()
        options.revision = invocation.int("rev")
        options.previousKeyValue = invocation.bool("prev-kv")
        options.progressNotify = invocation.bool("progress-notify")
        self.options = options
        self.program = program
    }
}

extension WatchBacklog {
    func watch(_ target: WatchTarget) { watch(target.options.request(target.range), running: target.program) }
}
