import EtcdBase
import EtcdWire
import Membership

/// Decides from the members' answers whether a site may take over, who leads it, and what is lost.
package struct TakeoverPlan: Sendable {
    package enum Verdict: Sendable {
        case begin(TakeoverPlan)
        /// The site has the voters and a leader.
        case done
        /// The reason may pass within moments.
        case wait(String)
        case refuse(String)
    }

    /// The member with the newest log.
    package let leader: MemberID
    package let order: Sitepb.Order
    /// For the person who decides.
    package let text: String

    /// `states`: of the members that have answered. A member that has heard a leader within `silenceMin` still has one.
    package static func judge(
        _ site: String, _ membership: Membership, _ states: [MemberID: Sitepb.MemberState], silenceMin: Interval, isForced: Bool, unixSeconds: Int64
    ) -> Verdict {
        if let objection = membership.objection(toSite: site) { return .refuse(objection) }
        let own: [MemberRecord] = membership.members(at: site)
        let working: [MemberRecord] = membership.sorted.filter { states[$0.id]?.shutOut == false }
        let isLed: Bool = working.contains { states[$0.id].map { $0.leader != 0 && $0.silenceMilliseconds < silenceMin.milliseconds } == true }
        let isHere: Bool = membership.voters.allSatisfy { $0.site == site || $0.neverLeads }
        let voters: [MemberRecord] = working.filter { !$0.isLearner }
        let hasQuorum: Bool = voters.count * 2 > membership.voters.count
        if isLed, isHere, hasQuorum { return .done }
        // The entry of an interrupted takeover may keep the voters from electing a leader.
        if hasQuorum, isLed || !states.values.contains(where: \.holdsTakeover) {
            guard !isHere else { return .wait("a quorum of the voters answers (\(voters.labels)), and has not elected a leader yet") }
            let advice: String =
                isLed
                ? "so the cluster can work. To change the roles of the sites, use etcdctl site move"
                : "and may elect a leader at any time. Mend the links between them, or stop them and run this command again"
            return .refuse("a quorum of the voters answers (\(voters.labels)), " + advice)
        }
        guard !isLed else { return .wait("some members still have a leader, so the cluster works. Check the links between the sites") }
        let present: [MemberRecord] = own.filter { member in states[member.id].map { !$0.shutOut && !$0.lacksData } == true }
        let absent: [MemberRecord] = own.filter { !present.contains($0) }
        guard !present.isEmpty else { return .refuse("no member of site \(site) has the cluster's data yet") }
        guard isForced || !present.allSatisfy(\.neverLeads) else {
            return .refuse("site \(site) has only members with --never-lead (\(present.labels)). Take over at another site, or give --force")
        }
        guard present.count > absent.count || isForced else {
            return .refuse(
                "most members of site \(site) do not answer or lack the data (\(absent.labels)), and they may have later writes. Start them, or "
                    + "give --force to go on with \(present.labels)")
        }
        // A minority that votes would leave the others without a quorum.
        let chosen: [MemberRecord] = present.count > absent.count ? own.filter { states[$0.id]?.shutOut != true } : present
        return .begin(TakeoverPlan(chosen, present: present, membership, states, unixSeconds: unixSeconds))
    }

    private init(
        _ voters: [MemberRecord], present: [MemberRecord], _ membership: Membership, _ states: [MemberID: Sitepb.MemberState], unixSeconds: Int64
    ) {
        let answers: [Sitepb.MemberState] = present.compactMap { states[$0.id] }
        let newest: Sitepb.MemberState = answers.dropFirst().reduce(answers[0]) {
            ($1.lastTerm, $1.lastIndex) > ($0.lastTerm, $0.lastIndex) ? $1 : $0
        }
        let certain: Sitepb.MemberState = answers.reduce(newest) { $1.commitIndex > $0.commitIndex ? $1 : $0 }
        let others: [MemberRecord] = membership.sorted.filter { $0.site != present[0].site }
        var takeover: Sitepb.Takeover = Sitepb.Takeover()
        (takeover.site, takeover.unixSeconds) = (present[0].site, unixSeconds)
        (takeover.voters, takeover.shutOut) = (voters.map(\.id.rawValue), others.map(\.id.rawValue))
        takeover.rank = Int64(membership.sorted.count { $0.id.rawValue < newest.id })
        (takeover.keptIndex, takeover.keptTerm) = (newest.lastIndex, newest.lastTerm)
        var order: Sitepb.Order = Sitepb.Order()
        (order.takeover, order.term, order.commitIndex, order.commitTerm) = (takeover, newest.term, certain.commitIndex, certain.commitTerm)
        order.newTerm = takeover.firstTerm(after: answers.map { max($0.term, $0.takeovers.last?.term ?? 0) }.max() ?? 0)
        (leader, self.order) = (MemberID(newest.id), order)
        let absent: [MemberRecord] = membership.members(at: takeover.site).filter { !present.contains($0) }
        let unplaced: [MemberRecord] = others.filter { $0.isStarted && $0.site.isEmpty }
        text =
            Self.loss(takeover.site, answers, others, states)
            + (absent.isEmpty ? "" : "No usable answer comes from \(absent.labels), which may have later writes.\n")
            + "The voters will be \(voters.labels), and \(membership[MemberID(newest.id)]?.label ?? "") leads first.\n"
            + (others.isEmpty ? "" : "Shut out at their first contact: \(others.labels). Until then they may still serve their own clients.\n")
            + (unplaced.isEmpty
                ? "" : "No site is known for \(unplaced.labels). Upstream members cannot be shut out: stop them.\n")
    }

    private static func loss(_ site: String, _ answers: [Sitepb.MemberState], _ others: [MemberRecord], _ states: [MemberID: Sitepb.MemberState])
        -> String
    {
        let revision: Int64 = answers.map(\.revision).max() ?? 0
        let silence: Int64? = answers.filter(\.hasHeardLeader).map(\.silenceMilliseconds).min()
        let heard: String = silence.map { "last heard a leader \($0 / 1000).\($0 % 1000 / 100) s ago" } ?? "has heard no leader since it was started"
        var text: String = "Site \(site) has all writes up to revision \(revision), and \(heard). Later writes may be lost.\n"
        for member in others {
            guard let state = states[member.id], !state.shutOut, state.revision > revision else { continue }
            text += "\(member.label) answers, and has revision \(state.revision).\n"
        }
        return text
    }
}
