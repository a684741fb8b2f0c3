import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum UserCommand {
    static var command: Command {
        Command(
            "user <subcommand>", "The users that may log in",
            children: [UserAdd.command, delete, get, list, UserAdd.passwd, grantRole, revokeRole])
    }

    private static var delete: Command {
        Command.v3("delete <user name>", "Delete a user", examples: "etcdctl --user root user delete alice") { context throws(ExitError) in
            let name = try context.argument(or: "user delete command requires user name as its argument")
            try context.change("User \(name) deleted", \.header) { client throws(ClientError) in try client.userDelete(name) }
        }
    }

    private static var get: Command {
        Command.v3(
            "get <user name> [options]", "Show the roles of a user", examples: "etcdctl --user root user get alice --detail",
            flags: [.bool("detail", "also show what each role permits")]
        ) { context throws(ExitError) in
            let name = try context.argument(or: "user get command requires user name as its argument")
            let response = try context.call { client throws(ClientError) in try client.userGet(name) }
            guard context.bool("detail") else {
                return try context.output.print(
                    response, simple: { Array("User: \(name)\nRoles:\(response.roles.map { " " + $0 }.joined())\n".utf8) })
            }
            Terminal.print("User: \(name)\n")
            for role in response.roles {
                Terminal.print("\n")
                let permissions = try context.call { client throws(ClientError) in try client.roleGet(role) }
                try RoleCommand.print(role, permissions, context.output)
            }
        }
    }

    private static var list: Command {
        Command.v3("list", "List the users") { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw .arguments("user list command requires no arguments") }
            let response = try context.call { client throws(ClientError) in try client.userList() }
            try context.output.print(response, simple: { Array(response.users.map { $0 + "\n" }.joined().utf8) })
        }.countingItsArguments
    }

    private static var grantRole: Command {
        Command.v3(
            "grant-role <user name> <role name>", "Give a user all that a role permits", examples: "etcdctl --user root user grant-role alice reader"
        ) { context throws(ExitError) in
            let arguments = context.arguments
            guard arguments.count == 2 else { throw .arguments("user grant command requires user name and role name as its argument") }
            try context.change("Role \(arguments[1]) is granted to user \(arguments[0])", \.header) { client throws(ClientError) in
                try client.userGrantRole(arguments[0], arguments[1])
            }
        }
    }

    private static var revokeRole: Command {
        Command.v3(
            "revoke-role <user name> <role name>", "Take a role from a user", examples: "etcdctl --user root user revoke-role alice reader"
        ) { context throws(ExitError) in
            let arguments = context.arguments
            guard arguments.count == 2 else { throw .arguments("user revoke-role requires user name and role name as its argument") }
            try context.change("Role \(arguments[1]) is revoked from user \(arguments[0])", \.header) { client throws(ClientError) in
                try client.userRevokeRole(arguments[0], arguments[1])
            }
        }
    }
}
