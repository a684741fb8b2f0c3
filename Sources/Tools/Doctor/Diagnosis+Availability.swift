import EtcdBase
import EtcdWire
import TextFormats

/// The rules about the quorum, and about members that are down, cut off or behind.
extension Diagnosis {
    /// A member lags if it has not applied what the leader had committed this long before.
    private static let lagSecondsMax = 2.0

    mutating func checkAvailability() {
        // A member may have failed too recently to count as silent, or for its peers' counters to show it.
        if facts.members.contains(where: { $0.answeredAt ?? .infinity < facts.seconds - Self.silenceSeconds / 2 }) { wantsMoreTime = true }
        guard !facts.members.allSatisfy(isShutOut) else { return }
        // Their cluster goes on elsewhere, so no quorum is to be brought back here.
        guard answering.isEmpty || !answering.allSatisfy({ has(.fenced, for: $0.id) }) else { return }
        let silent = facts.members.filter { member in !answering.contains { $0.id == member.id } && !isShutOut(member) }
        if let failure = facts.listFailure {
            omit(.availability, for: nil, "without the member list, members are shown by ID, and all are treated as voters: " + failure)
        }
        checkForcedCluster()
        guard hasQuorum else { return reportNoQuorum(silent) }
        var down: [Member] = []
        for member in silent where judgeSilent(member) { down.append(member) }
        for member in answering where !isShutOut(member) { checkProgress(member) }
        failed.formUnion(down.map(\.id))
        let working = voters.count { !failed.contains($0.id) }
        let quorum = ClusterHealth.quorum(of: voters.map(\.listed.name), serves: true)
        let count = "\(working) of \(voters.count) voters work, and a quorum needs \(quorum): the next failure stops all writes"
        let isLast = working <= quorum && quorum > 1 && facts.listFailure == nil
        for member in down where !(isLast && member.votes) { suspect(absence(.memberDown, .warning, [member], "")) }
        if isLast { reportNoTolerance(down.filter(\.votes), count) }
    }

    /// A forced cluster of one answers like a healthy one.
    private mutating func checkForcedCluster() {
        if let finding = splitBrainFinding() { return suspect(finding) }
        guard voters.count == 1, let only = voters.first, only.metrics?[.forcedNewCluster] == 1 else { return }
        let evidence = "it was started with --force-new-cluster and the cluster has 1 voter, whose failure stops the cluster"
        let cure =
            "Make sure that the former members stay stopped, and remove that setting. Then add members with empty data directories. "
            + "See docs/reference/recovery-details.md, \"Forced starts\"."
        findings.append(Finding(.forcedCluster, .warning, [only.id], evidence, cure: cure))
    }

    /// A linearizable read proves it. If the caller may not read, the members' word has to do.
    var hasQuorum: Bool {
        facts.members.contains { member in
            guard member.status?.leader != 0 else { return false }
            if let read = member.reads.last { return read.at >= facts.seconds - 2 * Self.silenceSeconds }
            return member.votes && member.failures[.read] != nil && member.status != nil
        }
    }

    private mutating func reportNoQuorum(_ silent: [Member]) {
        wantsMoreTime = true
        for member in silent { omitAll(for: member, silence(of: member)) }
        omit(.lag, for: nil, "there is no quorum")
        let present = answering.count(where: \.votes)
        let quorum = voters.count / 2 + 1
        let effect = "no member has answered a linearizable read; \(present) of \(voters.count) voters answer, and a quorum needs \(quorum)"
        if present >= quorum, let cause = findings.firstIndex(where: { !failed.isDisjoint(with: $0.members) }) {
            return findings[cause].evidence += "; there is no quorum: " + effect
        }
        // The finding `fenced` has the cause and the fix.
        guard voters.count(where: { !has(.fenced, for: $0.id) }) >= quorum else { return }
        let missing = silent.filter(\.votes)
        let cure =
            missing.isEmpty
            ? "The voters run but do not agree. Check the peer ports between them, their peer certificates, and whether their disks answer."
            : "Start the missing members with their data; if they are running, check their peer "
                + "ports and certificates. No acknowledged write is lost that way. "
                + (sites.standbys.isEmpty
                    ? "Only if a majority can never come back, restore the cluster from the data directory of a surviving member."
                    : "If their site is lost, force a failover to the standby (docs/reference/sites.md).")
        let evidence = effect + missing.map { "; \($0.label): \(silence(of: $0))" }.joined()
        let commands = missing.flatMap(self.commands(toStart:)) + ["etcdctl cluster status"]
        findings.append(
            Finding(
                .noQuorum, .critical, missing.map(\.id), evidence, cure: cure + " See docs/guide/recovery.md, \"No leader\".", commands: commands))
    }

    private mutating func reportNoTolerance(_ down: [Member], _ count: String) {
        if !down.isEmpty { return suspect(absence(.noTolerance, .critical, down, count + "; ")) }
        let lost = failed.filter { id in voters.contains { $0.id == id } }
        guard let cause = findings.firstIndex(where: { !lost.isDisjoint(with: $0.members) }) else {
            let cure = "Add a third voter: two voters tolerate no more failures than one. See docs/guide/cluster.md, \"Add a member\"."
            return findings.append(Finding(.noTolerance, .warning, [], count, cure: cure))
        }
        findings[cause].severity = .critical
        findings[cause].evidence += "; no tolerance is left: " + count
    }

    // MARK: Members that do not answer

    /// Whether the member is down, as opposed to out of the caller's reach or shut out by a certificate.
    private mutating func judgeSilent(_ member: Member) -> Bool {
        let isHeard = isHeardByPeers(member)
        let reason = isHeard == true ? "its peers hear it, but it is unreachable from here: " + silence(of: member) : silence(of: member)
        omitAll(for: member, reason)
        guard let isHeard else {
            omit(.availability, for: member.id, reason)
            wantsMoreTime = true
            return false
        }
        // A member announces its client URLs through the log. One that the leader rejects is heard too, because it asks for votes.
        if isHeard, member.listed.clientURLs.isEmpty, facts.listFailure == nil {
            failed.insert(member.id)
            let evidence: String = "it runs, but does not follow the leader: after \(Self.time(facts.seconds)), it has announced no client URL"
            let cure: String =
                "The logs of the leader and of this member report why. If it has other data than its peers, restore it in the same way or replace "
                + "it. See docs/reference/recovery-details.md, \"Members were restored differently\"."
            let logs: [String] = ((leader.map { [$0] } ?? []) + [member]).flatMap(commands(forLogOf:))
            suspect(Finding(.memberCutOff, .warning, [member.id], evidence, cure: cure, commands: logs))
        }
        guard !isHeard, has(.certificateExpired, for: member.id) else { return !isHeard }
        failed.insert(member.id)
        return false
    }

    private mutating func omitAll(for member: Member, _ reason: String) {
        omit(.disk, .link, .lag, .space, .hashes, .watchers, .clock, .version, for: member.id, reason)
    }

    /// Nil if nothing tells.
    private mutating func isHeardByPeers(_ member: Member) -> Bool? {
        if Self.hasNotStarted(member) { return false }
        // A follower answers every heartbeat, and a leader sends them. The connection to a frozen member stays open for seconds.
        let witnesses = leader.map { [$0] } ?? answering
        var isCounted = false
        for witness in witnesses where witness.status?.leader == witness.id || witness.status?.leader == member.id {
            let recent = witness.scrapes.filter { $0.at >= facts.seconds - Self.silenceSeconds }.map { $0.value[.receivedBytes, "From", member.id] }
            guard recent.count > 1 else { continue }
            if recent.first != recent.last { return true }
            isCounted = true
        }
        if isCounted { return false }
        wantsMoreTime = true
        if answering.contains(where: { $0.status?.leader == member.id }) { return true }
        let pages = answering.compactMap(\.metrics)
        return pages.isEmpty ? nil : pages.contains { $0[.activePeers, "Remote", member.id] ?? 0 > 0 }
    }

    private static func hasNotStarted(_ member: Member) -> Bool { member.listed.name.isEmpty && member.listed.clientURLs.isEmpty }

    private func silence(of member: Member) -> String {
        Self.hasNotStarted(member) ? "it was added and has not started" : member.failures[.status] ?? "its address is not known"
    }

    private func absence(_ name: Finding.Name, _ severity: Finding.Severity, _ members: [Member], _ lead: String) -> Finding {
        let evidence = members.map { "\($0.label) is down, and its peers have not heard from it (\(silence(of: $0)))" }.joined(separator: "; ")
        guard !members.allSatisfy(Self.hasNotStarted) else {
            let urls: String = members.flatMap(\.listed.peerURLs).joined(separator: ", ")
            let cure: String = "Start it at \(urls). If that address is wrong, correct it with member update, or remove the member."
            let removals: [String] = members.map { "# Only if it will never start: etcdctl member remove \(GoText.hex($0.id))" }
            return Finding(name, severity, members.map(\.id), lead + evidence, cure: cure, commands: members.flatMap(commands(toStart:)) + removals)
        }
        guard !members.allSatisfy(\.waitsWithoutData) else {
            let cure = "It runs without data. Check that its volume is mounted; otherwise follow the advice in its log."
            return Finding(name, severity, members.map(\.id), lead + evidence, cure: cure, commands: members.flatMap(commands(forLogOf:)))
        }
        let cure =
            "Start it with its data; if it is running, check whether it is frozen or cut off. If it cannot come back, remove it "
            + "and add a new member (docs/guide/recovery.md, \"Replace a member\"). \(Advice.keepData)."
        return Finding(
            name, severity, members.map(\.id), lead + evidence, cure: cure, commands: members.flatMap(commands(toStart:)))
    }

    // MARK: Members that answer

    private mutating func checkProgress(_ member: Member) {
        let behind = lag(of: member)
        let hasLeader = member.status?.leader != 0
        if hasLeader, behind == nil, leader == nil { omit(.lag, for: member.id, "the leader is out of reach from here") }
        if let behind, behind.seconds > Self.lagSecondsMax / 8 { wantsMoreTime = true }
        guard !hasLeader || behind?.seconds ?? 0 >= Self.lagSecondsMax else { return }
        guard hasLeader || isLedWithout(member) else {
            wantsMoreTime = true
            return omit(.availability, for: member.id, "it lost its leader at the end of the observation, and no member has named one since")
        }
        failed.insert(member.id)
        guard !has(.slowDisk, .slowLink, .certificateExpired, for: member.id) else { return }
        let distance = behind.map { "it lags \($0.entries) entries and at least \(Self.time($0.seconds)) behind the leader" }
        guard hasLeader else {
            let evidence = "it knows no leader, although the others have one" + (distance.map { "; " + $0 } ?? "")
            return suspect(
                Finding(.memberCutOff, .warning, [member.id], evidence, cure: cure(forBehind: member), commands: commands(forLogOf: member)))
        }
        suspect(Finding(.memberLagging, .warning, [member.id], distance ?? "", cure: cure(forBehind: member), commands: commands(forLogOf: member)))
    }

    /// Whether another member has had a leader since this one lost its own. Older answers may come from a majority that has failed since.
    private func isLedWithout(_ member: Member) -> Bool {
        let states: [DoctorFacts.Sample<Etcdserverpb.StatusResponse>] = member.states
        guard let led = states.last(where: { $0.value.leader != 0 }), let lost = states.first(where: { $0.at > led.at }) else { return true }
        return facts.members.contains { other in other.states.last.map { $0.value.leader != 0 && $0.at >= lost.at } ?? false }
    }

    /// Compares with the leader's earlier samples only, so that load alone makes nobody look behind. Nil: it is not behind.
    private func lag(of member: Member) -> (entries: UInt64, seconds: Double)? {
        guard let last = member.states.last, let leader else { return nil }
        let missed = leader.states.filter { $0.at <= last.at && $0.value.raftIndex > last.value.raftAppliedIndex }
        guard let first = missed.first, let newest = missed.last else { return nil }
        return (newest.value.raftIndex - last.value.raftAppliedIndex, last.at - first.at)
    }

    private func cure(forBehind member: Member) -> String {
        if member.metrics?.labels(.status, "status") == ["fenced"] {
            return "It is fenced, because another history of the cluster has taken precedence. "
                + "See docs/reference/histories.md, \"A member is fenced\"."
        }
        if member.metrics?[.databaseLost] == 1 {
            return "It has lost its database and waits for the leader's. Check its disk. "
                + "See docs/guide/recovery.md, \"The database file is damaged\"."
        }
        // A member announces its client URLs through the log, so a listed one has had entries.
        let hasLostData: Bool = !member.listed.clientURLs.isEmpty && member.status?.raftTerm == 0 && member.status?.raftAppliedIndex == 0
        if hasLostData {
            return "It has lost its data: it has served before, and its log is empty now. The other members reject it. Put its data directory back, "
                + "or replace the member. See docs/guide/recovery.md, \"Replace a member\"."
        }
        if member.metrics?[.otherOrigins] ?? 0 > 0 {
            return "It has other data than its peers; its log says how. "
                + "See docs/reference/recovery-details.md, \"Members were restored differently\"."
        }
        let urls = member.listed.peerURLs.joined(separator: ", ")
        return "Check the network between its peers and \(urls) in both directions, its peer certificate, and whether its disk or "
            + "processor is saturated. It catches up by itself once the cause is gone; its log reports what is failing."
    }
}
