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
        Command(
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
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.isEmpty else { throw .arguments("auth enable command does not accept any arguments") }
            let client = try context.client()
            try attempt { () throws(ClientError) in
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
        Command("disable", "Disable authentication, and serve requests from any client", text: "Users and roles are kept.") {
            invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.isEmpty else { throw .arguments("auth disable command does not accept any arguments") }
            let client = try context.client()
            try attempt { () throws(ClientError) in _ = try client.authDisable() }
            Terminal.print("Authentication Disabled\n")
        }.countingItsArguments
    }

    private static var status: Command {
        Command(
            "status", "Show whether authentication is on",
            text: "The revision grows with each change of users, roles and permissions."
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.isEmpty else { throw .arguments("auth status command does not accept any arguments") }
            let client = try context.client()
            let response = try attempt { () throws(ClientError) in try client.authStatus() }
            try context.output.print(
                response, simple: { Array("Authentication Status: \(response.enabled)\nAuthRevision: \(response.authRevision)\n".utf8) })
        }.countingItsArguments
    }
}
