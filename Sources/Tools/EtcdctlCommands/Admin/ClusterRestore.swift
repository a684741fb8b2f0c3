import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdutlCommands
import KeyTools
import MemberFlags
import Offline
import Restoration

/// `etcd-admin restore`: all members go back to a snapshot. It needs no member to run.
enum ClusterRestore {
    static let skipHashCheck = CommandFlag.bool("skip-hash-check", "accept a file without a checksum, such as a database copied from upstream etcd")

    static var command: Command {
        Command(
            "restore <snapshot>", "Give all members the data of a snapshot or a backup",
            text: """
                Shows its plan first, and asks for confirmation at a terminal.

                Builds each member's new data alongside its old data, asks the running members to stop, and moves the new data into
                place. The old data is kept for put-back. Members that are restarted automatically need no further action.

                An added member that is running becomes a learner of the restored cluster. An added member that is stopped is left
                without data. With --keep-members, the restored cluster has the current voters and learners instead.

                With one member on each machine, run this command on one machine, and then join on the others. A cluster that
                init has founded always keeps its current members, except for those in --without.

                After the loss of a majority, pass the data directory of a surviving member in place of the snapshot.
                """,
            examples: "etcd-admin --founders m1=http://127.0.0.1:2380 --data-dirs /var/lib/etcd restore backup.db",
            flags: [
                .string("initial-cluster-token", "cluster token; defaults to the token in the members' environment variables, or etcd-cluster"),
                .int(
                    "bump-revision",
                    "add this to the snapshot's revision; 0 keeps the history. By default, the revision exceeds the revisions of the "
                        + "snapshot, the replaced data and the kept copies by 1000000000"),
                .bool("keep-members", "keep the current voters and learners, as the logs in --data-dirs list them"),
                .strings("without", default: "", "with one member on each machine, the names of members that are permanently lost"),
                skipHashCheck,
                UnpackedFile.identityFlag, StoredFiles.restoredUncommittedFlag,
            ] + RestoreSource.flags + RestorePlan.flags
        ) { invocation throws(ExitError) in
            try AdminContext.restoring(invocation, needsEndpoints: false) { admin throws(ExitError) in try restore(admin, invocation) }
        }
    }

    private static func restore(_ admin: AdminContext, _ invocation: Invocation) throws(ExitError) -> [String] {
        let source = try RestoreSource(admin)
        let keepsMembers: Bool = invocation.bool("keep-members")
        if let machine = admin.machine {
            try MachineRestore(admin, machine).restore(source, keepsMembers: keepsMembers)
            return []
        }
        guard !invocation.isGiven("without") else { throw .arguments("--without is for one member on each machine. Here, change --founders") }
        let directories = try admin.directories()
        let hadData = directories.hasData
        let replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, directories.names) }
        try VolumeCheck(admin: admin, replacement: replacement).run()
        let members: RestoredMembers = try offline { () throws(ToolError) in
            if keepsMembers, let current = try currentMembers(admin, directories) { return current }
            return try RestoredMembers(founders: admin.founders, joiners: admin.joiners, replacement: replacement)
        }
        let isPrepared: Bool = try source.prepare(replacement, members, plan(admin, replacement, members), token: token(invocation)) {
            () throws(ExitError) in try offline { () throws(ToolError) in try replacement.stopMembers(timeout: admin.wait) }
        }
        guard isPrepared else { return [] }
        RestoreInterruption.enter(.replacing)
        let kept = try offline { () throws(ToolError) in try replacement.commit() }
        let names = members.voters.map(\.name) + members.learners.map { $0.name + " (as a learner)" }
        Terminal.print("Restored \(names.joined(separator: ", ")) from \(source.label)\n")
        Terminal.print(
            hadData
                ? KeptCommands.advice(kept)
                : "No member had data here, so this is a new cluster. A cluster that runs elsewhere, as from another compose file, is unchanged\n")
        return admin.returningMajority(replacement)
    }

    private static func plan(_ admin: AdminContext, _ replacement: DataReplacement, _ members: RestoredMembers) -> RestorePlan {
        let directories: MemberDirectories = replacement.directories
        let running: [String] = directories.names.filter { (try? replacement.isRunning($0)) == true }
        var amounts: [StoredAmount] = directories.names.filter { !running.contains($0) }.compactMap { StoredAmount(directory: directories.path($0)) }
        if let name = running.first, let client = try? admin.command.client() {
            let usual: Double? = exchange(&client.timeout, with: 2)
            client.channel.onAttemptFailed = nil
            if let asked = StoredAmount.ask(client), asked.cluster == directories.owner(ofLog: name)?.cluster.rawValue {
                amounts.append(asked.amount)
            }
            client.timeout = usual
        }
        let steps: [String] = directories.names.map { name in
            "\(name) \(running.contains(name) ? "is stopped" : "does not run"), keeps a copy of what it has, and "
                + (members.names.contains(name) ? "gets the restored data." : "is left without data.")
        }
        return RestorePlan(present: amounts.max { $0.revision < $1.revision }, steps: steps)
    }

    private static func currentMembers(_ admin: AdminContext, _ directories: MemberDirectories) throws(ToolError) -> RestoredMembers? {
        let current: RestoredMembers? = try RestoredMembers(currentIn: directories, founders: admin.founders, joiners: admin.joiners)
        if current == nil { Terminal.error("No data directory lists the current members, so the initial members become the voters\n") }
        return current
    }

    /// The members' ids follow from it. With their own, the others still recognize a founder that comes back without its data. Founders that
    /// have met at a discovery service have its URL as their token.
    private static func token(_ invocation: Invocation) -> String {
        let variables = ["ETCD_INITIAL_CLUSTER_TOKEN", "ETCD_DISCOVERY"].map { name in ProcessEnvironment.all.last { $0.name == name }?.value ?? "" }
        return ([invocation.text("initial-cluster-token")] + variables).first { !$0.isEmpty } ?? "etcd-cluster"
    }
}
