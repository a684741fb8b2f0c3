import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

/// The commands that change what a role permits.
enum RolePermission {
    static var grant: Command {
        Command.v3(
            "grant-permission [options] <role name> <permission type> <key> [endkey]", "Permit a role to read or write keys",
            text: """
                The permission type is read, write or readwrite. With endkey, the permission covers all keys from <key> up to, but not
                including, endkey. It takes effect immediately, even for users that are already logged in.
                """,
            examples: """
                etcdctl --user root role grant-permission reader read --prefix /services/
                etcdctl --user root role grant-permission writer readwrite color
                """, flags: flags("permit")
        ) { context throws(ExitError) in
            let arguments = context.arguments
            guard arguments.count >= 3 else {
                throw .arguments("role grant command requires role name, permission type, and key [endkey] as its argument")
            }
            let kind = try kind(arguments[1])
            let range = try range(arguments[2...], context.invocation)
            try context.change("Role \(arguments[0]) updated", \.header) { client throws(ClientError) in
                try client.roleGrantPermission(arguments[0], range, kind)
            }
        }.taking(atMost: 4)
    }

    static var revoke: Command {
        Command.v3(
            "revoke-permission <role name> <key> [endkey]", "Take a permission from a role",
            text: "Specify the same range that was granted; a part of a range cannot be revoked.",
            examples: "etcdctl --user root role revoke-permission reader --prefix /services/", flags: flags("revoke")
        ) { context throws(ExitError) in
            let arguments = context.arguments
            guard arguments.count >= 2 else {
                throw .arguments("role revoke-permission command requires role name and key [endkey] as its argument")
            }
            let range = try range(arguments[1...], context.invocation)
            let response = try context.call { client throws(ClientError) in try client.roleRevokePermission(arguments[0], range) }
            try context.output.print(
                response, simple: { revoked(arguments[0], arguments[1], range.end) }, fields: { Output.fields(response.header) })
        }.taking(atMost: 3)
    }

    private static func flags(_ what: String) -> [CommandFlag] {
        [.bool("prefix", "\(what) all keys that begin with <key>"), .bool("from-key", "\(what) <key> and all keys after it")]
    }

    private static func kind(_ text: String) throws(ExitError) -> Authpb.Permission.Kind {
        switch text.uppercased() {
        case "READ": .read
        case "WRITE": .write
        case "READWRITE": .readwrite
        default: throw .arguments("invalid permission type: \(text)")
        }
    }

    /// The keys that `<key> [endkey]`, `--prefix` and `--from-key` select. Unlike other commands these take an empty key, for all keys.
    private static func range(_ arguments: ArraySlice<String>, _ invocation: Invocation) throws(ExitError) -> RawKeyRange {
        let keys = arguments.map { Array($0.utf8) }
        let (prefix, fromKey) = (invocation.bool("prefix"), invocation.bool("from-key"))
        if keys.count > 1 {
            if prefix { throw .arguments("unexpected endkey argument with --prefix flag") }
            if fromKey { throw .arguments("unexpected endkey argument with --from-key flag") }
            return .range(keys[0].isEmpty ? [0] : keys[0], keys[1])
        }
        if prefix, fromKey { throw .arguments("--from-key and --prefix flags are mutually exclusive") }
        if prefix { return .prefix(keys[0]) }
        if fromKey { return .from(keys[0]) }
        return .key(keys[0].isEmpty ? [0] : keys[0])
    }

    private static func revoked(_ role: String, _ key: String, _ end: [UInt8]) -> [UInt8] {
        if end.isEmpty { return Array("Permission of key \(key) is revoked from role \(role)\n".utf8) }
        let limit = end == [0] ? Array("<open ended>".utf8) : end + Array(")".utf8)
        return Array("Permission of range [\(key), ".utf8) + limit + Array(" is revoked from role \(role)\n".utf8)
    }
}
