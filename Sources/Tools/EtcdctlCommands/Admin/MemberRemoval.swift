import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

/// `etcd-admin remove`: removes a member by its name, unless that would cost the cluster its majority.
enum MemberRemoval {
    static var command: Command {
        Command(
            "remove <name>", "Remove a member from the cluster, if the others form a majority without it",
            text: "The member's data is not deleted. For a member that has never started, give its ID in place of a name.",
            examples: "etcd-admin remove m3"
        ) { invocation throws(ExitError) in
            let admin = try AdminContext(invocation)
            let name: String = try admin.argument("the member")
            let turn: MemberStopTurn = try MemberStopTurn(admin)
            defer { turn.end() }
            let list: Etcdserverpb.MemberListResponse = try admin.members()
            let id: UInt64 = try find(name, in: list.members).id
            try checkMajority(of: list.members.filter { !$0.isLearner && $0.id != id }, without: name, admin)
            try admin.patiently("remove \(name)") { client throws(ClientError) in
                if try client.memberList().members.contains(where: { $0.id == id }) { _ = try client.memberRemove(id) }
            }
            Terminal.print(MemberCommand.sentence(id, "removed from", list.header))
            if list.members.count(where: { !$0.isLearner && $0.id != id }) == 2 {
                Terminal.error("Two voters are left, and the failure of either stops the cluster. Add a third one\n")
            }
        }
    }

    private static func find(_ name: String, in members: [Etcdserverpb.Member]) throws(ExitError) -> Etcdserverpb.Member {
        let matches: [Etcdserverpb.Member] = members.filter { !name.isEmpty && ($0.name == name || GoText.hex($0.id) == name) }
        if matches.count == 1 { return matches[0] }
        let all: String = members.map { "\(GoText.quote($0.name)) (\(GoText.hex($0.id)))" }.joined(separator: ", ")
        let fault: String = matches.isEmpty ? "the cluster has no member" : "several members have the name"
        throw ExitError(ExitError.Status.error, "\(fault) \(GoText.quote(name)). Nothing was changed. Give a name or an ID of these: \(all)")
    }

    private static func checkMajority(of remaining: [Etcdserverpb.Member], without name: String, _ admin: AdminContext) throws(ExitError) {
        let client: BlockingClient = try admin.command.client()
        let answering: Int = remaining.compactMap(client.answeringEndpoint).count
        guard answering <= remaining.count / 2 else { return }
        throw ExitError(
            ExitError.Status.error,
            "without \(name), \(answering) of \(remaining.count) voting members answer, which is no majority. Nothing was changed. "
                + "Check the name, and start the other members" + (admin.machine?.silenceNote ?? ""))
    }
}
