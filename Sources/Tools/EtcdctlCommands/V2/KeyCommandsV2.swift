import CommandLine
import EtcdClientCore
import KeyTools

/// Reading and writing keys and directories.
enum KeyCommandsV2 {
    static var all: [Command] {
        [get, ls, mkdir, setdir, updatedir, rm, rmdir].map { $0.taking(atMost: 1) } + [set, mk, update].map { $0.taking(atMost: 2) }
    }

    private static let ttl = CommandFlag.int("ttl", "time to live in seconds; 0: never expires")
    private static let fromInput = "Without a value, all of standard input is the value."
    private static let quorum: CommandFlag = .bool("quorum", "q", "a read needs a quorum unless --quorum=false selects the member's own data")

    private static func needsQuorum(_ invocation: Invocation) -> Bool { invocation.bool("quorum") || !invocation.isGiven("quorum") }

    private static var get: Command {
        Command.v2(
            "get <key>", "Print the value of a key", examples: "etcdctl get /color",
            flags: [.bool("sort", "no effect on a single key"), quorum]
        ) { context throws(ExitError) in
            _ = try context.client()
            let answer = try context.keys(
                .get(ContextV2.path(try context.key()), sorted: context.bool("sort"), quorum: needsQuorum(context.invocation)))
            guard !answer.node.isDirectory else {
                Terminal.error("\(answer.node.key): is a directory\n")
                throw .status(ExitError.Status.error)
            }
            context.print(answer)
        }
    }

    private static var ls: Command {
        Command.v2(
            "ls [key]", "List what is in a directory", text: "Names that begin with an underscore are not listed.", examples: "etcdctl ls -r -p /",
            flags: [
                .bool("sort", "sort by name"), .bool("recursive", "r", "also list the contents of subdirectories"), slash,
                quorum,
            ]
        ) { context throws(ExitError) in
            let answer = try context.keys(
                .get(
                    ContextV2.path(context.arguments.first ?? "/"), recursive: context.bool("recursive"), sorted: context.bool("sort"),
                    quorum: needsQuorum(context.invocation)))
            guard context.text("output") == "simple" else { return context.print(answer) }
            if !answer.node.isDirectory { Terminal.print(answer.node.key + "\n") }
            Terminal.print((answer.node.nodes ?? []).map { lines($0, slashes: context.bool("p")) }.joined())
        }
    }

    private static let slash = CommandFlag("p", nil, .bool, "false", "end the names of directories with a slash")

    private static func lines(_ node: KeysNode, slashes: Bool) -> String {
        node.key + (node.isDirectory && slashes ? "/" : "") + "\n" + (node.nodes ?? []).map { lines($0, slashes: slashes) }.joined()
    }

    private static var set: Command {
        Command.v2(
            "set <key> <value>", "Set a key", text: fromInput + " Write `set -- key value` for a key that begins with a dash.",
            examples: "etcdctl set /color red --ttl 60",
            flags: [
                ttl, .string("swap-with-value", "only if the key currently has this value"),
                .int("swap-with-index", "only if the key was last modified at this index"),
            ]
        ) { context throws(ExitError) in
            _ = try context.client()
            var options = KeysCall.SetOptions()
            options.previousValue = try context.condition("swap-with-value")
            options.previousIndex = UInt64(try context.natural("swap-with-index"))
            context.print(try write(context, options))
        }
    }

    private static var mk: Command {
        Command.v2(
            "mk <key> <value>", "Make a key that is not there yet", text: fromInput, examples: "etcdctl mk --in-order /queue job",
            flags: [.bool("in-order", "make a key with the next number in the directory <key>"), ttl]
        ) { context throws(ExitError) in
            _ = try context.client()
            guard context.bool("in-order") else {
                var options = KeysCall.SetOptions()
                options.mustExist = false
                return context.print(try write(context, options))
            }
            let key = try context.key()
            context.print(try context.keys(.createInOrder(ContextV2.path(key), try context.value(), ttl: try context.natural("ttl"))))
        }
    }

    private static var update: Command {
        Command.v2("update <key> <value>", "Change a key that is there", text: fromInput, flags: [ttl]) { context throws(ExitError) in
            _ = try context.client()
            var options = KeysCall.SetOptions()
            options.mustExist = true
            context.print(try write(context, options))
        }
    }

    private static func write(_ context: ContextV2, _ options: KeysCall.SetOptions) throws(ExitError) -> KeysAnswer {
        var options = options
        options.ttl = try context.natural("ttl")
        let key = try context.key()
        return try context.keys(.set(ContextV2.path(key), try context.value(), options))
    }

    private static var mkdir: Command { directory("mkdir <key>", "Make a directory that is not there yet", mustExist: false) }
    private static var setdir: Command { directory("setdir <key>", "Make a directory", mustExist: nil) }
    private static var updatedir: Command { directory("updatedir <key>", "Change the time to live of a directory", mustExist: true) }

    private static func directory(_ use: String, _ summary: String, mustExist: Bool?) -> Command {
        Command.v2(use, summary, flags: [ttl]) { context throws(ExitError) in
            _ = try context.client()
            var options = KeysCall.SetOptions()
            (options.isDirectory, options.mustExist, options.ttl) = (true, mustExist, try context.natural("ttl"))
            context.printUnlessSimple(try context.keys(.set(ContextV2.path(try context.key()), "", options)))
        }
    }

    private static var rm: Command {
        Command.v2(
            "rm <key>", "Remove a key or a directory", examples: "etcdctl rm -r /queue",
            flags: [
                .bool("dir", "also remove an empty directory"), .bool("recursive", "r", "also remove a directory and all its contents"),
                .string("with-value", "only if the key currently has this value"),
                .int("with-index", "only if the key was last modified at this index"),
            ]
        ) { context throws(ExitError) in
            _ = try context.client()
            printRemoved(
                context,
                try context.keys(
                    .delete(
                        ContextV2.path(try context.key()), previousValue: try context.condition("with-value"),
                        previousIndex: UInt64(try context.natural("with-index")), directory: context.bool("dir"),
                        recursive: context.bool("recursive"))))
        }
    }

    private static var rmdir: Command {
        Command.v2("rmdir <key>", "Remove a key or an empty directory") { context throws(ExitError) in
            _ = try context.client()
            printRemoved(context, try context.keys(.delete(ContextV2.path(try context.key()), directory: true)))
        }
    }

    private static func printRemoved(_ context: ContextV2, _ answer: KeysAnswer) {
        if answer.node.isDirectory { context.printUnlessSimple(answer) } else { context.print(answer) }
    }
}
