import EtcdBase
import Membership

/// Decides the next step of a member's start from its settings and from what it has found so far. `MemberStart` asks and waits, and `Bootstrap`
/// works on the files.
///
/// A member that has lost its data has forgotten its votes and what it acknowledged. Two such members could outvote the third, and begin the
/// cluster anew without its data (etcd issue 12227). Silence proves nothing, so a member founds a cluster only with every initial member's answer.
package struct StartRule {
    private let settings: StartSettings
    private let facts: StartFacts

    /// A member with data may be the last one that is left, so `--join-when-added` lets it start if no other has answered for this long.
    private static let silenceMax: Interval = .seconds(10)

    package init(_ settings: StartSettings, _ facts: StartFacts) {
        self.settings = settings
        self.facts = facts
    }

    package var next: StartStep {
        guard facts.isLocked else { return stepForSetup ?? stepForAddition ?? stepForRestore }
        if facts.isRejoining { return .act(.rejoin) }
        if facts.wasEmpty, facts.data.hasData { return .refuse(.dataAppeared) }
        guard facts.data.hasLog else { return stepWithoutLog }
        guard settings.isForced else { return .act(.resume) }
        return .act(facts.mayForce.map { $0 ? .force : .resume } ?? .checkForce)
    }

    /// Whether this answer to `.addition` or `.founders` makes the other answers unnecessary.
    package func isSettled(by answer: MembersAnswer) -> Bool {
        guard let cluster = facts.initialCluster else { return answer.members.contains(where: isOwn) }
        return answer.showsRunning(cluster.id) || refusal(by: answer, cluster) != nil
    }

    /// A member has no name before it has started, and its address may be changed later.
    package func isOwn(_ member: MemberRecord) -> Bool { member.name == settings.name || member.peerURLs.contains(where: settings.peerURLs.contains) }

    /// The current members of the cluster that has added this member. Nil if it is an initial member, or was not found in a list.
    package var membersAfterAddition: [MemberRecord]? {
        listing.flatMap { $0.members.contains { $0.id == settings.initialID } ? nil : $0.members }
    }

    package var joinsByList: Bool { settings.source != .runningCluster && (settings.isExisting || membersAfterAddition != nil) }

    // MARK: Before the directory is locked

    /// A member that `etcd-admin` manages never founds a cluster, because it cannot tell a new machine from one that has lost its disk.
    private var stepForSetup: StartStep? {
        // The files mean nothing while a restore replaces them.
        if facts.lastWait == .restore, facts.restore == .running { return .wait(.restore) }
        guard settings.awaitsSetup else { return nil }
        // `etcd-admin` may have changed the settings.
        if facts.lastWait == .restore { return .restart }
        let wait = StartWait.setup(admin: settings.adminCommand, member: settings.hasCredentials ? settings.name : nil)
        guard facts.lastWait != nil else { return settings.hasCredentials && facts.data.hasLog ? nil : .wait(wait) }
        return facts.hasCredentials && facts.data.hasLog && facts.restore != .running ? .restart : .wait(wait)
    }

    private var listing: MembersAnswer? { facts.additionAnswers?.first { $0.members.contains(where: isOwn) } }

    /// The directory stays unlocked during this wait, so a restore does not count the member, and the data of an earlier cluster reaches nobody.
    private var stepForAddition: StartStep? {
        guard settings.joinsWhenAdded, !settings.isForced, settings.isExisting || !facts.data.hasLog, listing == nil else { return nil }
        guard let answers = facts.additionAnswers else { return .ask(.addition) }
        let other = answers.first { !$0.members.isEmpty }
        let hasOtherSettings = settings.initialID != nil && other?.isWaiting == true
        let denial = other.map { "\($0)" + (hasOtherSettings ? ", which waits too because the settings differ," : "") } ?? facts.lastWait?.denial
        if let denial { return .wait(facts.data.hasLog ? .leftover(denial: denial) : .addition(denial: denial)) }
        guard facts.data.hasLog else { return settings.initialID == nil ? .wait(.addition(denial: nil)) : nil }
        return facts.elapsed < Self.silenceMax ? .wait(.confirmation) : nil
    }

    private var stepForRestore: StartStep {
        switch facts.restore {
        case .none: .act(.lock)
        case .running: .wait(.restore)
        case .interrupted(let file, let kept): .refuse(.interruptedRestore(file: file, kept: kept))
        }
    }

    // MARK: A member without a log

    private var stepWithoutLog: StartStep {
        if facts.data.hasData, let step = stepForDatabase { return step }
        // Whoever forces a cluster has data, and has named the wrong directory. An empty cluster would take the place of theirs.
        if settings.isForced { return .refuse(.nothingToForce) }
        if settings.awaitsSetup { return .refuse(.logDisappeared) }
        if let place = facts.place { return .act(facts.data.hasData ? .putAside : .join(place)) }
        if let cluster = facts.initialCluster { return joinsByList ? .ask(.place(cluster)) : stepForFounder(of: cluster) }
        guard settings.source == .runningCluster else { return .ask(.initialCluster) }
        return facts.obstacle.map { .wait(.cluster(obstacle: $0)) } ?? .ask(.announcement)
    }

    /// A recipe that wipes a member by the names of etcd's files leaves our database behind. That looks the same as a lost log, so the member needs
    /// another sign that the wipe was meant. Nil if it has that sign.
    private var stepForDatabase: StartStep? {
        let refusal = StartRefusal.databaseWithoutLog(facts.data.hasOwnDatabase ? settings.paths.database : settings.paths.goDatabase)
        guard !facts.data.hasGoDatabase, !settings.isForced, joinsByList else { return .refuse(refusal) }
        guard let isAwaited = facts.isAwaited else { return .ask(.whetherAwaited) }
        return isAwaited ? nil : .refuse(refusal)
    }

    private func stepForFounder(of cluster: InitialCluster) -> StartStep {
        guard let answers = cluster.others.isEmpty ? [] : facts.founderAnswers else { return .ask(.founders(cluster)) }
        if let refusal = answers.lazy.compactMap({ refusal(by: $0, cluster) }).first { return .refuse(refusal) }
        // The list of a running cluster would have shown that this member has run in it.
        if answers.contains(where: { $0.showsRunning(cluster.id) }) { return .act(.found(cluster)) }
        // A member that has only just started lists nobody yet.
        let answered = answers.filter { !$0.members.isEmpty }.map(\.url)
        let silent = cluster.others.filter { !$0.peerURLs.contains(where: answered.contains) }
        if let other = otherCluster(among: answers, silent: silent, own: cluster.id) { return .wait(.otherCluster(other, own: cluster.id)) }
        guard !silent.isEmpty else { return .act(.found(cluster)) }
        return .wait(.founders(silent: silent, rest: cluster.members.filter { !silent.contains($0) }, answers))
    }

    /// A member with data comes first. It counts also while it is silent, as during a rolling restart of its cluster.
    private func otherCluster(among answers: [MembersAnswer], silent: [MemberRecord], own: ClusterID) -> MembersAnswer? {
        let others = answers.filter { $0.clusterID ?? own != own }
        if let holder = others.first(where: { !$0.isWaiting }) { return holder }
        guard case .otherCluster(var earlier, _) = facts.lastWait, !earlier.isWaiting, silent.contains(where: { $0.peerURLs.contains(earlier.url) })
        else { return others.first }
        earlier.failure = answers.first { $0.url == earlier.url }?.failure
        return earlier
    }

    private func refusal(by answer: MembersAnswer, _ cluster: InitialCluster) -> StartRefusal? {
        // A member's ID follows from its peer URLs and the token, so it shows the same cluster even if `--initial-cluster` has changed since.
        let known = answer.members.first { $0.id == cluster.me.id }
        if known?.clientURLs.isEmpty == false { return .alreadyBootstrapped(cluster.me, answer) }
        guard let id = answer.clusterID, !answer.members.isEmpty else { return nil }
        guard id != cluster.id else { return known == nil ? .removed(cluster.me, answer) : nil }
        // A restore changes the cluster's ID, although nobody has changed the members' settings.
        let mayBeOwn = settings.joinsWhenAdded || answer.members.contains { RestoredIdentity.isRestored($0.id, at: $0.peerURLs, in: id) }
        guard mayBeOwn, let place = answer.members.first(where: { $0.peerURLs.contains(where: cluster.me.peerURLs.contains) }) else { return nil }
        return .addressInOtherCluster(name: place.name.isEmpty ? cluster.me.name : place.name, answer)
    }
}
