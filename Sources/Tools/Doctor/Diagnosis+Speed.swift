import EtcdBase
import EtcdWire
import TextFormats

/// The rules about disks, links and watchers. They use only what happened during the observation.
extension Diagnosis {
    /// Fewer samples than this prove nothing, unless they are extreme.
    private static let samplesMin = 3
    /// As the alerts etcdHighFsyncDurations and etcdHighCommitDurations.
    private static let extremeSyncSeconds = 0.5
    private static let criticalSyncSeconds = 1.0
    private static let commitSecondsMax = 0.25

    // MARK: Disks

    mutating func checkDisks() {
        for member in scraped(for: .disk) {
            let syncs = member.means { ($0[.syncSeconds], $0[.syncs]) }
            let commits = member.means { ($0[.commitSeconds], $0[.commits]) }
            let (sync, commit) = (Self.median(syncs), Self.median(commits))
            var signs: [String] = []
            if sync > limits.syncSeconds, syncs.count >= (sync > Self.extremeSyncSeconds ? 2 : Self.samplesMin) {
                signs.append(
                    "a sync of its log takes \(Self.time(sync)) (median of \(syncs.count) samples; the limit is \(Self.time(limits.syncSeconds)))")
            }
            if commit > Self.commitSecondsMax, commits.count >= Self.samplesMin {
                signs.append("a commit of its database takes \(Self.time(commit)) (the limit is \(Self.time(Self.commitSecondsMax)))")
            }
            let isStalled = member.metrics?[.diskStalled] == 1
            if isStalled {
                signs.append("its disk does not answer")
                failed.insert(member.id)
            }
            if !signs.isEmpty {
                reportDisk(of: member, signs, isStalled || sync > Self.criticalSyncSeconds ? .critical : .warning)
            } else if syncs.count < Self.samplesMin {
                omit(.disk, for: member.id, "too few syncs were seen" + (facts.probeFailure.map { ", and none could be caused: " + $0 } ?? ""))
                if facts.probeFailure == nil { wantsMoreTime = true }
            }
        }
    }

    private mutating func reportDisk(of member: Member, _ signs: [String], _ severity: Finding.Severity) {
        var cure = "Stop other work on that disk, or give the log a faster or dedicated disk (--wal-dir)."
        var commands: [String] = []
        let fast = answering.first {
            $0.votes && Self.median($0.means { ($0[.syncSeconds], $0[.syncs]) }) <= limits.syncSeconds && $0.id != member.id
        }
        if member.id == leader?.id, let fast, let url = member.listed.clientURLs.first {
            cure += " Until then, let \(fast.label) lead."
            commands = ["ETCDCTL_ENDPOINTS=\(url) etcdctl move-leader \(GoText.hex(fast.id))"]
        }
        cure += " See docs/guide/recovery.md, \"A disk stalls or is slow\"."
        suspect(Finding(.slowDisk, severity, [member.id], signs.joined(separator: "; "), cure: cure, commands: commands))
    }

    // MARK: Links

    private struct Link {
        let ends: Set<UInt64>
        let seconds: Double
    }

    /// One finding for all slow links. It names the member that they have in common, if there is one.
    mutating func checkLinks() {
        guard facts.members.count > 1 else { return }
        let measured = probedLinks() + linksOfReads()
        for member in answering where !measured.contains(where: { $0.ends.contains(member.id) }) && !has(.slowDisk, for: member.id) {
            omit(.link, for: member.id, "no round trip to it was measured")
            if member.votes { wantsMoreTime = true }
        }
        var slow: [Link] = []
        for link in measured where link.seconds > limits.roundTripSeconds && !slow.contains(where: { $0.ends == link.ends }) { slow.append(link) }
        guard let first = slow.first else { return }
        var common = slow.reduce(first.ends) { $0.intersection($1.ends) }
        if common.count > 1, let leader { common.remove(leader.id) }
        let trips = slow.map { "\(Self.time($0.seconds)) between \($0.ends.map { labels([$0]) }.ordered().joined(separator: " and "))" }
        let evidence = "a round trip takes \(trips.joined(separator: ", ")) (the limit is \(Self.time(limits.roundTripSeconds)))"
        let cure =
            "Look for loss, congestion or a detour in the network. If the distance is intended, set --heartbeat-interval to the round trip and "
            + "--election-timeout to ten times that on all members" + (facts.isForConsole ? "." : ", and raise this command's --slow-link.")
        suspect(Finding(.slowLink, .warning, common.ordered(), evidence, cure: cure))
    }

    /// The quickest of the members' own probes. One slow probe is only a reason to wait for the next.
    private mutating func probedLinks() -> [Link] {
        var links: [Link] = []
        for member in answering {
            for peer in answering where peer.id != member.id {
                let trips = member.means { ($0[.roundTripSeconds, "To", peer.id], $0[.roundTrips, "To", peer.id]) }
                guard let quickest = trips.min() else { continue }
                if quickest > limits.roundTripSeconds, trips.count == 1 {
                    wantsMoreTime = true
                } else {
                    links.append(Link(ends: [member.id, peer.id], seconds: quickest))
                }
            }
        }
        return links
    }

    /// The official etcd probes only twice a minute. But a linearizable read costs the leader a round trip to a quorum, and a follower
    /// one more to the leader (Raft thesis §6.4). A slow disk delays such reads too.
    private func linksOfReads() -> [Link] {
        func cost(_ member: Member) -> Double? {
            guard member.reads.count >= Self.samplesMin, !has(.slowDisk, for: member.id) else { return nil }
            return member.reads.map(\.value).min().flatMap { read in member.statusSeconds.min().map { read - $0 } }
        }
        guard let leaderID = leader?.id ?? answering.compactMap(\.status?.leader).first(where: { id in voters.contains { $0.id == id } }),
            !has(.slowDisk, for: leaderID)
        else { return [] }
        let ofLeader = leader.flatMap(cost)
        let isQuorumSlowed = voters.contains { has(.slowDisk, for: $0.id) }
        return answering.filter { $0.id != leaderID }.compactMap { member in
            guard let own = cost(member) else { return nil }
            let shared = ofLeader ?? own / 2
            return Link(ends: [member.id, leaderID], seconds: isQuorumSlowed ? own - shared : max(own - shared, shared))
        }
    }

    // MARK: Watchers

    /// A steady rise counts from this many new watchers.
    private static let watcherGrowthMin = 200.0
    private static let slowWatchersMax = 100.0

    mutating func checkWatchers() {
        for member in scraped(for: .watchers) {
            let counts = member.scrapes.compactMap { $0.value[.watchers] }
            guard let first = counts.first, let last = counts.last else { continue }
            let steps = zip(counts, counts.dropFirst()).map { $1 - $0 }
            let isSteady = steps.count >= Self.samplesMin && steps.allSatisfy { $0 >= 0 } && steps.count { $0 > 0 } * 4 >= steps.count * 3
            if isSteady, last - first >= Self.watcherGrowthMin / 4 { wantsMoreTime = true }
            let rise = "rose from \(Self.count(first)) to \(Self.count(last)) in \(Self.time(facts.seconds)) and never fell"
            let slow = member.scrapes.map { $0.value[.slowWatchers] ?? 0 }.min() ?? 0
            if last >= limits.watchers {
                let evidence = "\(Self.count(last)) watchers are open (the limit is \(Self.count(limits.watchers)))"
                findings.append(leak(at: member, evidence + (isSteady ? "; their number " + rise : "")))
            } else if isSteady, last - first >= Self.watcherGrowthMin {
                suspect(leak(at: member, "the number of watchers " + rise))
            } else if slow >= Self.slowWatchersMax {
                let evidence = "at least \(Self.count(slow)) of \(Self.count(last)) watchers were behind throughout \(Self.time(facts.seconds))"
                let cure = "Their clients are not reading the events. Have them read or cancel their watches. " + Self.whoWatches
                suspect(Finding(.slowWatchers, .warning, [member.id], evidence, cure: cure))
            }
        }
    }

    private static let whoWatches = "See docs/guide/monitoring.md, \"Find a heavy client\"."

    private func leak(at member: Member, _ evidence: String) -> Finding {
        let most = member.metrics?.series[.clientWatches]?.max { $0.value < $1.value }
        let holder = most.flatMap { series in series.label("client").map { "; \($0) holds \(Self.count(series.value))" } } ?? ""
        let cure = "A client opens watches and does not cancel them. Restart the client to free them, and then fix it. " + Self.whoWatches
        let commands = most == nil ? [] : commands(toListWatchesOf: member)
        return Finding(.leakingWatchers, .warning, [member.id], evidence + holder, cure: cure, commands: commands)
    }
}
