import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import EtcdutlCommands
import KeyTools
import MemberFlags
import Offline
import Restoration
import TextFormats

/// `etcd-admin restore-member`: one member gets a new data directory, while the others go on.
///
/// A member that has lost its data has forgotten its votes and what it acknowledged. So it is removed, and added again under a new id.
struct MemberRestore {
    static var command: Command {
        Command(
            "restore-member <name> [snapshot]", "Rebuild one member from a snapshot, while the others serve",
            text: """
                Stops the member and rebuilds its data directory offline. The member rejoins with a new member ID, and the leader sends
                it what was written after the snapshot. Without a snapshot, the leader sends all data.

                Unlike restore, this command does not revert any key. The other members must form a majority. The old data is kept.
                """,
            examples: "etcd-admin restore-member m2 backup.db",
            flags: [ClusterRestore.skipHashCheck, UnpackedFile.identityFlag, AdminContext.yesFlag]
        ) { invocation throws(ExitError) in
            let arguments = invocation.arguments
            guard (1...2).contains(arguments.count) else { throw .arguments("name the member, and then the snapshot file if there is one") }
            try AdminContext.restoring(invocation) { admin throws(ExitError) in
                try MemberRestore(admin: admin, member: admin.member(arguments[0]), snapshot: arguments.dropFirst().first).run()
                return []
            }
        }
    }

    let admin: AdminContext
    let member: EtcdConfiguration.Member
    let snapshot: String?

    private func run() throws(ExitError) {
        var turn: MemberStopTurn?
        defer { turn?.end() }
        let (returning, becomesVoter): ([String], Bool) = try replace(taking: &turn)
        // Within the turn, so that the next command can count on this member.
        RestoreInterruption.enter(.finished)
        try admin.awaitReturn(of: returning, asVoters: becomesVoter)
    }

    /// Returns the member's name if it starts again by itself, and whether it then promotes itself.
    private func replace(taking turn: inout MemberStopTurn?) throws(ExitError) -> ([String], Bool) {
        if let snapshot { try admin.checkSnapshot(snapshot) }
        let directories = try admin.directories()
        let replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, [member.name]) }
        var data = try offline { () throws(ToolError) in try RejoiningData(replacement, name: member.name) }
        _ = try findMajority()
        turn = try MemberStopTurn(admin)
        let (list, witness) = try findMajority()
        _ = try admin.find(member, in: list)
        let source = try load(into: &data, list, witness)
        // A founder whose place another member has taken, such as a spare, would be one voter too many.
        let hasPlace = admin.founders.contains { $0.name == member.name } && list.members.count { !$0.isLearner } < admin.founders.count
        // A member that promotes itself costs no quorum while it catches up.
        let own: MachineSettings? = admin.machine?.settings.credentials?.settings
        let promotesItself: Bool = own?.staysLearner == false
        let isLearner = promotesItself || list.find(member)?.isLearner ?? !hasPlace
        try stop(list.find(member), replacement)
        try compare(directories, isListed: list.find(member) != nil)
        RestoreInterruption.enter(.replacing)
        let id = try renew(asLearner: isLearner)
        let kept = try offline { () throws(ToolError) in
            try data.finish(memberID: id, clusterID: list.header?.clusterID ?? 0)
            return try replacement.commit()
        }
        Terminal.print("Restored \(member.name) as member \(GoText.hex(id)); \(source)\nIts earlier data is kept as \(kept)\n")
        if replacement.returning.isEmpty { Terminal.error("Start \(member.name) now, unless it is restarted automatically\n") }
        if isLearner, own == nil, list.find(member) == nil { Terminal.print("It is a learner: `promote \(member.name)` makes it a voter\n") }
        return (replacement.returning, promotesItself && list.members.count { !$0.isLearner } > 2)
    }

    /// The members, and another one that answers. The others have to be a majority, since this member is stopped first.
    private func findMajority() throws(ExitError) -> (Etcdserverpb.MemberListResponse, Endpoint) {
        let client = try admin.command.client()
        let advice = "Nothing was changed. Start the other members; if their data is lost too, `restore` makes the whole cluster from a snapshot"
        let list = try admin.patiently("ask for the members", whenDown: advice) { client throws(ClientError) in try client.memberList() }
        let voters = list.members.filter { !$0.isLearner }
        let others = voters.filter { $0.id != list.find(member)?.id }.compactMap(client.answeringEndpoint)
        guard others.count > voters.count / 2 else {
            throw ExitError(
                ExitError.Status.error,
                "without \(member.name), \(others.count) of \(voters.count) voting members answer, which is no majority. \(advice)"
                    + (admin.machine?.silenceNote ?? ""))
        }
        return (list, others[0])
    }

    /// Shows both sides. The member may have the last copy of the data, if the others have started again without it.
    private func compare(_ directories: MemberDirectories, isListed: Bool) throws(ExitError) {
        guard let own = StoredAmount(directory: directories.path(member.name)), let cluster = StoredAmount.ask(try admin.command.client())?.amount
        else { return }
        Terminal.error("\(member.name) has \(own). The cluster has \(cluster)\n")
        guard isListed, cluster.keys == 0, cluster.revision < own.revision, own.keys ?? 0 > 0 else { return }
        try admin.confirm(
            "The cluster has none of these keys. Replace them anyway?",
            otherwise: "replace the keys of \(member.name) with an empty cluster's. To keep them, stop the other members, and restore from this one")
    }

    /// Stops the member. Fails if it runs on another folder, because it would be removed from the cluster and never get the restored data.
    private func stop(_ listed: Etcdserverpb.Member?, _ replacement: DataReplacement) throws(ExitError) {
        let limit: Instant = Clock.now + admin.wait
        let usesFolder: Bool = try offline { () throws(ToolError) in try replacement.isRunning(member.name) }
        try offline { () throws(ToolError) in try replacement.stopMembers(timeout: admin.wait) }
        guard let listed, !usesFolder else { return }
        // A running member whose files were deleted holds no lock in the folder, but it still follows the request to stop.
        let client: BlockingClient = try admin.command.client()
        client.channel.onAttemptFailed = nil
        while let endpoint = client.answeringEndpoint(of: listed) {
            guard Clock.now < limit else {
                throw ExitError(
                    ExitError.Status.error,
                    "\(member.name) still answers at \(endpoint), but does not use \(replacement.directories.path(member.name)). Nothing was "
                        + "changed. Mount the member's data directory there. If it is mounted there, stop \(member.name), and try again")
            }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }

    /// Says where the member's data comes from.
    private func load(into data: inout RejoiningData, _ list: Etcdserverpb.MemberListResponse, _ witness: Endpoint) throws(ExitError) -> String {
        guard let snapshot else { return "the leader sends it all data" }
        let content = try offline { () throws(ToolError) in
            try data.load(snapshot, identityPath: admin.command.text("identity"), skipsHashCheck: admin.command.bool("skip-hash-check"))
        }
        let sharesMember: Bool = list.members.contains { content.memberIDs.contains($0.id) || !content.peerURLs.isDisjoint(with: $0.peerURLs) }
        guard content.doubt == nil || sharesMember else {
            throw ExitError(
                ExitError.Status.error,
                "\(snapshot) is of another cluster: none of its members belongs to this one. Nothing was changed. Leave the file out, and the leader "
                    + "sends \(member.name) all data; or give all members this data with `restore`")
        }
        let found = content.doubt == nil ? try difference(content, data, witness) : content.doubt
        guard let doubt = found else {
            return "it has revision \(content.revision) from \(snapshot), and the leader sends it the rest"
        }
        try offline { () throws(ToolError) in try data.unload() }
        return "the leader sends it all data, since the cluster cannot go on from \(snapshot): \(doubt)"
    }

    /// Holds the snapshot against a member that runs, whose directory may have been set back to an earlier copy.
    private func difference(_ content: RejoiningData.Content, _ data: RejoiningData, _ witness: Endpoint) throws(ExitError) -> String? {
        let client = try admin.command.client()
        let answer: Etcdserverpb.HashKVResponse
        do throws(ClientError) {
            guard try client.status(of: witness).message.raftIndex >= content.index else { return "it is newer than the log of \(witness)" }
            answer = try client.hashResponse(witness, content.revision)
        } catch { return "\(witness) has no hash of revision \(content.revision) (\(error))" }
        let hash = try offline { () throws(ToolError) in try data.hash(compactedTo: answer.compactRevision) }
        return hash == answer.hash ? nil : "its keys differ from those of \(witness) at revision \(content.revision)"
    }

    /// Removes the member and adds it again. Returns its new id.
    private func renew(asLearner: Bool) throws(ExitError) -> UInt64 {
        try admin.patiently("remove \(member.name)") { client throws(ClientError) in
            if let listed = try client.memberList().find(member) { _ = try client.memberRemove(listed.id) }
        }
        return try admin.patiently("add \(member.name) again") { client throws(ClientError) in
            if let listed = try client.memberList().find(member) { return listed.id }
            return try client.memberAdd(member.peerURLs.map(\.text), learner: asLearner).member?.id ?? 0
        }
    }
}
