import Foundation
import Testing

/// Checks the table of etcd's advisories and audit findings in SECURITY.md: it is complete, and its tests exist.
@Suite struct AdvisoryTests {
    let repository: Repository
    private let rows: [(names: [Substring], here: Substring, tests: Substring)]

    init() throws {
        repository = try Repository.here.get()
        rows = try #require(repository.document("SECURITY.md")).text.split(separator: "\n").compactMap { line in
            let cells = line.split(separator: " | ")
            guard ["| CVE-", "| GHSA-", "| TOB-", "| ADA-"].contains(where: line.hasPrefix), cells.count == 4 else { return nil }
            return (cells[0].dropFirst(2).split(separator: ", "), cells[2], cells[3].dropLast(2))
        }
    }

    @Test func `each finding of both audits has one row`() {
        let findings = (1...17).map { "TOB-ETCD-0\($0 < 10 ? "0" : "")\($0)" } + (1...8).map { "ADA-etcd-22-0\($0)" }
        let names = rows.flatMap(\.names)
        for finding in findings { #expect(names.count { $0 == finding } == 1, "\(finding) needs one row") }
    }

    @Test func `each row names tests that exist, or says why it does not apply`() {
        let reference = #/(\w+Tests(?:\/\w+)+(?:\.py)?) `([^`]+)`/#
        for row in rows where !row.here.hasPrefix("Does not apply: ") {
            for text in row.tests.split(separator: "; ") {
                let match = text.wholeMatch(of: reference)
                let path = match.map { "/" + $0.1 + ($0.1.hasSuffix(".py") ? "" : ".swift") } ?? "?"
                let lines = repository.files.first { $0.path.hasSuffix(path) }?.text.split(separator: "\n") ?? []
                let tests = lines.filter { $0.hasPrefix("def test_") || $0.contains("func `") }
                #expect(tests.contains { $0.contains(match?.2 ?? "?") }, "\(row.names[0]): there is no test \(text)")
            }
        }
    }

    @Test func `each advisory that a test names has a row`() {
        let (known, advisory) = (Set(rows.flatMap(\.names)), #/CVE-\d{4}-\d+|GHSA(?:-\w{4}){3}/#)
        for file in repository.files where file.path.hasPrefix("Tests/") {
            for (line, text) in file.lines(with: ["CVE-", "GHSA-"]) {
                for match in text.matches(of: advisory) { #expect(known.contains(match.0), "\(file.path):\(line): \(match.0) has no row") }
            }
        }
    }
}
