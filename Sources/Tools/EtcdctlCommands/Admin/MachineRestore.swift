import CommandLine
import EtcdBase
import EtcdPlatform
import EtcdWire
import EtcdctlCore
import MemberFlags
import Offline
import Restoration

/// Restores a cluster that has one member on each machine, and undoes that.
///
/// `restore` gives one machine the data, in a new cluster that lists all members. `join` gives each other machine an empty directory in that
/// cluster. So only one file is ever read, and the new cluster gains its majority exactly when the old one loses it.
struct MachineRestore {
    static var join: Command {
        Command(
            "join", "Move this machine's member into the cluster that was restored on another machine",
            text: """
                Stops the member and keeps its data for put-back. The member then gets the restored data from the other machine.
                The command changes nothing unless exactly one restored cluster is waiting for this member.
                """, examples: "docker compose run --rm etcd-admin join"
        ) { invocation throws(ExitError) in
            guard invocation.arguments.isEmpty else { throw .arguments("join takes no arguments; only the machine that runs restore needs a file") }
            try AdminContext.restoring(invocation, needsEndpoints: false) { admin throws(ExitError) in
                guard let machine = admin.machine else {
                    throw .arguments("join is for a cluster with one member on each machine. Here, restore gives all members the data")
                }
                try MachineRestore(admin, machine).joinRestoredCluster()
                return []
            }
        }
    }

    private let admin: AdminContext
    private let machine: Machine
    private let replacement: DataReplacement
    /// Whose data the member has before this command.
    private let current: (member: MemberID, cluster: ClusterID)?

    init(_ admin: AdminContext, _ machine: Machine) throws(ExitError) {
        self.admin = admin
        self.machine = machine
        let directories: MemberDirectories = try admin.directories()
        replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, [machine.name]) }
        current = directories.owner(ofLog: machine.name)
    }

    // MARK: Restoring

    func restore(_ source: RestoreSource, keepsMembers: Bool) throws(ExitError) {
        let answers: [Machine.Answer] = machine.survey()
        if let waiting = waitingClusters(in: answers).first {
            throw Self.refusal(
                "the cluster at \(waiting.url.text) is waiting for \(machine.name) to join. Only one machine runs restore: run join here. "
                    + "To use another file, run restore again on that machine")
        }
        let members: RestoredMembers = try restoredMembers(keepsCurrent: keepsMembers, answers)
        try checkNobodyIsLeftRunning(outside: members, answers)
        if replacement.directories.contains(directory: source.path) { try checkMajorityIsLost(answers) }
        try source.prepare(replacement, members, token: nil) { () throws(ExitError) in try stop() }
        try commit("Restored \(machine.name) from \(source.path)")
        let others: [String] = members.names.filter { $0 != machine.name }
        guard !others.isEmpty else { return }
        Terminal.print("The restore is not complete yet. Now run `join` on \(others.joined(separator: ", "))\n")
        let isInitialMember: Bool = machine.settings.initialCluster.flatMap(\.peerURLs).contains(where: machine.member.peerURLs.contains)
        if !isInitialMember { Terminal.print("On a machine that has lost its data, first add \(ownEntry) to ETCD_INITIAL_CLUSTER\n") }
    }

    private var ownEntry: String { machine.member.peerURLs.map { "\(machine.name)=\($0.text)" }.joined(separator: ",") }

    /// Members that the restored cluster does not list would never join it, and could keep the old cluster serving beside it.
    private func checkNobodyIsLeftRunning(outside members: RestoredMembers, _ answers: [Machine.Answer]) throws(ExitError) {
        let listed: [TransportURL] = (members.voters + members.learners).flatMap(\.peerURLs)
        let others: [Machine.Answer] = answers.filter { $0.sender != nil && $0.members.contains(where: machine.isOwn) }
        let leftOut: [String] = others.filter { !listed.contains($0.url) }.map(\.url.text)
        guard !leftOut.isEmpty else { return }
        throw Self.refusal(
            "the restored cluster would not include the running members at \(leftOut.joined(separator: ", ")). "
                + "Add --keep-members to include them, or stop them for good")
    }

    /// One member's data may lack writes that a majority has acknowledged.
    private func checkMajorityIsLost(_ answers: [Machine.Answer]) throws(ExitError) {
        let others: [Machine.Answer] = answers.filter { $0.cluster == current?.cluster && !machine.member.peerURLs.contains($0.url) }
        let serving: [Etcdserverpb.Member] = others.compactMap(\.sender).filter { !$0.isLearner && !$0.clientURLs.isEmpty }
        guard let voterCount = others.map({ $0.members.count { !$0.isLearner } }).max(), serving.count > voterCount / 2 else { return }
        throw Self.refusal(
            "the majority is not lost, because \(serving.map(\.name).joined(separator: ", ")) are running. To repair this member, run "
                + "restore-member \(machine.name). If those members have lost their data, stop them first")
    }

    private func restoredMembers(keepsCurrent: Bool, _ answers: [Machine.Answer]) throws(ExitError) -> RestoredMembers {
        var members = RestoredMembers(voters: machine.settings.initialCluster)
        var origin: String = "ETCD_INITIAL_CLUSTER"
        if keepsCurrent, let listed = currentMembers(answers) {
            members = RestoredMembers(voters: listed.filter { !$0.isLearner }.map(described), learners: listed.filter(\.isLearner).map(described))
            origin = "the current cluster"
        } else if keepsCurrent {
            Terminal.error("Neither this machine nor a running member lists the current members, so those of \(origin) become the voters\n")
        }
        let ownURLs: Set<TransportURL> = Set(machine.member.peerURLs)
        guard members.voters.contains(where: { $0.name == machine.name && Set($0.peerURLs) == ownURLs }) else {
            throw Self.refusal(
                "\(ownEntry) is not a voter of \(origin). Run restore on a voter's machine with --keep-members, or list the new "
                    + "members in ETCD_INITIAL_CLUSTER and omit that flag")
        }
        return members
    }

    /// A running member is better informed than this machine's log, which may be lost or old.
    private func currentMembers(_ answers: [Machine.Answer]) -> [Etcdserverpb.Member]? {
        let lists: [[Etcdserverpb.Member]] = answers.filter { current == nil || $0.cluster == current?.cluster }.map(\.members).filter { !$0.isEmpty }
        func votes(_ list: [Etcdserverpb.Member]) -> Int { lists.count { $0.map(\.id) == list.map(\.id) } }
        return lists.max { votes($0) < votes($1) } ?? replacement.directories.loggedMembers
    }

    /// A member that has no name yet goes by its address, until it announces its name.
    private func described(_ listed: Etcdserverpb.Member) -> EtcdConfiguration.Member {
        let isNameUsable: Bool = !listed.name.isEmpty && listed.name != machine.name
        let name: String = machine.isOwn(listed) ? machine.name : isNameUsable ? listed.name : listed.peerURLs.joined(separator: ",")
        return EtcdConfiguration.Member(name: name, peerURLs: listed.peerURLs.compactMap { try? TransportURL($0) })
    }

    // MARK: Joining

    private func joinRestoredCluster() throws(ExitError) {
        guard let restored = try awaitRestoredCluster(), let place = restored.members.first(where: machine.isOwn) else {
            try offline { () throws(ToolError) in try replacement.markFinished() }
            return Terminal.print("\(machine.name) has already joined, and gets the restored data when it runs\n")
        }
        try offline { () throws(ToolError) in
            try RejoiningData(replacement, name: machine.name).finish(memberID: place.id, clusterID: restored.cluster.rawValue)
        }
        try stop()
        try commit("\(machine.name) joins cluster \(restored.cluster.hex), and gets the restored data from \(restored.url.text)")
    }

    /// Nil if this member has its place in the restored cluster, but has not started there yet. The restored member may still be starting.
    private func awaitRestoredCluster() throws(ExitError) -> Machine.Answer? {
        let limit: Instant = Clock.now + admin.wait
        let others: [TransportURL] = machine.knownURLs.filter { !machine.member.peerURLs.contains($0) }
        var hasToldOfWait: Bool = false
        while true {
            let answers: [Machine.Answer] = machine.survey()
            let waiting: [Machine.Answer] = waitingClusters(in: answers)
            guard Set(waiting.map(\.cluster)).count < 2 else {
                throw Self.refusal(
                    "different restores are waiting at \(waiting.map(\.url.text).joined(separator: ", ")). "
                        + "First run join on the machine whose restore you do not want")
            }
            if let restored = waiting.first { return restored }
            if answers.contains(where: { $0.cluster == current?.cluster && awaitsThisMember($0) }) { return nil }
            let silent: [String] = others.filter { url in !answers.contains { $0.url == url } }.map(\.text)
            guard !silent.isEmpty, Clock.now < limit else { throw Self.refusal(absenceOfRestore(answers, silent: silent)) }
            if !hasToldOfWait { Terminal.error("waiting for a restored member at \(silent.joined(separator: " or "))\n") }
            hasToldOfWait = true
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }

    private func absenceOfRestore(_ answers: [Machine.Answer], silent: [String]) -> String {
        let lead: String = "no restored cluster is waiting for \(machine.name)"
        func size(of cluster: ClusterID?) -> Int { answers.count { $0.cluster == cluster } }
        if let other = answers.first(where: { size(of: $0.cluster) > max(1, size(of: current?.cluster)) }) {
            return "\(lead). If restore has run on this machine, run join on the others. To make \(machine.name) a member of cluster "
                + "\(other.cluster.hex) at \(other.url.text), run: restore-member \(machine.name)"
        }
        let state: String = current.map { ", which belongs to cluster \($0.cluster.hex)" } ?? ""
        let unreached: String = silent.isEmpty ? "" : " No member answers at \(silent.joined(separator: ", "))."
        return "\(lead)\(state).\(unreached) Unless it has already joined, run restore on another machine first, and start the member there. "
            + "If that machine was added later, list it in ETCD_INITIAL_CLUSTER here"
    }

    /// The answers from restored clusters other than this member's, in which this member is listed and has never run.
    private func waitingClusters(in answers: [Machine.Answer]) -> [Machine.Answer] {
        answers.filter { $0.cluster != current?.cluster && awaitsThisMember($0) }
    }

    private func awaitsThisMember(_ answer: Machine.Answer) -> Bool {
        let isFromOtherMachine: Bool = !machine.member.peerURLs.contains(answer.url)
        guard isFromOtherMachine, let place = answer.members.first(where: machine.isOwn) else { return false }
        return place.clientURLs.isEmpty && RestoredIdentity.isRestored(place, in: answer.cluster)
    }

    // MARK: Undoing

    func putBack(_ kept: String) throws(ExitError) {
        if let current, kept == Self.name(ofCopyOf: current.cluster) {
            try offline { () throws(ToolError) in try replacement.markFinished() }
            return Terminal.print("\(machine.name) already has the data of cluster \(current.cluster.hex)\n")
        }
        try offline { () throws(ToolError) in try replacement.prepare(moving: kept) }
        let earlier: (member: MemberID, cluster: ClusterID)? = replacement.directories.owner(ofKeptLog: machine.name, kept)
        if let earlier, earlier.cluster == current?.cluster, earlier.member != current?.member {
            throw Self.refusal("\(kept) has the data of member \(earlier.member.hex), which this cluster has removed and would reject")
        }
        try stop()
        try commit("Put back \(kept) on \(machine.name). Run the same command on every other machine that has joined")
    }

    // MARK: Shared steps

    /// Fails if the member runs on another folder, because it would never get the new data.
    private func stop() throws(ExitError) {
        let limit: Instant = Clock.now + admin.wait
        try offline { () throws(ToolError) in try replacement.stopMembers(timeout: admin.wait) }
        while let answer = machine.ask(machine.member.peerURLs).first {
            guard Clock.now < limit else {
                throw Self.refusal(
                    "a member still answers at \(answer.url.text), but does not use \(machine.settings.dataDirectory). "
                        + "Mount the member's data directory there for etcd-admin too")
            }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }

    private func commit(_ result: String) throws(ExitError) {
        let hadData: Bool = replacement.directories.hasData
        RestoreInterruption.enter(.replacing)
        let kept: String = try offline { () throws(ToolError) in try replacement.commit(keepingAs: current.map { Self.name(ofCopyOf: $0.cluster) }) }
        Terminal.print(result + "\n" + (hadData ? KeptCommands.advice(kept) : ""))
    }

    /// Every machine keeps its data under the same name, so that one command undoes a restore on all of them.
    private static func name(ofCopyOf cluster: ClusterID) -> String { "cluster-" + cluster.hex }

    private static func refusal(_ reason: String) -> ExitError { ExitError(ExitError.Status.error, reason + ". Nothing was changed") }
}
