import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

/// Users of the v2 API, and whether it asks for them.
enum UserCommandsV2 {
    // MARK: Authentication

    static var auth: Command {
        Command(
            "auth", "Ask for users, or serve everybody",
            children: [
                turn("enable", "Ask for users; the user root has to exist", "PUT", "Authentication Enabled"),
                turn("disable", "Serve everybody", "DELETE", "Authentication Disabled"),
            ])
    }

    private static func turn(_ name: String, _ summary: String, _ method: String, _ done: String) -> Command {
        Command.v2(name, summary) { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw ClusterCommandsV2.refusal("No arguments accepted") }
            try context.change(KeysCall(method, "/v2/auth/enable"), sentence: done)
        }.countingItsArguments
    }

    // MARK: Users

    static var user: Command { Command("user", "List and change users", children: [add, get, list, remove, grant, revoke, passwd]) }

    private static func named(
        _ use: String, _ summary: String, text: String = "", flags: [CommandFlag] = [],
        _ body: @escaping @Sendable (ContextV2, String) throws(ExitError) -> Void
    ) -> Command {
        Command.v2(use, summary, text: text, flags: flags) { context throws(ExitError) in
            let name: String = try context.argument(or: "Please provide a username")
            // An unreachable cluster is reported before a password is asked for.
            _ = try context.client()
            try body(context, name)
        }
    }

    /// `kind` is "user" or "role".
    static func request(_ method: String, _ kind: String, _ name: String, _ write: ((inout JSONWriter) -> Void)? = nil) -> KeysCall {
        let path: String = "/v2/auth/\(kind)s/\(name)"
        guard let write else { return KeysCall(method, path) }
        let body = Output.jsonObject { json in
            json.field(kind, always: name)
            write(&json)
        }
        return KeysCall(method, path, body: .json(body))
    }

    private static var add: Command {
        named("add <user>", "Add a user", text: "Prompts for the password, unless it is given as name:password.") {
            context, argument throws(ExitError) in
            let (name, password) = CommandContext.login(argument, "", question: "New password: ")
            try context.change(request("PUT", "user", name) { $0.field("password", string: password) }, sentence: "User \(name) created")
        }
    }

    private static var get: Command {
        named("get <user>", "Print a user and its roles") { context, name throws(ExitError) in
            let roles = try context.answer(to: request("GET", "user", name)) { body throws(KeysError) in try names(of: "roles", "role", in: body) }
            // As many further blanks as there are roles, as in etcd's tool (v2.md §10).
            let blanks = String(repeating: " ", count: roles.count)
            Terminal.print("User: \(name)\nRoles: \(blanks)\(roles.joined(separator: " "))\n")
        }
    }

    private static var list: Command { listing("users", "user") }

    static func listing(_ plural: StaticString, _ kind: StaticString) -> Command {
        Command.v2("list", "Print the names of all \(plural)") { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw ClusterCommandsV2.refusal("No arguments accepted") }
            let found = try context.answer(to: KeysCall("GET", "/v2/auth/\(plural)")) { body throws(KeysError) in
                try names(of: plural, kind, in: body)
            }
            Terminal.print(found.map { $0 + "\n" }.joined())
        }.countingItsArguments
    }

    /// The names in a list of objects, or of texts.
    private static func names(of list: StaticString, _ name: StaticString, in body: Bytes) throws(KeysError) -> [String] {
        let texts: [String]? = try? MemberV2.elements(of: list, in: body) { reader throws(JSONError) -> String in try reader.string() ?? "" }
        if let texts { return texts }
        return try MemberV2.elements(of: list, in: body) { reader throws(JSONError) in try MemberV2.field(name, &reader) }
    }

    private static var remove: Command {
        named("remove <user>", "Remove a user") { context, name throws(ExitError) in
            try context.change(request("DELETE", "user", name), sentence: "User \(name) removed")
        }
    }

    private static var grant: Command { roles("grant", "Give roles to a user") }
    private static var revoke: Command { roles("revoke", "Take roles from a user") }

    private static func roles(_ change: String, _ summary: String) -> Command {
        let flag = CommandFlag.strings("roles", default: "", "names of roles, separated by commas; may be repeated")
        return Command.v2(change + " <user>", summary, flags: [flag]) { context throws(ExitError) in
            let roles = context.invocation.list("roles")
            guard !roles.isEmpty else { throw ClusterCommandsV2.refusal("No roles specified; please use `--roles`") }
            let name = try context.argument(or: "Please provide a username")
            try context.change(request("PUT", "user", name) { $0.field(change, list: roles) }, [200], sentence: "User \(name) updated")
        }
    }

    private static var passwd: Command {
        named("passwd <user>", "Change a user's password, prompting for the new one") { context, name throws(ExitError) in
            let password = Terminal.askPassword("New password: ")
            // The request would leave it out, and change nothing.
            guard !password.isEmpty else { throw ClusterCommandsV2.refusal("The new password is empty; type one, or give it on standard input") }
            try context.change(request("PUT", "user", name) { $0.field("password", string: password) }, [200], sentence: "Password updated")
        }
    }
}
