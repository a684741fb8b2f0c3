import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

/// Roles of the v2 API: which keys their users may read and write.
enum RoleCommandsV2 {
    static var role: Command { Command("role", "List and change roles", children: [add, get, list, remove, grant, revoke]) }

    private struct Role: Equatable {
        var name = ""
        var read: [String] = []
        var write: [String] = []

        init(_ body: Bytes) throws(KeysError) {
            self = try MemberV2.read(body) { reader throws(JSONError) in try Role(reading: &reader) }
        }

        private init(reading reader: inout JSONReader) throws(JSONError) {
            var seen: UInt64 = 0
            try reader.open()
            while let field = try reader.next("role,permissions", &seen) {
                guard field == 1 else {
                    name = try reader.string() ?? ""
                    continue
                }
                guard try reader.beginObject() else { continue }
                var inner: UInt64 = 0
                while try reader.next("kv", &inner) != nil {
                    guard try reader.beginObject() else { continue }
                    var lists: UInt64 = 0
                    while let list = try reader.next("read,write", &lists) {
                        if list == 0 { try reader.read(list: &read) } else { try reader.read(list: &write) }
                    }
                }
            }
        }
    }

    private static func name(_ context: ContextV2) throws(ExitError) -> String { try context.argument(or: "Please provide a role name") }

    private static var add: Command {
        Command.v2("add <role>", "Add a role, which permits nothing at first") { context throws(ExitError) in
            let name = try name(context)
            let client: KeysClient = try context.client()
            if (try? context.ask(client, UserCommandsV2.request("GET", "role", name), [200])) != nil {
                throw ClusterCommandsV2.refusal("Role \(name) already exists")
            }
            try context.change(UserCommandsV2.request("PUT", "role", name) { _ in }, sentence: "Role \(name) created")
        }
    }

    private static var get: Command {
        Command.v2("get <role>", "Print a role and what it permits") { context throws(ExitError) in
            let name = try name(context)
            let role = try context.answer(to: UserCommandsV2.request("GET", "role", name), read: Role.init(_:))
            func lines(_ patterns: [String]) -> String { patterns.map { "\t\($0)\n" }.joined() }
            Terminal.print("Role: \(role.name)\nKV Read:\n\(lines(role.read))KV Write:\n\(lines(role.write))")
        }
    }

    private static var list: Command { UserCommandsV2.listing("roles", "role") }

    private static var remove: Command {
        Command.v2("remove <role>", "Remove a role") { context throws(ExitError) in
            let name = try name(context)
            try context.change(UserCommandsV2.request("DELETE", "role", name), sentence: "Role \(name) removed")
        }
    }

    private static var grant: Command { change("grant", "Permit keys to a role", unchanged: "already granted") }
    private static var revoke: Command { change("revoke", "Take back what a role permits", unchanged: "already revoked") }

    private static func change(_ change: String, _ summary: String, unchanged: String) -> Command {
        Command.v2(
            change + " <role>", summary, text: "A path that ends in * matches every key with that prefix.",
            examples: "etcdctl role \(change) web --path '/web/*' --readwrite",
            flags: [
                .string("path", "the keys"), .bool("read", "reading alone"), .bool("write", "writing alone"), .bool("readwrite", "both"),
                .bool("rw", "the same as --readwrite"),
            ]
        ) { context throws(ExitError) in
            let path = context.text("path")
            guard !path.isEmpty else { throw ClusterCommandsV2.refusal("No path specified; please use `--path`") }
            let canonical = canonical(path)
            guard canonical == path else { throw ClusterCommandsV2.refusal("Not canonical path; please use `--path=\(canonical)`") }
            let both = context.bool("readwrite") || context.bool("rw")
            guard [context.bool("read"), context.bool("write"), both].filter({ $0 }).count == 1 else {
                throw ClusterCommandsV2.refusal("Please specify exactly one of --read, --write or --readwrite")
            }
            let name = try name(context)
            let before = try context.answer(to: UserCommandsV2.request("GET", "role", name), read: Role.init(_:))
            let changing = UserCommandsV2.request("PUT", "role", name) { json in
                json.name(change)
                json.open()
                json.name("kv")
                json.open()
                if !context.bool("write") { json.field("read", list: [path]) }
                if !context.bool("read") { json.field("write", list: [path]) }
                json.close()
                json.close()
            }
            let after = try context.answer(to: changing, read: Role.init(_:))
            if before == after { Terminal.print("Role unchanged; \(unchanged)") }
            Terminal.print("Role \(name) updated\n")
        }
    }

    /// With a slash at the beginning, and without empty parts.
    private static func canonical(_ path: String) -> String {
        let parts = path.split(separator: "/").joined(separator: "/")
        return "/" + parts + (path.hasSuffix("/") && !parts.isEmpty ? "/" : "")
    }
}
