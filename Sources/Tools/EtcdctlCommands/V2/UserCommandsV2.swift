import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire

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
            _ = try ClusterCommandsV2.plain { () throws(KeysError) in
                try context.ask(client, KeysCall(method, "/v2/auth/enable"), [200, 201])
            }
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

    private static func request(_ method: String, _ name: String, _ write: ((inout JSONWriter) -> Void)? = nil) -> KeysCall {
        guard let write else { return KeysCall(method, "/v2/auth/users/" + name) }
        let body = Output.json { json in
            json.open()
            json.field("user", always: name)
            write(&json)
            json.close()
        }
        return KeysCall(method, "/v2/auth/users/" + name, body: .json(body))
    }

    private static var add: Command {
        named("add <user>", "Add a user", text: "The password is asked for, unless it is given as name:password.") {
            context, client, argument throws(ExitError) in
            let (name, password) = CommandContext.login(argument, "", question: "New password: ")
            _ = try ClusterCommandsV2.plain { () throws(KeysError) in
                try context.ask(client, request("PUT", name) { $0.field("password", string: password) }, [200, 201])
            }
            Terminal.print("User \(name) created\n")
        }
    }

    private static var get: Command {
        named("get <user>", "Print a user and its roles") { context, client, name throws(ExitError) in
            let roles = try ClusterCommandsV2.plain { () throws(KeysError) in
                try names(of: "roles", "role", in: try context.ask(client, request("GET", name), [200]))
            }
            // As many further blanks as there are roles, as in etcd's tool (v2.md §10).
            let blanks = String(repeating: " ", count: roles.count)
            Terminal.print("User: \(name)\nRoles: \(blanks)\(roles.joined(separator: " "))\n")
        }
    }

    private static var list: Command {
        Command("list", "Print the names of all users") { invocation throws(ExitError) in
            let context = ContextV2(invocation)
            guard context.arguments.isEmpty else { throw ClusterCommandsV2.refusal("No arguments accepted") }
            let client = try context.client()
            let users = try ClusterCommandsV2.plain { () throws(KeysError) in
                try names(of: "users", "user", in: try context.ask(client, KeysCall("GET", "/v2/auth/users"), [200]))
            }
            Terminal.print(users.map { $0 + "\n" }.joined())
        }.countingItsArguments
    }

    /// The names in a list of objects, or of texts.
    static func names(of list: StaticString, _ name: StaticString, in body: Bytes) throws(KeysError) -> [String] {
        func read(_ one: (inout JSONReader) throws(JSONError) -> String) throws(KeysError) -> [String] {
            try MemberV2.read(body) { reader throws(JSONError) in
                var names: [String] = []
                var seen: UInt64 = 0
                try reader.open()
                while try reader.next(list, &seen) != nil {
                    guard try reader.beginList() else { continue }
                    while try reader.nextElement() { names.append(try one(&reader)) }
                }
                return names
            }
        }
        if let texts = try? read({ reader throws(JSONError) in try reader.string() ?? "" }) { return texts }
        return try read { reader throws(JSONError) in
            var text = ""
            var seen: UInt64 = 0
            try reader.open()
            while try reader.next(name, &seen) != nil { text = try reader.string() ?? "" }
            return text
        }
    }

    private static var remove: Command {
        named("remove <user>", "Remove a user") { context, client, name throws(ExitError) in
            _ = try ClusterCommandsV2.plain { () throws(KeysError) in try context.ask(client, request("DELETE", name), [200, 201]) }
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
            _ = try ClusterCommandsV2.plain { () throws(KeysError) in
                try context.ask(client, request("PUT", name) { $0.field(change, list: roles) }, [200])
            }
            Terminal.print("User \(name) updated\n")
        }
    }

    private static var passwd: Command {
        named("passwd <user>", "Change a user's password, which is asked for") { context, client, name throws(ExitError) in
            let password = Terminal.askPassword("New password: ")
            // The request would leave it out, and change nothing.
            guard !password.isEmpty else { throw ClusterCommandsV2.refusal("The new password is empty; type one, or give it on standard input") }
            _ = try ClusterCommandsV2.plain { () throws(KeysError) in
                try context.ask(client, request("PUT", name) { $0.field("password", string: password) }, [200])
            }
            Terminal.print("Password updated\n")
        }
    }
}
