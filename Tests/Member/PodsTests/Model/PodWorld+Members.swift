/// Stands in for Raft. Running members of one history always reach each other, and elections and replication take no time.
extension PodWorld {
    /// The set of members that run with data of this history.
    func runningMembers(of history: Int) -> Int {
        var members = 0
        for pod in pods {
            guard let disk = pod.runningDisk, disk.history == history else { continue }
            members |= .only(disk.member)
        }
        return members
    }

    /// Elects a leader where a majority runs, and copies the leader's log to its followers.
    mutating func elect(preferring order: [Int]) {
        leader = nil
        let running = podSet { $0.runningDisk != nil }
        var candidates = podSet { $0.runningDisk?.isVoter == true }
        if podSet(where: { $0.runningDisk?.isCopy == true }) != 0 { violation = .oneCluster }
        var led = 0
        while let candidate = newestLog(among: candidates, order), let disk = pods[candidate].disk {
            let followers = running & ~led & podSet { $0.disk?.canFollow(disk) == true }
            let votes = followers & podSet { disk.voters.has($0.disk?.member ?? 0) }
            candidates &= ~Int.only(candidate)
            let wins = votes.nonzeroBitCount * 2 > disk.voters.nonzeroBitCount
            guard wins, !isFenced(candidate) else { continue }
            if leader != nil { violation = .oneCluster }
            leader = candidate
            led |= followers
            candidates &= ~followers
            replicate(disk, to: followers)
        }
        for number in Self.podNumbers { pods[number].process.hasLeader = led.has(number) }
    }

    /// Stands in for `Evidence.missedRecovery`: a member that is not in service yields to a running voter that was forced without it.
    private func isFenced(_ number: Int) -> Bool {
        guard let own = pods[number].disk, !pods[number].process.hasLeader else { return false }
        return pods.compactMap(\.runningDisk).contains { other in
            other.cluster == own.cluster && other.history > own.history && own.voters.has(other.member) && other.removed.has(own.member)
        }
    }

    private func newestLog(among candidates: Int, _ order: [Int]) -> Int? {
        guard candidates != 0 else { return nil }
        var newest: Int?
        var newestLog = 0
        for number in order where candidates.has(number) {
            guard let log = pods[number].disk?.log, log > newestLog else { continue }
            newest = number
            newestLog = log
        }
        return newest
    }

    private mutating func replicate(_ source: Disk, to followers: Int) {
        facts.servedCluster = source.cluster
        facts.acknowledged = source.log
        for number in Self.podNumbers where followers.has(number) {
            guard let member = pods[number].disk?.member else { continue }
            pods[number].disk = source
            pods[number].disk?.member = member
        }
    }

    private mutating func newEntry() -> Int {
        entriesCreated += 1
        return .only(entriesCreated)
    }

    private mutating func newMember(at number: Int) -> Int {
        pods[number].membersCreated += 1
        return (pods[number].membersCreated - 1) * Self.podNumbers.count + number + 1
    }

    /// Commits one entry, if there is a leader. Every entry also stands for a client's acknowledged write.
    mutating func commit(_ change: (inout Disk) -> Void = { _ in }) {
        guard let leader, var disk = pods[leader].disk else { return }
        change(&disk)
        disk.log |= newEntry()
        replicate(disk, to: podSet { $0.process.hasLeader })
    }

    mutating func remove(member: Int) {
        commit { disk in
            disk.voters &= ~Int.only(member)
            disk.learners &= ~Int.only(member)
            disk.removed |= .only(member)
        }
    }

    /// Replaces the earlier member at the pod's address with a new learner.
    mutating func join(_ number: Int) {
        guard let leader, let members = pods[leader].disk?.members else { return }
        for earlier in members.elements where Self.pod(ofMember: earlier) == number { remove(member: earlier) }
        let member = newMember(at: number)
        commit { $0.learners |= .only(member) }
        pods[number].disk = pods[leader].disk
        pods[number].disk?.member = member
    }

    mutating func promote(_ number: Int) {
        guard let member = pods[number].disk?.member else { return }
        commit { disk in
            disk.learners &= ~Int.only(member)
            disk.voters |= .only(member)
        }
    }

    /// Turns the staged cluster into the data of a single voter.
    mutating func installStaged(_ number: Int) {
        guard let staged = pods[number].staged else { return }
        if staged.content == .used { violation = .noEmptyCluster }
        let member = newMember(at: number)
        let entry = newEntry()
        pods[number].disk = Disk(cluster: staged.cluster, member: member, history: entry, log: entry, voters: .only(member))
        pods[number].staged?.content = .used
    }

    mutating func force(_ number: Int) {
        guard var disk = pods[number].disk else { return }
        let losesWrites = facts.acknowledged & ~disk.log != 0
        if losesWrites, !facts.isForceRequested { violation = .noUnrequestedForce }
        guard disk.members != .only(disk.member) else { return }
        disk.history = newEntry()
        disk.log |= disk.history
        disk.removed |= disk.members & ~Int.only(disk.member)
        disk.voters = .only(disk.member)
        disk.learners = 0
        pods[number].disk = disk
    }
}
