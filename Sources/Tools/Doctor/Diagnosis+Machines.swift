import CommandLine
import EtcdBase
import EtcdWire
import TextFormats

/// The rules about a cluster with one member on each machine, between the steps of `etcd-admin`.
extension Diagnosis {
    private var admin: String { facts.compose?.adminCommand ?? "etcd-admin" }

    /// Of the answering member with the newest data.
    private var amount: (revision: Int64, keys: Int64?)? {
        let known: [(Int64, Int64?)] = answering.map { ($0.status?.header?.revision ?? 0, $0.metrics?[.keys].map { Int64($0) }) }
        return known.max { $0.0 < $1.0 }
    }

    private var amountText: String {
        amount.map { "revision \($0.revision)" + ($0.keys.map { " and \($0) \($0 == 1 ? "key" : "keys")" } ?? "") } ?? "an unknown revision"
    }

    private func others(at members: [Member]) -> String {
        members.compactMap { member in
            member.successor.map { "cluster \(GoText.hex($0.clusterID)) answers at \(member.label) with revision \($0.revision)" }
        }.joined(separator: "; ")
    }

    mutating func checkAwaitedVoter() {
        let waiting: [Member] = answering.filter { $0.metrics?[.awaitsPromotion] == 1 }
        guard voters.count == 1, waiting.count == 1 else { return }
        let evidence: String = "\(waiting[0].label) stays a learner until a third member has caught up, because two voters tolerate no failure"
        let cure: String = "Invite a third machine, and run join there. Both then become voters. See docs/guide/machines.md, \"Add machines\"."
        suspect(Finding(.awaitingVoter, .warning, [waiting[0].id], evidence, cure: cure))
    }

    /// Replaces the findings about the quorum, whose cures do not apply.
    private mutating func explainAbsence(by finding: Finding) {
        findings.removeAll {
            [.noQuorum, .noTolerance, .memberDown, .memberCutOff].contains($0.name) && Set($0.members).isSubset(of: finding.members)
        }
        findings.append(finding)
    }

    mutating func checkLostData() {
        let empty: [Member] = voters.filter(\.waitsWithoutData)
        if !empty.isEmpty, 2 * empty.count >= voters.count {
            let evidence: String = "\(labels(empty.map(\.id))) have lost their data, and the other voters are no majority; they have \(amountText)"
            let cure: String =
                "Check that the volumes are mounted. Otherwise rebuild the cluster from a surviving member or a backup. "
                + "See docs/guide/recovery.md, \"A majority is lost\"."
            return explainAbsence(by: Finding(.dataLost, .critical, empty.map(\.id), evidence, cure: cure))
        }
        guard hasQuorum, amount?.revision == 1 else { return }
        let holders: [Member] = facts.members.filter { $0.successor?.revision ?? 0 > 1 }
        let saved: Int64 = facts.members.flatMap { $0.status?.backups ?? [] }.map(\.newestRevision).max() ?? 0
        guard !holders.isEmpty || saved > 1 else { return }
        let evidence: String = "the cluster is empty, but " + (holders.isEmpty ? "its newest backup has revision \(saved)" : others(at: holders))
        let cure: String =
            "Do not replace a member that has data. Stop the empty members, and restore from it or from a backup. See docs/guide/restore.md."
        explainAbsence(by: Finding(.dataLost, .critical, holders.map(\.id), evidence, cure: cure))
    }

    mutating func checkRestore() {
        guard facts.compose?.isOfRepository != true, !findings.contains(where: { $0.name == .dataLost }) else { return }
        let isRestored: Bool = answering.contains { $0.metrics?[.awaitedMembers] ?? 0 > 0 }
        let moved: [Member] = facts.members.filter { $0.successor != nil }
        let answers: Set<UInt64> = Set(answering.map(\.id))
        let absent: [Member] = isRestored ? facts.members.filter { $0.listed.clientURLs.isEmpty && !answers.contains($0.id) } : moved
        guard !absent.isEmpty else { return }
        let joining: [Member] = isRestored ? absent : facts.members.filter { $0.successor == nil }
        let evidence: String =
            isRestored
            ? "this cluster was restored, and has \(amountText); \(labels(absent.map(\.id))) \(absent.count == 1 ? "has" : "have") not joined it"
            : "this cluster has \(amountText), and \(others(at: moved))"
        let cure: String =
            "To finish the restore, run join on each machine that has not joined. It shows both sides' data, and keeps a copy. To undo the restore, "
            + "or if join refuses to leave a serving majority, run put-back on each machine that has the restored data. See docs/guide/restore.md, \"Restore on several machines\"."
        let commands: [String] = joining.map { "\(admin) join  # on \(Self.word($0.label))" }
        explainAbsence(by: Finding(.restoreUnderWay, hasQuorum ? .warning : .critical, absent.map(\.id), evidence, cure: cure, commands: commands))
    }
}
