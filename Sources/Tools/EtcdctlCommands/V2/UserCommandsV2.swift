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
        Command(name, summary) { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.isEmpty else { throw ClusterCommandsV2.refusal("No arguments accepted") }
            let client = try context.client()
            try context.change(client, KeysCall(method, "/v2/auth/enable"), [200, 201])
            Terminal.print(done + "\n")
        }.countingItsArguments
    }

    // MARK: Users

    static var user: Command { Command("user", "List and change users", children: [add, get, list, remove, grant, revoke, passwd]) }

    private static func named(
        _ use: String, _ summary: String, text: String = "", flags: [CommandFlag] = [],
        _ body: @escaping @Sendable (ContextV2, KeysClient, String) throws(ExitError) -> Void
    ) -> Command {
        Command(use, summary, text: text, flags: flags) { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.count == 1 else { throw ClusterCommandsV2.refusal("Please provide a username") }
            try body(context, try context.client(), context.arguments[0])
        }
    }

    /// `kind` is "user" or "role".
    static func request(_ method: String, _ kind: String, _ name: String, _ write: ((inout JSONWriter) -> Void)? = nil) -> KeysCall {
        let path: String = "/v2/auth/\(kind)s/\(name)"
        guard let write else { return KeysCall(method, path) }
        let body = Output.json { json in
            json.open()
            json.field(kind, always: name)
            write(&json)
            json.close()
        }
        return KeysCall(method, path, body: .json(body))
    }

    private static var add: Command {
        named("add <user>", "Add a user", text: "Prompts for the password, unless it is given as name:password.") {
            context, client, argument throws(ExitError) in
            let (name, password) = CommandContext.login(argument, "", question: "New password: ")
            try context.change(client, request("PUT", "user", name) { $0.field("password", string: password) }, [200, 201])
            Terminal.print("User \(name) created\n")
        }
    }

    private static var get: Command {
        named("get <user>", "Print a user and its roles") { context, client, name throws(ExitError) in
            let roles = try ClusterCommandsV2.plain { () throws(KeysError) in
                try names(of: "roles", "role", in: try context.ask(client, request("GET", "user", name), [200]))
            }
            // As many further blanks as there are roles, as in etcd's tool (v2.md §10).
            let blanks = String(repeating: " ", count: roles.count)
            Terminal.print("User: \(name)\nRoles: \(blanks)\(roles.joined(separator: " "))\n")
        }
    }

    private static var list: Command { listing("users", "user") }

    static func listing(_ plural: StaticString, _ kind: StaticString) -> Command {
        Command("list", "Print the names of all \(plural)") { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.isEmpty else { throw ClusterCommandsV2.refusal("No arguments accepted") }
            let client = try context.client()
            let found = try ClusterCommandsV2.plain { () throws(KeysError) in
                try names(of: plural, kind, in: try context.ask(client, KeysCall("GET", "/v2/auth/\(plural)"), [200]))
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
        named("remove <user>", "Remove a user") { context, client, name throws(ExitError) in
            try context.change(client, request("DELETE", "user", name), [200, 201])
            Terminal.print("User \(name) removed\n")
        }
    }

    private static var grant: Command { roles("grant", "Give roles to a user") }
    private static var revoke: Command { roles("revoke", "Take roles from a user") }

    private static func roles(_ change: String, _ summary: String) -> Command {
        let flag = CommandFlag.strings("roles", default: "", "names of roles, separated by commas; may be repeated")
        return Command(change + " <user>", summary, flags: [flag]) { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            let roles = invocation.list("roles")
            guard !roles.isEmpty else { throw ClusterCommandsV2.refusal("No roles specified; please use `--roles`") }
            guard let name = context.arguments.first, context.arguments.count == 1 else {
                throw ClusterCommandsV2.refusal("Please provide a username")
            }
            let client = try context.client()
            try context.change(client, request("PUT", "user", name) { $0.field(change, list: roles) }, [200])
            Terminal.print("User \(name) updated\n")
        }
    }

    private static var passwd: Command {
        named("passwd <user>", "Change a user's password, prompting for the new one") { context, client, name throws(ExitError) in
            let password = Terminal.askPassword("New password: ")
            // The request would leave it out, and change nothing.
            guard !password.isEmpty else { throw ClusterCommandsV2.refusal("The new password is empty; type one, or give it on standard input") }
            try context.change(client, request("PUT", "user", name) { $0.field("password", string: password) }, [200])
            Terminal.print("Password updated\n")
        }
    }
}
