import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum AuthCommand {
    static var command: Command {
        Command("auth <enable or disable>", "Switch authentication on and off", children: [enable, disable, status])
    }

    private static var enable: Command {
        Command.v3(
            "enable", "Require a user with permissions for every request",
            text: """
                A user called root must exist. That user is granted the role root, which permits everything, if it does not have the
                role yet. Afterwards, every command needs --user, or a client certificate whose common name is a user name.
                """,
            examples: """
                etcdctl user add root
                etcdctl auth enable
                etcdctl --user root role add reader
                """
        ) { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw .arguments("auth enable command does not accept any arguments") }
            try context.call { client throws(ClientError) in
                do throws(ClientError) { _ = try client.authEnable() } catch {
                    guard error.known == .rootRoleNotExist else { throw error }
                    try makeRoot(client)
                    _ = try client.authEnable()
                }
            }
            Terminal.print("Authentication Enabled\n")
        }.countingItsArguments
    }

    private static func makeRoot(_ client: BlockingClient) throws(ClientError) {
        do throws(ClientError) { _ = try client.roleAdd("root") } catch {
            // The role may exist, without having been granted to the user.
            guard error.known == .roleAlreadyExist else { throw error }
        }
        _ = try client.userGrantRole("root", "root")
    }

    private static var disable: Command {
        Command.v3("disable", "Disable authentication, and serve requests from any client", text: "Users and roles are kept.") {
            context throws(ExitError) in
            guard context.arguments.isEmpty else { throw .arguments("auth disable command does not accept any arguments") }
            try context.call { client throws(ClientError) in _ = try client.authDisable() }
            Terminal.print("Authentication Disabled\n")
        }.countingItsArguments
    }

    private static var status: Command {
        Command.v3(
            "status", "Show whether authentication is on",
            text: "The revision grows with each change of users, roles and permissions."
        ) { context throws(ExitError) in
            guard context.arguments.isEmpty else { throw .arguments("auth status command does not accept any arguments") }
            let response = try context.call { client throws(ClientError) in try client.authStatus() }
            try context.output.print(
                response, simple: { Array("Authentication Status: \(response.enabled)\nAuthRevision: \(response.authRevision)\n".utf8) })
        }.countingItsArguments
    }
}
