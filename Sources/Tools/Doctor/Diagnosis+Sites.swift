import EtcdWire

/// The rules about members that are shut out, and about a standby that is behind.
extension Diagnosis {
    /// So much would a takeover lose.
    private static let standbyMillisecondsMax: Int64 = 2000

    var sites: SiteHealth {
        let silent: [UInt64] = facts.members.map(\.id).filter { id in !answering.contains { $0.id == id } }
        return SiteHealth(facts.members.map(\.listed), failed: failed.union(silent), hasQuorum: hasQuorum, leader: leader?.status)
    }

    func isShutOut(_ member: Member) -> Bool {
        member.metrics?[.shutOut] == 1 || leader?.status?.standbys.contains { $0.id == member.id && $0.shutOut } == true
    }

    mutating func checkShutOut() {
        let ids: [UInt64] = facts.members.filter(isShutOut).map(\.id)
        // A site that has not heard of the takeover still serves.
        guard !ids.isEmpty, facts.answers.split == nil else { return }
        failed.formUnion(ids)
        let cure: String =
            "When these members are running and can reach the other site, make them its standby. That first saves "
            + "the writes that only they have. See docs/reference/sites.md, \"Failback\"."
        findings.append(
            Finding(
                .shutOut, hasQuorum ? .warning : .critical, ids, "another site has taken over, and these members serve nothing", cure: cure,
                commands: ["etcdctl site rejoin --output lost-writes.json"]))
    }

    /// After `checkAvailability`, whose findings name the cause.
    mutating func checkStandbys() {
        for standby in sites.standbys {
            let id: UInt64 = standby.member.id
            guard let lag = standby.lag, lag.silent || lag.milliseconds >= Self.standbyMillisecondsMax,
                !findings.contains(where: { $0.members.contains(id) })
            else { continue }
            let cure: String = "A takeover would lose these writes. Check the link between the sites, and the member's disk. It catches up by itself."
            suspect(Finding(.memberLagging, .warning, [id], "the standby \(SiteHealth.distance(lag))", cure: cure))
        }
    }
}
