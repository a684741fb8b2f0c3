import Foundation
import Testing

/// Checks that the tests named in Tests/Contract/track-record.md exist, and that each test of a known defect has its number
/// there.
@Suite struct TrackRecordTests {
    let repository: Repository
    private let rows: [(numbers: [Substring], tests: Substring)]

    init() throws {
        repository = try Repository.here.get()
        let record = try #require(repository.document("track-record.md"))
        rows = record.text.split(separator: "\n").compactMap { line in
            let cells = line.split(separator: " | ")
            guard line.hasPrefix("| "), cells.count == 3, !line.hasPrefix("| etcd") else { return nil }
            return (cells[0].dropFirst(2).split(separator: ", "), cells[2])
        }
    }

    @Test func `the tests named in the track record exist and have the defect's number`() {
        #expect(rows.count > 30)
        for row in rows {
            for name in row.tests.matches(of: #/\w+Tests(?:\/\w+)+(?:\.py)?/#).map(\.output) {
                let path = String(name) + (name.hasSuffix(".py") ? "" : ".swift")
                guard let file = repository.files.first(where: { $0.path.hasPrefix("Tests/") && $0.path.hasSuffix("/" + path) }) else {
                    Issue.record("\(row.numbers.joined(separator: ", ")): there is no \(path)")
                    continue
                }
                guard let number = row.numbers.first, number != "no number" else { continue }
                #expect(file.text.contains(number), "\(path) does not name etcd \(number)")
            }
        }
    }

    @Test func `the planted bugs and Python tests named in the track record exist`() throws {
        let bugs = try #require(repository.files.first { $0.path == "Sources/Core/EtcdBase/PlantedBug.swift" }).text
        let python = repository.files.filter { $0.path.hasPrefix("Tests/ProcessTests/") }.map(\.text).joined()
        for row in rows {
            let parts = row.tests.split(separator: "planted:")
            for name in parts.dropFirst().joined().matches(of: #/`(\w+)`/#) {
                #expect(bugs.contains("case \(name.1)"), "there is no planted bug \(name.1)")
            }
            for name in (parts.first ?? "").matches(of: #/`(\w+)`/#) {
                #expect(python.contains(name.1), "no test has \(name.1) in its name")
            }
        }
    }

    @Test func `every test named after a defect of etcd is in the track record`() {
        let known = Set(rows.flatMap(\.numbers))
        let name = #/func `etcd ([\d., ]+):/#
        for file in repository.files where file.path.hasPrefix("Tests/") && file.path.hasSuffix(".swift") {
            for (line, text) in file.lines(with: ["`etcd "]) {
                guard let names = text.firstMatch(of: name) else { continue }
                for number in names.1.split(separator: ", ") {
                    #expect(known.contains(number), "\(file.path):\(line): etcd \(number) is not in the track record")
                }
            }
        }
    }
}
