import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration
import TextFormats

/// Restores a cluster that has one member on each machine, and undoes that.
///
/// `restore` gives one machine the data, in a new cluster that lists all members. `join` gives each other machine an empty directory in that
/// cluster. So only one file is ever read, and the new cluster gains its majority exactly when the old one loses it.
struct MachineRestore {
    let admin: AdminContext
    let machine: Machine
    let replacement: DataReplacement
    /// Whose data the member has before this command.
    let current: (member: MemberID, cluster: ClusterID)?

    init(_ admin: AdminContext, _ machine: Machine) throws(ExitError) {
        self.admin = admin
        self.machine = machine
        let directories: MemberDirectories = try admin.directories()
        replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, [machine.name]) }
        current = directories.owner(ofLog: machine.name)
    }

    // MARK: Restoring

    func restore(_ source: RestoreSource, keepsMembers: Bool) throws(ExitError) {
        try VolumeCheck(admin: admin, replacement: replacement).run(on: machine)
        let answers: [PeerSurvey.Answer] = machine.survey()
        try checkNoRestoreIsWaiting(answers)
        let lost: [String] = admin.command.invocation.list("without")
        let hasCredentials: Bool = machine.settings.credentials != nil
        let isSurvivor: Bool = source.isOwnData(replacement.directories)
        let members: RestoredMembers = try restoredMembers(
            keepsCurrent: keepsMembers || hasCredentials || !lost.isEmpty, answers, without: lost, isSurvivor: isSurvivor)
        func check(_ answers: [PeerSurvey.Answer]) throws(ExitError) {
            try checkNobodyIsLeftRunning(outside: members, answers)
            if isSurvivor { try checkMajorityIsLost(answers) }
        }
        try check(answers)
        let view: ReplacedCluster = .init(machine, replacement.directories, answers)
        var turn: MemberStopTurn?
        defer { turn?.end() }
        let isPrepared: Bool = try source.prepare(replacement, members, view.plan(members), own: view.own, token: nil, replaces: view.fencedCluster) {
            () throws(ExitError) in
            turn = try takeTurn(in: view)
            // The question, the build and the wait for the turn may each have taken minutes.
            let present: [PeerSurvey.Answer] = machine.survey()
            try checkNoRestoreIsWaiting(present)
            try check(present)
            if turn != nil { try checkNobodyHasLeft(view.running.answers, present) }
            try stop()
        }
        guard isPrepared else { return }
        try commit("Restored \(machine.name) from \(source.label)")
        let others: [String] = members.names.filter { $0 != machine.name }
        guard !others.isEmpty else { return }
        Terminal.print("The restore is not complete yet. Now run `join` on \(others.joined(separator: ", "))\n")
        let isInitialMember: Bool = machine.settings.initialCluster.flatMap(\.peerURLs).contains(where: machine.member.peerURLs.contains)
        if hasCredentials { Terminal.print("A machine that has lost its credentials too needs an invitation from here, and `join FILE`\n") }
        if !isInitialMember { Terminal.print("On a machine that has lost its data, first add \(ownEntry) to ETCD_INITIAL_CLUSTER\n") }
    }

    /// A command on another machine may be counting on this member for the majority. Without one, nobody can be.
    private func takeTurn(in view: ReplacedCluster) throws(ExitError) -> MemberStopTurn? {
        guard view.running.servingVoters != nil else { return nil }
        var invocation: Invocation = admin.command.invocation
        _ = invocation.supply("command-timeout", "2s")
        let caller: AdminContext = try AdminContext(invocation)
        // A restore needs no login, and the present cluster's password may be unknown.
        guard let client = try? caller.command.client() else { return nil }
        client.channel.onAttemptFailed = nil
        return (try? client.memberList()) == nil ? nil : try MemberStopTurn(caller)
    }

    private func checkNoRestoreIsWaiting(_ answers: [PeerSurvey.Answer]) throws(ExitError) {
        guard let waiting = waitingClusters(in: answers).first else { return }
        throw .refusal(
            "the cluster at \(waiting.url.text) is waiting for \(machine.name) to join. Only one machine runs restore: run join here. "
                + "To use another file, run restore again on that machine")
    }

    /// A member that another restore has stopped does not answer until it is started again.
    private func checkNobodyHasLeft(_ earlier: [PeerSurvey.Answer], _ present: [PeerSurvey.Answer]) throws(ExitError) {
        let others: [TransportURL] = earlier.map(\.url).filter { !machine.member.peerURLs.contains($0) }
        guard let gone = others.first(where: { !present.map(\.url).contains($0) }) else { return }
        throw .refusal("the member at \(gone.text) has stopped since the plan was made. If restore has run there, run join here. Otherwise try again")
    }

    private var ownEntry: String { machine.member.peerURLs.map { "\(machine.name)=\($0.text)" }.joined(separator: ",") }

    /// Members that the restored cluster does not list would never join it, and could keep the old cluster serving beside it.
    private func checkNobodyIsLeftRunning(outside members: RestoredMembers, _ answers: [PeerSurvey.Answer]) throws(ExitError) {
        let listed: [TransportURL] = (members.voters + members.learners).flatMap(\.peerURLs)
        let others: [PeerSurvey.Answer] = answers.filter { $0.sender != nil && $0.members.contains(where: machine.isOwn) }
        let leftOut: [String] = others.filter { !listed.contains($0.url) }.map(\.url.text)
        guard !leftOut.isEmpty else { return }
        throw .refusal(
            "the restored cluster would not include the running members at \(leftOut.joined(separator: ", ")). "
                + (admin.command.invocation.isGiven("without") ? "Leave them out of --without" : "Add --keep-members to include them")
                + ", or stop them for good")
    }

    /// One member's data may lack writes that a majority has acknowledged.
    private func checkMajorityIsLost(_ answers: [PeerSurvey.Answer]) throws(ExitError) {
        let others: [PeerSurvey.Answer] = answers.filter { $0.cluster == current?.cluster && !machine.member.peerURLs.contains($0.url) }
        let serving: [Etcdserverpb.Member] = others.compactMap(\.sender).filter { !$0.isLearner && !$0.clientURLs.isEmpty }
        guard let voterCount = others.map({ $0.members.count { !$0.isLearner } }).max(), serving.count > voterCount / 2 else { return }
        throw .refusal(
            "the majority is not lost, because \(serving.map(\.name).joined(separator: ", ")) are running. To repair this member, run "
                + "restore-member \(machine.name). If those members have lost their data, stop them first")
    }

    /// `isSurvivor`: the data comes from this machine's member.
    private func restoredMembers(
        keepsCurrent: Bool, _ answers: [PeerSurvey.Answer], without lost: [String], isSurvivor: Bool
    ) throws(ExitError) -> RestoredMembers {
        var members = RestoredMembers(voters: machine.settings.initialCluster)
        var origin: String = machine.settings.credentials.map { $0.path + "/members" } ?? "ETCD_INITIAL_CLUSTER"
        if keepsCurrent, let listed = currentMembers(answers) {
            let ordered: [Etcdserverpb.Member] = listed.map(machine.moved).ordered { described($0).name < described($1).name }
            members = RestoredMembers(voters: ordered.filter { !$0.isLearner }.map(described), learners: ordered.filter(\.isLearner).map(described))
            origin = "the current cluster"
        } else if keepsCurrent {
            Terminal.error("Neither this machine nor a running member lists the current members, so those of \(origin) become the voters\n")
        }
        if let unknown = lost.first(where: { $0 == machine.name || !members.names.contains($0) }) {
            let others: String = members.names.filter { $0 != machine.name }.joined(separator: ", ")
            throw .refusal("--without has \(GoText.quote(unknown)), which is none of the other members: \(others)")
        }
        // The survivor may be a learner, or may have been removed.
        if isSurvivor || machine.settings.credentials != nil, let place = members.learners.firstIndex(where: { $0.name == machine.name }) {
            members.voters.append(members.learners.remove(at: place))
        }
        let isAddressTaken: Bool = (members.voters + members.learners).flatMap(\.peerURLs).contains(where: machine.member.peerURLs.contains)
        if isSurvivor, keepsCurrent, !isAddressTaken, !members.names.contains(machine.name) { members.voters.append(machine.member) }
        members = RestoredMembers(
            voters: members.voters.filter { !lost.contains($0.name) }, learners: members.learners.filter { !lost.contains($0.name) })
        let ownURLs: Set<TransportURL> = Set(machine.member.peerURLs)
        guard members.voters.contains(where: { $0.name == machine.name && Set($0.peerURLs) == ownURLs }) else {
            throw .refusal(
                "\(ownEntry) is not a voter of \(origin). Run restore on a voter's machine with --keep-members, or list the new "
                    + "members in ETCD_INITIAL_CLUSTER and omit that flag")
        }
        return members
    }

    /// A running member is better informed than this machine's log, which may be lost or old.
    private func currentMembers(_ answers: [PeerSurvey.Answer]) -> [Etcdserverpb.Member]? {
        let lists: [[Etcdserverpb.Member]] = answers.filter { current == nil || $0.cluster == current?.cluster }.map(\.members).filter { !$0.isEmpty }
        func votes(_ list: [Etcdserverpb.Member]) -> Int { lists.count { $0.map(\.id) == list.map(\.id) } }
        return lists.max { votes($0) < votes($1) } ?? replacement.directories.loggedMembers
    }

    /// A member that has no name yet goes by its address, until it announces its name.
    private func described(_ listed: Etcdserverpb.Member) -> EtcdConfiguration.Member {
        let known: String? = machine.settings.initialCluster.first { $0.peerURLs.contains { listed.peerURLs.contains($0.text) } }?.name
        let usable: String? = [listed.name, known ?? ""].first { !$0.isEmpty && $0 != machine.name }
        let name: String = machine.isOwn(listed) ? machine.name : usable ?? listed.peerURLs.joined(separator: ",")
        return EtcdConfiguration.Member(name: name, peerURLs: listed.peerURLs.compactMap { try? TransportURL($0) })
    }

    // MARK: Undoing

    func putBack(_ name: String) throws(ExitError) {
        if let current, name == Self.name(ofCopyOf: current.cluster) {
            try offline { () throws(ToolError) in try replacement.markFinished() }
            return Terminal.print("\(machine.name) already has the data of cluster \(current.cluster.hex)\n")
        }
        let kept: String = replacement.directories.newestCopy(like: name)
        try offline { () throws(ToolError) in try replacement.prepare(moving: kept) }
        let earlier: (member: MemberID, cluster: ClusterID)? = replacement.directories.owner(ofKeptLog: machine.name, kept)
        if let earlier, isRemoved(earlier) {
            throw .refusal(
                "\(kept) has the data of member \(earlier.member.hex), which its cluster has removed and would reject. To give \(machine.name) that "
                    + "cluster's data, run restore-member \(machine.name)")
        }
        try stop()
        try offline { () throws(ToolError) in try replacement.overruleCurrentData(inKept: kept) }
        try commit("Put back \(kept) on \(machine.name). Run the same command on every other machine that has joined")
        Terminal.print("If a member is still fenced afterwards, run `etcdctl cluster keep` on its machine\n")
    }

    private func isRemoved(_ earlier: (member: MemberID, cluster: ClusterID)) -> Bool {
        if earlier.cluster == current?.cluster { return earlier.member != current?.member }
        let lists: [[Etcdserverpb.Member]] = machine.survey().filter { $0.cluster == earlier.cluster && $0.sender != nil }.map(\.members)
        return !lists.isEmpty && !lists.joined().contains { $0.id == earlier.member.rawValue }
    }

    // MARK: Shared steps

    /// Fails if the member runs on another folder, because it would never get the new data.
    func stop() throws(ExitError) {
        let limit: Instant = Clock.now + admin.wait
        try offline { () throws(ToolError) in try replacement.stopMembers(timeout: admin.wait) }
        while let answer = machine.peers.ask(machine.member.peerURLs).first {
            guard Clock.now < limit else {
                throw .refusal(
                    "a member still answers at \(answer.url.text), but does not use \(machine.settings.dataDirectory). "
                        + "Mount the member's data directory there for etcd-admin too")
            }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }

    func commit(_ result: String) throws(ExitError) {
        let hadData: Bool = replacement.directories.hasData
        RestoreInterruption.enter(.replacing)
        let kept: String = try offline { () throws(ToolError) in try replacement.commit(keepingAs: current.map { Self.name(ofCopyOf: $0.cluster) }) }
        Terminal.print(result + "\n" + (hadData ? KeptCommands.advice(kept) : ""))
    }

    /// Every machine keeps its data under the same name, so that one command undoes a restore on all of them.
    static func name(ofCopyOf cluster: ClusterID) -> String { "cluster-" + cluster.hex }

}
