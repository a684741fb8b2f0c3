import EtcdBase
import EtcdWire

extension Membership {
    /// A cluster with sites may have so many learners besides `--max-learners`.
    package static let standbysMax: Int = 3

    /// Every member that has started names a site. So all are of a release that knows the changes for sites.
    package var hasSites: Bool { members.values.contains { !$0.site.isEmpty } && members.values.allSatisfy { !$0.isStarted || !$0.site.isEmpty } }

    /// Stands for the set of voters.
    package var votersSum: UInt64 { members.values.reduce(0) { $1.isLearner ? $0 : $0 &+ $1.id.rawValue } }

    package func members(at site: String) -> [MemberRecord] { sorted.filter { $0.site == site } }

    /// The learners at other sites than this one.
    package func standbys(of site: String) -> [MemberRecord] { site.isEmpty ? [] : learners.filter { !$0.site.isEmpty && $0.site != site } }

    /// The next of the changes that make `takeover`'s members the voters, and the others learners. Nil: there is none left, or none of them is a member.
    package func nextChange(for takeover: Sitepb.Takeover) -> LoggedChange? {
        func staysVoter(_ member: MemberRecord) -> Bool { takeover.voters.contains(member.id.rawValue) }
        var description: MemberDescription = MemberDescription()
        if let learner = learners.first(where: staysVoter) {
            (description.id, description.isPromotion) = (learner.id.rawValue, true)
            return .addVoter(learner.id, description)
        }
        guard voters.contains(where: staysVoter), let voter = voters.first(where: { !staysVoter($0) }) else { return nil }
        (description.id, description.isLearner, description.demotesFrom) = (voter.id.rawValue, true, votersSum)
        return .addLearner(voter.id, description)
    }

    /// Why `site` names no site of this cluster, if it does not.
    package func objection(toSite site: String) -> String? {
        guard site.isEmpty || members(at: site).isEmpty else { return nil }
        let known: [String] = Set(members.values.map(\.site)).filter { !$0.isEmpty }.ordered()
        return "no member is at the site \"\(site)\"; "
            + (known.isEmpty ? "give each member its site with --site" : "the sites are \(known.joined(separator: ", "))")
    }
}

extension [MemberRecord] {
    /// For messages.
    package var labels: String { map(\.label).ordered().joined(separator: ", ") }
}
