import EtcdBase

/// Upstream members that check fewer permissions than ours. Our members decide that, because they know the users, and report it in their metrics.
extension Diagnosis {
    mutating func checkOlderPeers() {
        let reports = answering.flatMap { $0.metrics?.series[.olderPeers] ?? [] }
        let older = facts.members.compactMap { member in
            reports.first { $0.label("Remote") == String(member.id, radix: 16) }.map { (member: member, release: $0.label("version") ?? "") }
        }
        guard !older.isEmpty else { return }
        let evidence =
            "authentication is enabled, a user lacks the role root, and "
            + older.map { "\($0.member.label) runs upstream etcd \($0.release)" }.joined(separator: ", ")
            + ". Such a release applies transactions that etcd-swift denies, so the members' data can diverge without an error"
        let cure =
            "Replace these members with etcd-swift, or upgrade them to at least etcd 3.4.44, 3.5.30 or 3.6.11. "
            + "See docs/reference/upgrades-details.md, \"Older upstream members\"."
        findings.append(Finding(.olderPeers, .warning, older.map(\.member.id), evidence, cure: cure))
    }
}
