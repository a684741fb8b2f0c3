import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import KeyTools

enum MakeMirrorCommand {
    static var command: Command {
        Command.v3(
            "make-mirror [options] <destination>", "Keep a copy of the keys in another cluster",
            text: """
                Copies all keys, and then every change in order, including deletions, until it is interrupted. Leases are not copied. If
                either cluster is unreachable, the mirror waits for it. If the source has compacted changes that the mirror missed, all
                keys are copied again. If the source is restored to an earlier state, the mirror exits with an error, because the
                destination may have the only copy of the newer data. With --prune it discards that data and continues.

                At startup, the mirror lists keys that exist only at the destination: they may have been deleted while no mirror was
                running. Every 30 seconds it prints how many changes it has written.
                """,
            examples: """
                etcdctl --endpoints=10.0.0.1:2379 make-mirror 10.9.0.1:2379 --prefix=/services/
                etcdctl make-mirror backup.example.com:2379 --prefix=/live/ --dest-prefix=/copy/
                """, flags: flags
        ) { context throws(ExitError) in
            guard context.arguments.count == 1 else { throw .arguments("make-mirror takes one destination argument") }
            let names = try MirrorNames(
                prefix: context.text("prefix"), destination: context.text("dest-prefix"), isAtRoot: context.bool("no-dest-prefix"))
            let operationsMax = context.int("max-txn-ops")
            guard operationsMax > 0 else { throw .arguments("--max-txn-ops must be 1 or more") }
            let prunes: Bool = context.bool("prune")
            if prunes, context.int("rev") > 1 { throw .arguments("--prune needs a copy of all keys, so it cannot be used with --rev") }
            let source = try context.lastingClient()
            let destination = try destination(context)
            let mirror = Mirror(from: source, to: destination, names, operationsMax: Int(operationsMax), prunes: prunes)
            try mirror.run(from: context.int("rev"))
        }
    }

    static let flags: [CommandFlag] = [
        .string("prefix", "copy only keys with this prefix"),
        .int("rev", "copy only the changes from this revision on, without earlier data (0: all)"),
        CommandFlag("max-txn-ops", nil, .uint, "128", "maximum changes per transaction; the destination's own limit is 128 by default"),
        .string("dest-prefix", "prefix that replaces --prefix in the copied keys"),
        .bool("no-dest-prefix", "remove --prefix from the copied keys"),
        .bool("prune", "delete all keys under the destination's prefix that the source lacks, at startup and after a restore or compaction"),
        .string("dest-cert", "file with this client's certificate for the destination"),
        .string("dest-key", "file with the private key of --dest-cert"),
        .string("dest-cacert", "CA file for verifying the destination's certificates"),
        .bool("dest-insecure-transport", default: true, "do not use TLS for a destination without a scheme"),
        .string("dest-user", "log in to the destination as name or name:password; prompts for a missing password"),
        .string("dest-password", "password for --dest-user, which must then be only a name"),
    ]

    private static func destination(_ context: CommandContext) throws(ExitError) -> BlockingClient {
        var security = ClientSecurity()
        func file(_ flag: String) -> String? { context.text(flag).isEmpty ? nil : context.text(flag) }
        security.certificateFile = file("dest-cert")
        security.keyFile = file("dest-key")
        security.authoritiesFile = file("dest-cacert")
        security.isDefault = security != ClientSecurity() || !context.bool("dest-insecure-transport")
        var configuration = context.configuration([Endpoint(context.arguments[0])])
        configuration.security = security
        (configuration.user, configuration.password) = CommandContext.login(
            context.text("dest-user"), context.text("dest-password"), question: "Destination Password: ")
        do throws(ClientError) {
            let client = try BlockingClient(configuration)
            client.timeout = context.commandTimeout
            return client
        } catch {
            throw .arguments("destination: \(error)")
        }
    }
}
