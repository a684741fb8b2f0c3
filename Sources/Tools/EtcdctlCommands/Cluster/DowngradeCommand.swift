import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum DowngradeCommand {
    static var command: Command {
        Command(
            "downgrade <TARGET_VERSION>", "Prepare the cluster for members of an earlier release",
            text: """
                A cluster rejects members whose release is older than the cluster version. These commands lower the cluster version by
                one minor release, for example from 3.6 to 3.5.

                Take a snapshot first. Then run validate and enable, replace the members one at a time, and check their versions with
                `etcdctl endpoint status`. The downgrade is complete when all members have the target version.
                """, children: [validate, enable, cancel])
    }

    private static var validate: Command {
        Command(
            "validate <TARGET_VERSION>", "Check whether the cluster can be downgraded to a version, without changing anything",
            examples: "etcdctl downgrade validate 3.5"
        ) { invocation throws(ExitError) in try run(invocation, .validate, "validate") }
    }

    private static var enable: Command {
        Command(
            "enable <TARGET_VERSION>", "Lower the cluster's version, so that members can be replaced by older ones",
            examples: "etcdctl downgrade enable 3.5"
        ) { invocation throws(ExitError) in try run(invocation, .enable, "enable") }
    }

    private static var cancel: Command {
        Command("cancel", "Cancel the downgrade, and use the version that the members' releases allow") { invocation throws(ExitError) in
            try run(invocation, .cancel, "cancel")
        }
    }

    private static func run(_ invocation: Invocation, _ action: Etcdserverpb.DowngradeRequest.DowngradeAction, _ name: String) throws(ExitError) {
        let context = CommandContext(invocation)
        var version = ""
        if action != .cancel {
            guard let target = context.arguments.first else { throw .arguments("TARGET_VERSION not provided") }
            guard context.arguments.count == 1 else { throw .arguments("too many arguments") }
            guard !target.isEmpty else { throw .arguments("target version not provided") }
            version = target
        }
        var response = try context.call { client throws(ClientError) in try client.downgrade(action, version) }
        // Go members leave out the patch number from 3.6 on.
        if OutputVersion.current >= .v36 { response.version = response.version.split(separator: ".").prefix(2).joined(separator: ".") }
        try context.output.print(
            response, simple: { Array("Downgrade \(name) success, cluster version \(response.version)\n".utf8) })
    }
}
