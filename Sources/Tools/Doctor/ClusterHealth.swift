import EtcdBase
import EtcdWire
import TextFormats

/// What the members have answered, by member id. The ids come from the answers' headers, because an address may lead to any member.
package struct ClusterAnswers {
    package var clusterID: UInt64 = 0
    package var members: [Etcdserverpb.Member] = []
    package var statuses: [UInt64: Etcdserverpb.StatusResponse] = [:]
    /// Those that have answered anything.
    package var reached: Set<UInt64> = []
    /// Those that have answered a linearizable read: a quorum follows their leader, and they have applied what was committed before.
    package var confirmed: Set<UInt64> = []
    /// The ids in the member list that each of those has answered with.
    package var lists: [UInt64: Set<UInt64>] = [:]
    /// What each of those calls itself in that list. Processes that share an id differ in it.
    private var selves: [UInt64: Set<String>] = [:]
    /// Why a member has given no status.
    package var failures: [UInt64: String] = [:]
    /// Those that have said that another site has taken over.
    package var shutOut: Set<UInt64> = []
    /// The commit index in the first answer of a leader. Under load, a later one would make the others look behind.
    package var committed: UInt64?

    package init(clusterID: UInt64 = 0, committed: UInt64? = nil) {
        self.clusterID = clusterID
        self.committed = committed
    }

    /// For the answer to a linearizable read.
    package mutating func note(_ listed: [Etcdserverpb.Member], by id: UInt64) {
        lists[id] = Set(listed.map(\.id))
        guard let own = listed.first(where: { $0.id == id }), !own.clientURLs.isEmpty else { return }
        selves[id, default: []].insert("\(own.name) at \(own.clientURLs.joined(separator: ","))")
    }

    /// Nil unless two clusters answer under one id, as after `--force-new-cluster` while the others still ran. Each has confirmed a read under a leader of
    /// its own, and one does not list the other.
    package var split: (sides: [UInt64], text: String)? {
        if let (id, names) = selves.first(where: { $0.value.count > 1 }) {
            let text: String =
                "\(names.count) clusters have the id \(GoText.hex(clusterID)), and all accept writes, as after a restore without --initial-cluster, or with a copy: "
                + names.ordered().joined(separator: "; ")
            return ([id], text)
        }
        let leaders: [Etcdserverpb.StatusResponse] = confirmed.ordered().compactMap { statuses[$0] }.filter { $0.leader != 0 }
        if let old = leaders.min(by: { $0.raftTerm < $1.raftTerm }), let new = leaders.max(by: { $0.raftTerm < $1.raftTerm }),
            old.relation(to: new) == .superseded, members.contains(where: { !$0.site.isEmpty })
        {
            let text: String =
                "the site of member \(GoText.hex(new.leader)) has taken over, and that of member \(GoText.hex(old.leader)) has not heard of it: both "
                + "accept writes"
            return ([old.leader, new.leader], text)
        }
        for (one, listed) in lists.ordered(by: { $0.key < $1.key }) {
            guard let leader = statuses[one]?.leader, leader != 0 else { continue }
            for other in lists.keys.ordered() where !listed.contains(other) {
                guard let second = statuses[other]?.leader, second != 0, !listed.contains(second) else { continue }
                let text: String =
                    "two clusters have the id \(GoText.hex(clusterID)), and both accept writes: member \(GoText.hex(leader)) leads one and member "
                    + "\(GoText.hex(second)) the other"
                return ([one, other], text)
            }
        }
        guard !splitReports.isEmpty else { return nil }
        return (splitReports.map(\.member), "two clusters have the id \(GoText.hex(clusterID)), and both accept writes")
    }

    /// The members that report split brain themselves, each with its description of the other side.
    var splitReports: [(member: UInt64, otherSide: String)] {
        let prefix: String = Etcdserverpb.StatusResponse.splitBrain
        return statuses.ordered { $0.key < $1.key }.compactMap { member, status in
            status.errors.first { $0.hasPrefix(prefix) }.map { (member, String($0.dropFirst(prefix.count))) }
        }
    }

    /// The split ends when the link between the sites is repaired. Members that report split brain already reach each other.
    var isSplitBetweenSites: Bool { splitReports.isEmpty && members.contains { !$0.site.isEmpty } }

    package var cureForSplit: String {
        guard isSplitBetweenSites else { return Self.cureForForcedSplit }
        return
            "Keep clients away from the old site, and repair the link between the sites, which fences the "
            + "old site. See docs/reference/sites.md, \"The old site is fenced\"."
    }

    private static let cureForForcedSplit: String =
        "This is split brain: each side may have writes that the other lacks. Save a snapshot of each side, and stop the side that you give up. "
        + "If one side is a test copy, correct its addresses instead. See docs/reference/histories.md, \"Split brain\"."
}

/// Decides which members are healthy, how many voters may still fail, and whether one may be stopped. Leaves the asking to its callers.
///
/// A member that does not answer may be dead or only out of the caller's reach. Its health is unknown, and it never counts as healthy.
package struct ClusterHealth {
    package enum Role: String { case leader, voter, learner }
    package enum Health: String { case healthy, unhealthy, unknown }

    package struct Member {
        package let id: UInt64
        package let name: String
        package let site: String
        package let role: Role
        package let isReachable: Bool
        /// Nil: not known.
        package var isCaughtUp: Bool?
        package var health = Health.unknown
        package var problems: [String] = []
        package var rollback: String = ""

        package var votes: Bool { role != .learner }
        package var label: String { name.isEmpty ? GoText.hex(id) : name }
    }

    package struct Verdict: Equatable {
        package let canStop: Bool
        package let reason: String
    }

    /// For members that have answered no linearizable read, which most learners refuse.
    static let lagEntriesMax: UInt64 = 1000

    package let clusterID: UInt64
    package let members: [Member]
    /// A quorum has confirmed a read. That can be known although most members are out of reach.
    package let hasQuorum: Bool
    private let listed: [Etcdserverpb.Member]
    private let leaderStatus: Etcdserverpb.StatusResponse?

    package init(_ answers: ClusterAnswers) {
        clusterID = answers.clusterID
        hasQuorum = !answers.confirmed.isEmpty
        let witnesses = answers.statuses.filter { answers.confirmed.contains($0.key) }.values
        let leader = witnesses.filter { $0.leader != 0 }.max { $0.raftTerm < $1.raftTerm }?.leader
        var (answers, status): (ClusterAnswers, Etcdserverpb.StatusResponse?) = (answers, leader.flatMap { answers.statuses[$0] })
        for (position, standby) in (status?.standbys ?? []).enumerated() {
            if standby.shutOut {
                answers.shutOut.insert(standby.id)
            } else if answers.shutOut.contains(standby.id) {
                status?.standbys[position].shutOut = true
            }
        }
        (listed, leaderStatus) = (answers.members, status)
        members = answers.members.map { Self.judge($0, leads: $0.id == leader, answers) }
    }

    /// `stopped`: as if that member did not work.
    package func sites(without stopped: UInt64 = 0) -> SiteHealth {
        var status: Etcdserverpb.StatusResponse? = leaderStatus
        status?.standbys.removeAll { $0.id == stopped }
        // Without a quorum nobody is healthy.
        let failed: [Member] = members.filter {
            $0.id == stopped || (hasQuorum ? $0.health != .healthy : !$0.isReachable || $0.problems == [Self.shutOut])
        }
        return SiteHealth(listed, failed: Set(failed.map(\.id)), hasQuorum: hasQuorum, leader: status)
    }

    private static let shutOut: String = "shut out"

    package var voters: [Member] { members.filter(\.votes) }
    package var quorum: Int { Self.quorum(of: voters.map(\.name), serves: hasQuorum) }
    package func voters(_ health: Health) -> Int { voters.count { $0.health == health } }
    /// How many of the healthy voters may fail, so that the rest is still a quorum.
    package var mayFail: Int { hasQuorum ? max(0, voters(.healthy) - quorum) : 0 }

    /// A cluster that serves before its second voter has started, and so has a name, does that without it.
    static func quorum(of names: [String], serves: Bool) -> Int { serves && names.count == 2 && names.contains("") ? 1 : names.count / 2 + 1 }

    package static let noQuorum = "no member that answers has a quorum"

    /// Whether a healthy quorum is left without `member`.
    package func verdict(onStopping member: Member) -> Verdict {
        guard hasQuorum else { return Verdict(canStop: false, reason: Self.noQuorum) }
        guard member.votes else { return Verdict(canStop: true, reason: "it is a learner, and the cluster has a quorum") }
        let others = voters.filter { $0.id != member.id }
        let healthy = others.count { $0.health == .healthy }
        let count = "\(healthy) of \(voters.count) voters would be left healthy, and a quorum needs \(quorum)"
        guard healthy < quorum else { return Verdict(canStop: true, reason: count) }
        let faults = others.filter { $0.health != .healthy }.map { "; \($0.label): \($0.problems.joined(separator: ", "))" }
        let isCertain = others.count { $0.health != .unhealthy } < quorum
        return Verdict(canStop: false, reason: (isCertain ? "" : "as far as is known, ") + count + faults.joined())
    }

    /// The members that `text` names: the one with that hexadecimal id, and those with that name.
    package func members(called text: String) -> [Member] {
        let id = try? GoText.uint(text, radix: 16)
        return members.filter { $0.id == id || !text.isEmpty && $0.name == text }
    }

    private static func judge(_ listed: Etcdserverpb.Member, leads: Bool, _ answers: ClusterAnswers) -> Member {
        let role: Role = listed.isLearner ? .learner : leads ? .leader : .voter
        var member = Member(id: listed.id, name: listed.name, site: listed.site, role: role, isReachable: answers.reached.contains(listed.id))
        guard !answers.shutOut.contains(listed.id) else {
            (member.health, member.problems) = (.unhealthy, [shutOut])
            return member
        }
        guard let status = answers.statuses[listed.id] else {
            let hasStarted = member.isReachable || !listed.name.isEmpty || !listed.clientURLs.isEmpty
            member.health = hasStarted ? .unknown : .unhealthy
            member.problems = [hasStarted ? answers.failures[listed.id] ?? "no answer" : "was added and has not started"]
            return member
        }
        (member.problems, member.rollback) = (status.errors.map(problem), status.rollback)
        if status.leader == 0, !member.problems.contains("no leader") { member.problems.append("no leader") }
        let lag = answers.committed.map { $0 - min($0, status.raftAppliedIndex) }
        if answers.confirmed.contains(listed.id) {
            member.isCaughtUp = true
        } else if let lag, lag > lagEntriesMax {
            member.isCaughtUp = false
            member.problems.append("\(lag) entries behind")
        } else if member.votes {
            if member.problems.isEmpty { member.problems = ["answers no linearizable read"] }
        } else if lag != nil, status.leader != 0 {
            member.isCaughtUp = true
        }
        guard member.problems.isEmpty else {
            member.health = .unhealthy
            return member
        }
        if member.isCaughtUp == nil { member.problems = ["no leader to compare it with"] } else { member.health = .healthy }
        return member
    }

    /// An error of a status, for people.
    private static func problem(_ error: String) -> String {
        guard let alarm = alarm(error) else { return String(error.trimmingPrefix("etcdserver: ")) }
        return "alarm \(alarm.kind)" + (alarm.member.map { " of \(GoText.hex($0))" } ?? "")
    }

    /// Nil for other errors of a status. An alarm comes as "memberID:10276657743932975437 alarm:NOSPACE ".
    package static func alarm(_ error: String) -> (member: UInt64?, kind: String)? {
        let words = error.split(separator: " ")
        func value(_ name: String) -> Substring? { words.first { $0.hasPrefix(name) }?.dropFirst(name.count) }
        return value("alarm:").map { (value("memberID:").flatMap { UInt64($0) }, String($0)) }
    }
}
