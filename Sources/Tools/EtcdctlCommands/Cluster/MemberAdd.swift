import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum MemberAdd {
    static var command: Command {
        Command.v3(
            "add <memberName> [options]", "Add a new member to the cluster, before it is started",
            text: """
                Prints the settings for the new member. Start it with these settings and with an empty data directory. Add one member at
                a time, and start it before adding the next. The safest choice is a learner, because the cluster does not depend on a
                learner until it is promoted.
                """,
            examples: "etcdctl member add m4 --learner --peer-urls=http://10.0.0.4:2380",
            flags: [
                .string("peer-urls", "URLs at which the other members reach the new member, separated by commas"),
                .bool("learner", "add a learner, which receives the data but does not vote until it is promoted"),
            ]
        ) { context throws(ExitError) in
            let name = try name(context.arguments)
            let urls = try MemberCommand.urls(context)
            let response = try context.call { client throws(ClientError) in try client.memberAdd(urls, learner: context.bool("learner")) }
            let id = response.member?.id ?? 0
            let added = response.member?.isLearner == true && OutputVersion.current >= .v36 ? "added as learner to" : "added to"
            try context.output.print(response, simple: { MemberCommand.sentence(id, added, response.header) })
            if let namesake = response.members.first(where: { $0.name == name && $0.id != id }) { warn(of: namesake, added: id) }
            guard context.output.format == .simple else { return }
            Terminal.print(environment(name, id, context.text("peer-urls"), response.members))
        }
    }

    private static func name(_ arguments: [String]) throws(ExitError) -> String {
        guard let name = arguments.first else { throw .arguments("member name not provided") }
        guard arguments.count == 1 else {
            let meant = arguments.filter { $0.lowercased().hasPrefix("http") }.map { ", did you mean --peer-urls=\($0)" }
            throw .arguments("too many arguments" + meant.joined())
        }
        return name
    }

    /// The cluster does not store the name before the new member starts, so it cannot refuse the name.
    private static func warn(of namesake: Etcdserverpb.Member, added id: UInt64) {
        let other: String = GoText.hex(namesake.id)
        Terminal.error(
            "Warning: member \(other) already has the name \(GoText.quote(namesake.name)), so the new member cannot start with that name. Give "
                + "it another name in ETCD_NAME and in its own entry of ETCD_INITIAL_CLUSTER. If it replaces that member, run etcdctl member remove "
                + "\(other), and leave that member out of ETCD_INITIAL_CLUSTER. The new member has the ID \(GoText.hex(id)).\n")
    }

    /// The settings with which the new member must be started.
    private static func environment(_ name: String, _ id: UInt64, _ urls: String, _ members: [Etcdserverpb.Member]) -> String {
        let cluster = members.flatMap { member in member.peerURLs.map { "\(member.id == id ? name : member.name)=\($0)" } }
        return """

            ETCD_NAME=\(GoText.quote(name))
            ETCD_INITIAL_CLUSTER=\(GoText.quote(cluster.joined(separator: ",")))
            ETCD_INITIAL_ADVERTISE_PEER_URLS=\(GoText.quote(urls))
            ETCD_INITIAL_CLUSTER_STATE="existing"

            """
    }
}
