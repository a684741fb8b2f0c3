import EtcdBase
import EtcdWire
import TextFormats

/// The finding for two histories that both serve: what each side has, and the commands to keep either side.
extension Diagnosis {
    /// The endpoints that report the same members.
    private struct Side {
        let endpoint: String
        let members: [Etcdserverpb.Member]
        var statuses: [Etcdserverpb.StatusResponse]

        var serving: [Member] { members.filter { member in statuses.contains { $0.header?.memberID == member.id } }.map { Member(listed: $0) } }
        var names: String { serving.map { Diagnosis.word($0.label) }.ordered().joined(separator: ", ") }
        var revision: Int64 { statuses.compactMap(\.header?.revision).max() ?? 0 }
        var etcdctl: String { "ETCDCTL_ENDPOINTS='\(Diagnosis.word(endpoint, punctuation: "-_.:/[]"))' etcdctl" }
    }

    func splitBrainFinding() -> Finding? {
        guard let split = facts.answers.split else { return nil }
        let cure: String = facts.answers.cureForSplit
        guard !facts.answers.isSplitBetweenSites else { return Finding(.splitCluster, .critical, split.sides, split.text, cure: cure) }
        let sides: [Side] = sides
        var evidence: [String] = [split.text] + sides.map { "the side of \($0.names) (\($0.endpoint)) is at revision \($0.revision)" }
        if let report = facts.answers.splitReports.first { evidence.append(report.otherSide) }
        var commands: [String] = sides.enumerated().map { "\($1.etcdctl) snapshot save --consistency=s side-\($0 + 1).db" }
        if sides.count > 1 {
            commands.append("etcdutl diff side-1.db side-2.db")
            for side in sides { commands += self.commands(toKeep: side, notKeeping: sides.filter { $0.endpoint != side.endpoint }) }
        } else if let side = sides.first {
            commands.append("# To keep the side of \(side.names), stop the other side. To list its members, add it to --endpoints.")
            commands.append("# To keep the other side:")
            commands += side.serving.map(command(toStop:))
        }
        return Finding(.splitCluster, .critical, split.sides, evidence.joined(separator: "; "), cure: cure, commands: commands)
    }

    private var sides: [Side] {
        var sides: [Side] = []
        for (endpoint, view) in facts.views.ordered(by: { $0.key < $1.key }) {
            guard let status = view.status, !view.members.isEmpty else { continue }
            if let known = sides.firstIndex(where: { Set($0.members.flatMap(\.clientURLs)) == Set(view.members.flatMap(\.clientURLs)) }) {
                sides[known].statuses.append(status)
            } else {
                sides.append(Side(endpoint: endpoint, members: view.members, statuses: [status]))
            }
        }
        return sides
    }

    private func commands(toKeep side: Side, notKeeping others: [Side]) -> [String] {
        let stopped: [Member] = others.flatMap(\.serving)
        let replaced: [Etcdserverpb.Member] = side.members.filter { member in
            stopped.contains { $0.listed.clientURLs == member.clientURLs } && !side.serving.contains { $0.id == member.id }
        }
        let removals: [String] = replaced.map { "\(side.etcdctl) member remove \(GoText.hex($0.id))" }
        // A copy may have the same member names, so the endpoints say where to run the commands.
        let places: String = others.map { Self.word($0.endpoint, punctuation: "-_.:/[]") }.joined(separator: " and ")
        return ["# To keep the side of \(side.names): stop the side at \(places)."] + stopped.map(command(toStop:)) + removals + [
            "# Then add the stopped members again, with empty data directories."
        ]
    }
}
