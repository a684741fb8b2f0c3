import EtcdBase
import EtcdWire
import TextFormats

/// Decides which site's loss the cluster survives, and says how far each standby is behind. Has no sites if no member names one.
package struct SiteHealth {
    package struct Site {
        /// Empty for the members that name none.
        package let name: String
        package let voters: Int
        package let learners: Int
        /// The healthy voters of the other sites are a quorum.
        package let survivesLoss: Bool
        /// Otherwise: the sites that have a member which could take over.
        package let successors: [String]
    }

    package struct Standby {
        package let member: Etcdserverpb.Member
        /// Nil: the leader has not answered.
        package let lag: Etcdserverpb.Standby?
    }

    package let sites: [Site]
    package let standbys: [Standby]
    private let hasQuorum: Bool

    /// `failed`: members that are not known to work.
    package init(_ members: [Etcdserverpb.Member], failed: Set<UInt64>, hasQuorum: Bool, leader: Etcdserverpb.StatusResponse?) {
        self.hasQuorum = hasQuorum
        let placed: [Etcdserverpb.Member] = members.filter { !$0.name.isEmpty || !$0.isLearner }
        let names: [String] = members.contains { !$0.site.isEmpty } ? Set(placed.map(\.site)).ordered() : []
        let voters: [Etcdserverpb.Member] = members.filter { !$0.isLearner }
        let lags: [Etcdserverpb.Standby] = leader?.standbys ?? []
        func lag(of member: Etcdserverpb.Member) -> Etcdserverpb.Standby? { lags.first { $0.id == member.id } }
        // The leader knows better: a standby's client URL may be out of reach from here.
        func works(_ member: Etcdserverpb.Member) -> Bool { lag(of: member).map { $0.known && !$0.silent } ?? !failed.contains(member.id) }
        sites = names.map { name in
            let own: [Etcdserverpb.Member] = placed.filter { $0.site == name }
            let left: Int = voters.count { $0.site != name && !failed.contains($0.id) }
            let able: Set<String> = Set(placed.filter { $0.site != name && !$0.site.isEmpty && !$0.neverLeads && works($0) }.map(\.site))
            return Site(
                name: name, voters: own.count { !$0.isLearner }, learners: own.count(where: \.isLearner),
                survivesLoss: hasQuorum && left * 2 > voters.count,
                successors: able.ordered())
        }
        standbys = placed.filter { member in
            member.isLearner && !member.site.isEmpty && (lag(of: member) != nil || !voters.contains { $0.site == member.site })
        }
        .ordered { ($0.site, $0.name) < ($1.site, $1.name) }.map { Standby(member: $0, lag: lag(of: $0)) }
    }

    /// Sentences about the loss of each site.
    package var losses: [String] {
        guard hasQuorum else {
            let able: [String] = Set(sites.flatMap(\.successors)).ordered()
            return able.isEmpty
                ? []
                : ["If the other voters are lost with their site, force a failover with: etcdctl site takeover \(able.joined(separator: " or "))"]
        }
        return sites.map { site in
            let name: String = site.name.isEmpty ? "the members without a site" : "site \(site.name)"
            if site.survivesLoss { return "The cluster survives the loss of \(name)." }
            guard !site.successors.isEmpty else { return "The loss of \(name) stops the cluster, and no other site is ready to take over." }
            return "The loss of \(name) stops the cluster until a takeover at site \(site.successors.joined(separator: " or "))."
        }
    }

    /// With a sentence for each standby. Safe for a terminal.
    package var lines: [String] {
        (losses + (hasQuorum ? standbys : []).map { "Standby \($0.member.name) at site \($0.member.site) \(Self.distance($0.lag))." }).map(
            DoctorReport.printable)
    }

    static func distance(_ lag: Etcdserverpb.Standby?) -> String {
        guard let lag else { return "is behind by an unknown amount, because the leader is unreachable from here" }
        if lag.shutOut { return "is shut out until etcdctl site rejoin" }
        guard lag.known else { return "has not answered this leader" }
        let revisions: String = "\(lag.revisions) revision\(lag.revisions == 1 ? "" : "s")"
        return "\(lag.silent ? "does not answer, and is" : "is") \(revisions) and \(GoText.fixed(Double(lag.milliseconds) / 1000, 1)) s behind"
    }

    /// Into an object that is open. Nothing without sites.
    package func writeFields(_ json: inout JSONWriter) {
        guard !sites.isEmpty else { return }
        json.list("sites", sites) { site, json in
            json.field("name", always: site.name)
            json.field("voters", always: Int64(site.voters))
            json.field("learners", always: Int64(site.learners))
            json.field("survives_loss", always: site.survivesLoss)
        }
        json.list("standbys", standbys) { standby, json in
            json.field("id", always: standby.member.id)
            json.field("name", always: standby.member.name)
            json.field("site", always: standby.member.site)
            json.field("shut_out", always: standby.lag?.shutOut == true)
            guard let lag = standby.lag, lag.known else { return }
            json.field("connected", always: !lag.silent)
            json.field("revisions_behind", always: lag.revisions)
            json.name("seconds_behind")
            json.literal(GoText.fixed(Double(lag.milliseconds) / 1000, 3))
        }
    }
}
