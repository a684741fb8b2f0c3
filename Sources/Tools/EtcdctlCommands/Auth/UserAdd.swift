import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

/// The two commands that set a password.
enum UserAdd {
    static var command: Command {
        Command.v3(
            "add <user name or user:password> [options]", "Add a user",
            text: """
                Prompts for the password, unless it is given with the name or as a flag, where other users of this machine may see it.
                The new user has no permissions until it is granted a role.
                """,
            examples: """
                etcdctl user add alice
                etcdctl user add alice --interactive=false <password.txt
                """,
            flags: [
                .bool("interactive", default: true, "ask for the password twice; with false, read it once from standard input"),
                .string("new-user-password", "the new user's password"),
                .bool("no-password", "the user has no password, and authenticates with a client certificate whose common name is the user name"),
            ]
        ) { context throws(ExitError) in
            guard context.arguments.count == 1 else { throw .arguments("user add command requires user name as its argument") }
            let (name, password) = try account(context)
            try context.change("User \(name) created", \.header) { client throws(ClientError) in try client.userAdd(name, password: password) }
        }
    }

    static var passwd: Command {
        Command.v3(
            "passwd <user name> [options]", "Change the password of a user",
            text: "Tokens that the user got with the old password are no longer accepted.", examples: "etcdctl --user root user passwd alice",
            flags: [.bool("interactive", default: true, "ask for the password twice; with false, read it once from standard input")]
        ) { context throws(ExitError) in
            let name = try context.argument(or: "user passwd command requires user name as its argument")
            let password = try password(of: name, context)
            guard !password.isEmpty else {
                throw .arguments(
                    "the first line of standard input is empty, and \(GoText.quote(name)) could not log in with it; write the password there")
            }
            try context.change("Password updated", \.header) { client throws(ClientError) in try client.userChangePassword(name, password) }
        }
    }

    /// The new user's name and password; no password for a user that signs in by certificate.
    private static func account(_ context: CommandContext) throws(ExitError) -> (name: String, password: String?) {
        let argument = context.arguments[0]
        if context.bool("no-password"), !context.text("new-user-password").isEmpty {
            throw .arguments("`--no-password` and `--new-user-password` cannot be set at the same time, choose one")
        }
        if context.bool("no-password") { return (argument, nil) }
        if !context.text("new-user-password").isEmpty { return (argument, context.text("new-user-password")) }
        let parts = argument.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 else { return (argument, try password(of: argument, context)) }
        guard !parts[0].isEmpty else { throw .arguments("empty user name is not allowed") }
        return (parts[0], parts[1])
    }

    private static func password(of name: String, _ context: CommandContext) throws(ExitError) -> String {
        guard context.bool("interactive") else {
            guard let given = Terminal.readLine() else {
                throw .arguments("standard input has no password for \(GoText.quote(name)); with --interactive=false it is read from there")
            }
            // White space around it, such as the end of the line, is not part of the password.
            let line = given.drop(while: isBlank)
            return String(decoding: line.reversed().drop(while: isBlank).reversed(), as: UTF8.self)
        }
        let password = Terminal.askPassword("Password of \(name): ")
        guard !password.isEmpty else { throw .arguments("empty password") }
        guard Terminal.askPassword("Type password of \(name) again for confirmation: ") == password else {
            throw .arguments("given passwords are different")
        }
        return password
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || (9...13).contains(byte) }
}
