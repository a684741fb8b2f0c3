import EtcdBase
import EtcdWire
import Membership

/// Decides the next step of a planned move from the present state alone, so a move can be interrupted and repeated.
///
/// All members of the new site become voters before any other stops being one. So there are never fewer voters than at the start or the end.
package enum SiteMove {
    package enum Step: Equatable, Sendable {
        case promote(MemberRecord)
        case transfer(to: MemberRecord)
        case demote(MemberRecord)
        /// The reason may pass by itself.
        case wait(String)
        case refuse(String)
        case done
    }

    /// A member that is further behind would hold up writes as a voter.
    private static let lagEntriesMax: UInt64 = 20_000

    /// `states`: of the members that have answered, with the one that decides. `isForced`: the new site may tolerate fewer failures.
    package static func nextStep(to site: String, _ membership: Membership, _ states: [MemberID: Sitepb.MemberState], isForced: Bool) -> Step {
        if let objection = membership.objection(toSite: site) ?? obstacle(site, membership, isForced: isForced) { return .refuse(objection) }
        let target: [MemberRecord] = membership.members(at: site)
        let shutOut: [MemberRecord] = target.filter { states[$0.id]?.shutOut == true }
        guard shutOut.isEmpty else { return .refuse("site \(site) is shut out (\(shutOut.labels)); run etcdctl site rejoin first") }
        let full: [MemberRecord] = target.filter { $0.isLearner && states[$0.id]?.lacksRoom == true }
        guard full.isEmpty else {
            return .refuse("site \(site) has no room for writes (\(full.labels)); free disk space or raise --quota-backend-bytes there first")
        }
        guard let leading = states.values.filter({ $0.leader == $0.id }).max(by: { $0.term < $1.term }), let leader = membership[MemberID(leading.id)]
        else { return .wait(withoutLeader(membership, states)) }
        for member in target {
            guard let state = states[member.id] else { return .wait("\(member.label) does not answer; start it, or remove it from the cluster") }
            let isCurrent: Bool = state.leader == leading.id && !state.lacksData && state.appliedIndex &+ lagEntriesMax >= leading.appliedIndex
            guard isCurrent, state.voters == membership.votersSum, leading.voters == state.voters else {
                return .wait("\(member.label) has not caught up with the leader")
            }
        }
        return change(target, leader, membership, states)
    }

    /// A takeover is refused while the cluster can work, so it is advised only otherwise.
    private static func withoutLeader(_ membership: Membership, _ states: [MemberID: Sitepb.MemberState]) -> String {
        let voters: [MemberRecord] = membership.voters.filter { states[$0.id]?.shutOut == false }
        guard voters.count * 2 > membership.voters.count else { return "no leader answers. If its site is lost, see etcdctl site takeover" }
        return "a quorum of the voters answers (\(voters.labels)), but no leader does. Mend the links to the leader, or make one of these the leader "
            + "with etcdctl move-leader"
    }

    private static func change(_ target: [MemberRecord], _ leader: MemberRecord, _ membership: Membership, _ states: [MemberID: Sitepb.MemberState])
        -> Step
    {
        let site: String = target[0].site
        let leaving: [MemberRecord] = membership.voters.filter { $0.site != site && !$0.neverLeads }
        let learners: [MemberRecord] = target.filter(\.isLearner)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.moveDemotesFirst), let other = leaving.first(where: { $0.id != leader.id }) { return .demote(other) }
        #endif
        // Before the last promotion: after it, every write needs both sites until the first demotion.
        if leader.site != site, learners.count <= 1, let successor = target.first(where: { !$0.isLearner && !$0.neverLeads }) {
            return .transfer(to: successor)
        }
        if let learner = learners.first { return .promote(learner) }
        // A voter that is down counts for the quorum, and does not help it.
        return (leaving.first { states[$0.id] == nil } ?? leaving.first).map(Step.demote) ?? .done
    }

    private static func obstacle(_ site: String, _ membership: Membership, isForced: Bool) -> String? {
        let unplaced: [MemberRecord] = membership.sorted.filter { $0.site.isEmpty && ($0.isStarted || !$0.isLearner) }
        guard unplaced.isEmpty else { return "no site is known for \(unplaced.labels); start every member with --site" }
        let target: [MemberRecord] = membership.members(at: site)
        guard target.contains(where: { !$0.neverLeads }) else { return "no member of site \(site) may lead, because of --never-lead" }
        let others: [MemberRecord] = membership.voters.filter { $0.site != site }
        let (before, after): (Int, Int) = (max(0, others.count - 1) / 2, (target.count + others.count(where: \.neverLeads) - 1) / 2)
        guard after < before, !isForced else { return nil }
        return "the cluster survives the failure of \(before) of its members, and at site \(site) (\(target.labels)) of \(after). Add members there, "
            + "or give --force"
    }
}
