import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire

/// The files for a bug report, and the summary that tells the user what they contain.
package struct DoctorBundle {
    package private(set) var files: [String: [UInt8]] = [:]
    /// For each file that could not be collected, the reason.
    var missing: [String: String] = [:]
    /// The endpoint from which each directory was collected.
    var sources: [String: String] = [:]
    private var filesWithKeyNames: [String] = []
    private var filesWithUserNames: [String] = []

    private static let findingsFiles: [String] = ["findings.txt", "findings.json"]

    mutating func add(_ path: String, _ content: [UInt8]) {
        files[path] = content
        let hasQuotaMetrics: Bool = content.firstRange(of: Array("{prefix=\"".utf8)) != nil
        if hasQuotaMetrics { filesWithKeyNames.append(path) }
    }

    package mutating func add(_ diagnosis: Diagnosis, json: [UInt8]) {
        files["findings.txt"] = Array(DoctorReport(diagnosis).text.utf8)
        files["findings.json"] = json
        let namesKeys: Bool = diagnosis.facts.spaceSurvey != nil || diagnosis.facts.fenced.contains { !$0.keys.isEmpty }
        if namesKeys { filesWithKeyNames += Self.findingsFiles }
        // The common name of a client certificate is a user name.
        let hasCertificateFinding: Bool = diagnosis.findings.contains { $0.name.rawValue.hasPrefix("certificate") }
        if hasCertificateFinding { filesWithUserNames += Self.findingsFiles }
    }

    package mutating func noteMissingFindings(_ reason: String) { missing["findings.txt"] = reason }

    /// What the user needs to know before sharing the archive.
    package var summary: String {
        let lines: [String] = [
            "The archive contains no values, passwords, tokens or private keys.",
            "It contains the names and addresses of members, and may contain addresses of clients.",
            "Key names or prefixes: " + Self.places(filesWithKeyNames),
            "User names: " + Self.places(filesWithUserNames),
        ]
        return Self.text(lines + (missingLines.isEmpty ? [] : ["", "Not collected:"] + missingLines))
    }

    package var readme: String {
        let origin: String = "Collected at \(WallTime.format(Clock.wallNanoseconds)) by etcdctl of \(Release.name) \(Release.version)"
        let directories: [String] = sources.keys.ordered().map { "  \($0): \(sources[$0] ?? "")" }
        return Self.text(["\(origin), commit \(Release.commit).", "", "Endpoints:"] + directories + [""]) + summary
    }

    /// Files that are missing for the same reason share a line.
    private var missingLines: [String] {
        let absent: [String] = missing.keys.filter { files[$0] == nil }.ordered()
        let byReason: [String: [String]] = Dictionary(grouping: absent) { missing[$0] ?? "" }
        return byReason.map { "  \($0.value.joined(separator: ", ")): \($0.key)" }.ordered()
    }

    private static func places(_ paths: [String]) -> String { paths.isEmpty ? "none" : "in " + paths.ordered().joined(separator: ", ") }

    private static func text(_ lines: [String]) -> String { lines.map { DoctorReport.printable($0) + "\n" }.joined() }
}
