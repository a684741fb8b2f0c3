import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum MemberCommand {
    static var command: Command {
        Command(
            "member <subcommand>", "The members of the cluster",
            children: [MemberAdd.command, remove, update, MemberList.command, promote, MemberCanStop.command])
    }

    private static var remove: Command {
        Command.v3(
            "remove <memberID>", "Take a member out of the cluster",
            text: """
                The removed member exits automatically. It can rejoin only as a new member, with `etcdctl member add` and an empty data
                directory. A removal that would leave the cluster without a quorum is rejected.
                """, examples: "etcdctl member remove 8211f1d0f64f3269"
        ) { context throws(ExitError) in
            let id = try id(context)
            let response = try context.call { client throws(ClientError) in try client.memberRemove(id) }
            try context.output.print(response, simple: { sentence(id, "removed from", response.header) })
        }
    }

    private static var update: Command {
        Command.v3(
            "update <memberID> [options]", "Change a member's peer URLs",
            text: "Then restart the member, so that it listens on the new URLs.",
            examples: "etcdctl member update 8211f1d0f64f3269 --peer-urls=http://10.0.0.9:2380",
            flags: [.string("peer-urls", "complete list of the member's new peer URLs, separated by commas")]
        ) { context throws(ExitError) in
            let id = try id(context)
            let urls = try urls(context)
            let response = try context.call { client throws(ClientError) in try client.memberUpdate(id, urls) }
            try context.output.print(response, simple: { sentence(id, "updated in", response.header) })
        }
    }

    private static var promote: Command {
        Command.v3(
            "promote <memberID>", "Give a learner its vote",
            text: "The promotion is rejected until the learner answers and has nearly all of the leader's log: try again later.",
            examples: "etcdctl member promote 8211f1d0f64f3269"
        ) { context throws(ExitError) in
            let id = try id(context)
            let response = try context.call { client throws(ClientError) in try client.memberPromote(id) }
            try context.output.print(response, simple: { sentence(id, "promoted in", response.header) })
        }
    }

    /// The only argument, which is written in hexadecimal.
    private static func id(_ context: CommandContext) throws(ExitError) -> UInt64 {
        let text: String = try context.argument(or: "member ID is not provided")
        do throws(GoTextError) { return try GoText.uint(text, radix: 16) } catch {
            throw .arguments("bad member ID arg (\(error)), expecting ID in Hex")
        }
    }

    /// As "%16x" prints it.
    static func padded(_ id: UInt64) -> String {
        let digits = GoText.hex(id)
        return String(repeating: " ", count: max(0, 16 - digits.count)) + digits
    }

    static func sentence(_ id: UInt64, _ what: String, _ header: Etcdserverpb.ResponseHeader?) -> [UInt8] {
        Array("Member \(padded(id)) \(what) cluster \(padded(header?.clusterID ?? 0))\n".utf8)
    }

    /// Parses `--peer-urls`. Invalid ones are refused before the call but after the client's settings, as in etcd's client.
    static func urls(_ context: CommandContext) throws(ExitError) -> [String] {
        guard !context.text("peer-urls").isEmpty else { throw .arguments("member peer urls not provided") }
        _ = try context.client()
        let parts = context.text("peer-urls").split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        for part in parts {
            do throws(TransportURLError) { _ = try TransportURL(part) } catch { throw ExitError(ExitError.Status.error, error.reason) }
        }
        return parts
    }
}
