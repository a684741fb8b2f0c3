import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum RoleCommand {
    static var command: Command {
        Command(
            "role <subcommand>", "Manage roles, which define what users may read and write",
            children: [add, delete, get, list, RolePermission.grant, RolePermission.revoke])
    }

    private static var add: Command {
        Command.v3(
            "add <role name>", "Add a role, which permits nothing yet", examples: "etcdctl --user root role add reader"
        ) { context throws(ExitError) in
            let name = try context.argument(or: "role add command requires role name as its argument")
            try context.change("Role \(name) created", \.header) { client throws(ClientError) in try client.roleAdd(name) }
        }
    }

    private static var delete: Command {
        Command.v3("delete <role name>", "Delete a role, and take it from all users") { context throws(ExitError) in
            let name = try context.argument(or: "role delete command requires role name as its argument")
            try context.change("Role \(name) deleted", \.header) { client throws(ClientError) in try client.roleDelete(name) }
        }
    }

    private static var get: Command {
        Command.v3("get <role name>", "Show what a role permits") { context throws(ExitError) in
            let name = try context.argument(or: "role get command requires role name as its argument")
            try print(name, try context.call { client throws(ClientError) in try client.roleGet(name) }, context.output)
        }
    }

    private static var list: Command {
        Command.v3("list", "List the roles") { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw .arguments("role list command requires no arguments") }
            let response = try context.call { client throws(ClientError) in try client.roleList() }
            try context.output.print(
                response, simple: { Array(response.roles.map { $0 + "\n" }.joined().utf8) },
                fields: { Output.fields(response.header) + "\"Roles\" :\(response.roles.map { " " + GoText.quote($0) }.joined())\n" })
        }.countingItsArguments
    }

    // MARK: What a role permits

    static func print(_ name: String, _ response: Etcdserverpb.AuthRoleGetResponse, _ output: Output) throws(ExitError) {
        try output.print(response, simple: { simple(name, response) }, fields: { fields(response) })
    }

    /// Keys are printed as they are, because they need not be text.
    private static func simple(_ name: String, _ response: Etcdserverpb.AuthRoleGetResponse) -> [UInt8] {
        // The role root permits everything without having permissions. (3.5 prints nothing under the two titles.)
        let all = name == "root" && response.perm.isEmpty ? Array("\t[, <open ended>\n".utf8) : []
        func lines(_ kind: Authpb.Permission.Kind) -> [UInt8] {
            response.perm.filter { $0.permType == kind || $0.permType == .readwrite }.flatMap(line) + all
        }
        return Array("Role \(name)\nKV Read:\n".utf8) + lines(.read) + Array("KV Write:\n".utf8) + lines(.write)
    }

    private static func line(_ permission: Authpb.Permission) -> [UInt8] {
        let (key, end) = (permission.key, permission.rangeEnd)
        if end.isEmpty { return Array("\t".utf8) + key + Array("\n".utf8) }
        var line = Array("\t[".utf8) + key + Array(", ".utf8)
        line += end == [0] ? Array("<open ended>".utf8) : end + Array(")".utf8)
        if !key.isEmpty, RawKeyRange.end(ofPrefix: key) == end { line += Array(" (prefix ".utf8) + key + Array(")".utf8) }
        return line + Array("\n".utf8)
    }

    private static func fields(_ response: Etcdserverpb.AuthRoleGetResponse) -> String {
        Output.fields(response.header)
            + response.perm.map {
                """
                "PermType" :  \($0.permType.description)
                "Key" : \(GoText.quote($0.key))
                "RangeEnd" : \(GoText.quote($0.rangeEnd))

                """
            }.joined()
    }
}
