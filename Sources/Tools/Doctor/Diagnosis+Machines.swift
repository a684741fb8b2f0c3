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
        let learners = facts.members.filter { !$0.votes && !$0.listed.clientURLs.isEmpty }
        // With one voter, a learner that cannot be asked from here may be the missing one.
        let isOfMachines = voters.count == 1 && voters[0].metrics?[.rotation] != nil
        for learner in learners where learner.metrics?[.awaitsPromotion] == 1 || isOfMachines && learner.status == nil {
            guard let (evidence, cure) = promotionWait(of: learner) else { continue }
            let text = "\(learner.label) stays a learner \(evidence)" + (voters.count == 1 ? "; the cluster has one voter" : "")
            suspect(Finding(.awaitingVoter, .warning, [learner.id], text, cure: cure + " See docs/guide/machines.md, \"Add machines\"."))
        }
    }

    private func promotionWait(of learner: Member) -> (evidence: String, cure: String)? {
        let wait = learner.metrics?.series[.promotionWaits]?.first
        let urls = wait?.label("urls") ?? ""
        let opening = "Open the client port and the peer port of every member to all other members."
        switch wait?.label("for") {
        case "learner": return ("because it cannot reach the other learner at \(urls)", "Start that learner. " + opening)
        case "voters": return ("because the voters at \(urls) have not promoted it", "Its log has their answer. " + opening)
        case nil where voters.count > 1: return nil
        case nil where learner.status == nil: return ("and does not answer at \(learner.listed.clientURLs[0])", "Start it. " + opening)
        case nil where answering.count { $0.metrics?[.awaitsPromotion] == 1 } > 1:
            return ("until it has caught up and reached the other learner at its peer port", opening)
        default:
            let cure = "Invite a third machine, and run join there. Both then become voters."
            return ("until a third member has caught up, because two voters tolerate no failure", cure)
        }
    }

    mutating func checkRotation() {
        let rotating = answering.filter { $0.metrics?[.rotation] == 1 }.map(\.id)
        guard !rotating.isEmpty else { return }
        let evidence = "a rotation of the CA is not finished, so no machine can join, and \(labels(rotating)) still trust the old CA"
        let cure = "Finish it. That needs all members, so first remove a member that is lost. See docs/guide/machines.md, \"Rotate the CA\"."
        findings.append(Finding(.rotationUnderWay, .warning, rotating, evidence, cure: cure, commands: ["\(admin) rotate-ca finish"]))
    }

    mutating func checkMoves() {
        for member in answering {
            let moves = (member.metrics?.series[.moves] ?? []).map { "\($0.label("name") ?? "")=\($0.label("address") ?? "")" }.ordered()
            guard !moves.isEmpty else { continue }
            let evidence = "\(member.label) has been told \(moves.joined(separator: " ")), and the cluster has not stored that"
            let cure =
                "Run the same move on every machine. To undo it, run move with the right address. See docs/guide/machines.md, \"Change addresses\"."
            suspect(Finding(.moveUnderWay, .warning, [member.id], evidence, cure: cure))
        }
    }

    /// For a certificate that expires at `notAfter`, if that is a CA of `etcd-admin` or a link from one.
    func cure(ofAuthorityEndingAt notAfter: Int64) -> (cure: String, commands: [String])? {
        let series = facts.members.flatMap { $0.metrics?.series[.certificateExpiry] ?? [] }
        let kinds = series.filter { (Double(facts.now) + $0.value - Double(notAfter)).magnitude < 600 }.map { $0.label("certificate") }
        let page = " See docs/guide/machines.md, \"Rotate the CA\"."
        if kinds.contains("ca") {
            let cure = "Rotate the CA. Give all applications the new ca.pem, and restart them before the old CA expires."
            return (cure + page, ["\(admin) rotate-ca start"])
        }
        guard kinds.contains("ca-link") else { return nil }
        return ("An earlier CA expires. Give the present ca.pem to applications that have only that CA, restart them, and drop its link." + page, [])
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
