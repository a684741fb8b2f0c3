import EtcdBase
import EtcdWire
import TextFormats

/// A `Diagnosis` as text for people and as JSON for programs.
package struct DoctorReport {
    let diagnosis: Diagnosis

    package init(_ diagnosis: Diagnosis) { self.diagnosis = diagnosis }

    private static let columns = 120

    package var text: String {
        var blocks = diagnosis.findings.map { finding in
            let title = "\(finding.severity.rawValue.uppercased()) \(finding.name.rawValue)" + suffix(finding.members)
            let commands = finding.commands.map { "            \(Self.printable($0))\n" }.joined()
            return Self.printable(title) + "\n" + Self.wrapped("  evidence: ", finding.evidence) + Self.wrapped("  cure:     ", finding.cure)
                + commands
        }
        let lines = omissions.map { Self.wrapped("  ", "\($0.checks.map(\.rawValue).joined(separator: ", "))\(suffix($0.members)): \($0.reason)") }
        if !lines.isEmpty { blocks.append("Not checked:\n" + lines.joined()) }
        for (title, lines) in [("Sites", diagnosis.sites.lines), ("Rollback", rollback), ("Backups", diagnosis.backupLines), ("Kept data", keptData)]
        {
            if !lines.isEmpty { blocks.append("\(title):\n" + lines.map { Self.wrapped("  ", $0) }.joined()) }
        }
        return (blocks + [summary + "\n"]).joined(separator: "\n")
    }

    private var rollback: [String] { rollbackLines(diagnosis.facts.members.map { ($0.label, $0.status?.rollback ?? "") }) }

    private var keepers: [(member: DoctorFacts.Member, bytes: Int64)] {
        diagnosis.facts.members.map { ($0, Int64($0.metrics?[.keptData] ?? 0)) }.filter { $0.1 > 0 }
    }

    private var keptData: [String] {
        keepers.map { "\($0.member.label) keeps \(Diagnosis.size($0.bytes, forConsole: false)) of earlier data; see etcd-admin kept" }
    }

    package var table: TextTable {
        let found = diagnosis.findings.map {
            [$0.severity.rawValue, $0.name.rawValue, diagnosis.labels($0.members), $0.evidence, ([$0.cure] + $0.commands).joined(separator: " $ ")]
        }
        let omitted = omissions.map {
            ["not checked", $0.checks.map(\.rawValue).joined(separator: ", "), diagnosis.labels($0.members), $0.reason, ""]
        }
        var table = TextTable(["severity", "finding", "members", "evidence", "cure"])
        for row in found + omitted { table.append(row.map(Self.printable)) }
        return table
    }

    /// Into an object that is open.
    package func writeFields(_ json: inout JSONWriter) {
        json.field("cluster_id", always: diagnosis.facts.clusterID)
        write(diagnosis.facts.members.map(\.id), &json)
        json.list("findings", diagnosis.findings) { finding, json in
            json.field("name", always: finding.name.rawValue)
            json.field("severity", always: finding.severity.rawValue)
            write(finding.members, &json)
            json.field("evidence", always: finding.evidence)
            json.field("cure", always: finding.cure)
            json.list("commands", texts: finding.commands)
        }
        diagnosis.sites.writeFields(&json)
        if !rollback.isEmpty { json.list("rollback", texts: rollback) }
        if case let backups = diagnosis.backupLines, !backups.isEmpty { json.list("backups", texts: backups) }
        if !keepers.isEmpty {
            json.list("kept_data", keepers) { keeper, json in
                json.field("name", always: keeper.member.label)
                json.field("bytes", always: keeper.bytes)
            }
        }
        json.list("not_checked", omissions) { omission, json in
            json.list("checks", texts: omission.checks.map(\.rawValue))
            write(omission.members, &json)
            json.field("reason", always: omission.reason)
        }
    }

    /// Members for which the same checks were omitted for the same reason share a line.
    private var omissions: [OmittedChecks] {
        var joined: [OmittedChecks] = []
        for next in diagnosis.omitted {
            if let position = joined.firstIndex(where: { $0.checks == next.checks && $0.reason == next.reason }) {
                joined[position].members += next.members
            } else {
                joined.append(next)
            }
        }
        return joined
    }

    private var summary: String {
        func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }
        let members = diagnosis.facts.members.count
        let examined = diagnosis.answering.count == members ? count(members, "member") : "\(diagnosis.answering.count) of \(count(members, "member"))"
        return (diagnosis.findings.isEmpty ? "No findings" : count(diagnosis.findings.count, "finding")) + "; \(examined) examined."
    }

    private func suffix(_ members: [UInt64]) -> String { members.isEmpty ? "" : " (\(diagnosis.labels(members)))" }

    private func write(_ members: [UInt64], _ json: inout JSONWriter) {
        json.list("members", diagnosis.facts.members.filter { members.contains($0.id) }) { member, json in
            json.field("id", always: member.id)
            json.field("name", always: member.listed.name)
        }
    }

    /// Names of members, subjects of certificates and servers' errors must not control a terminal.
    package static func printable(_ text: String) -> String {
        text.unicodeScalars.map { GoText.isPrintable($0) ? String($0) : String(GoText.quote(String($0)).dropFirst().dropLast()) }.joined()
    }

    private static func wrapped(_ lead: String, _ text: String) -> String {
        var lines = [lead]
        let indent = String(repeating: " ", count: max(4, lead.count))
        for (number, word) in printable(text).split(separator: " ").enumerated() {
            if number > 0, lines[lines.count - 1].count + word.count >= columns {
                lines.append(indent + word)
            } else {
                lines[lines.count - 1] += (number > 0 ? " " : "") + word
            }
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
