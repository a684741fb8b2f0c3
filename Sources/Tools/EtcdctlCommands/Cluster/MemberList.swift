import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum MemberList {
    static var command: Command {
        Command.v3(
            "list", "List the members with their addresses",
            text: "In simple format, each line shows: ID, status, name, peer URLs, client URLs, whether it is a learner.",
            examples: "etcdctl member list -w table",
            flags: [
                .string("consistency", default: "l", "l: linearizable, the leader's list; s: serializable, this member's list, even without a quorum")
            ]
        ) { context throws(ExitError) in
            let consistency = context.text("consistency")
            guard consistency == "l" || consistency == "s" else { throw .feature("unknown consistency flag \(GoText.quote(consistency))") }
            let response = try context.call { client throws(ClientError) in try client.memberList(linearizable: consistency == "l") }
            try context.output.print(
                response, simple: { Array(response.members.map { cells($0).joined(separator: ", ") + "\n" }.joined().utf8) },
                fields: { Output.fields(response.header) + response.members.map(fields).joined() },
                table: { Output.table(["ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"], response.members.map(cells)) },
                json: context.bool("hex") && OutputVersion.current == .v35 ? { hexJSON(response) } : nil)
        }
    }

    private static func cells(_ member: Etcdserverpb.Member) -> [String] {
        [
            GoText.hex(member.id), member.name.isEmpty ? "unstarted" : "started", member.name, member.peerURLs.joined(separator: ","),
            member.clientURLs.joined(separator: ","), "\(member.isLearner)",
        ]
    }

    private static func fields(_ member: Etcdserverpb.Member) -> String {
        var text = "\"ID\" : \(member.id)\n\"Name\" : \(GoText.quote(member.name))\n"
        for url in member.peerURLs { text += "\"PeerURL\" : \(GoText.quote(url))\n" }
        for url in member.clientURLs { text += "\"ClientURL\" : \(GoText.quote(url))\n" }
        return text + "\"IsLearner\" : \(member.isLearner)\n\n"
    }

    /// With --hex, ids are hexadecimal texts, and in 3.5 the name of the field is "clientURLS".
    private static func hexJSON(_ response: Etcdserverpb.MemberListResponse) -> [UInt8] {
        Output.json { json in
            json.open()
            json.name("header")
            json.open()
            json.field("cluster_id", always: GoText.hex(response.header?.clusterID ?? 0))
            json.field("member_id", always: GoText.hex(response.header?.memberID ?? 0))
            json.field("revision", int64: response.header?.revision ?? 0)
            json.field("raft_term", uint64: response.header?.raftTerm ?? 0)
            json.close()
            json.list("members", response.members) { member, json in
                json.field("ID", always: GoText.hex(member.id))
                json.field("name", string: member.name)
                json.field("peerURLs", list: member.peerURLs)
                json.field("clientURLS", list: member.clientURLs)
                json.field("isLearner", bool: member.isLearner)
            }
            json.close()
        }
    }
}
