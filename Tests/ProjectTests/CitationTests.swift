import Foundation
import Testing

/// Checks that everything to which comments and documents refer exists: documents with their sections and words, rows of tables,
/// and files.
///
/// The place in a document or table follows its name: `formats.md §4.2, §5.1`, `limits.tsv, "gRPC send limit"`.
@Suite struct CitationTests {
    // Patterns are created outside of loops, because a regex literal is compiled each time it is evaluated.

    let repository: Repository

    init() throws { repository = try Repository.here.get() }

    @Test func `a cited document or table has the cited section, row or words`() {
        let name = #/(?:^|[^\w\/=.<*"\\-])((?:[\w.-]+\/)*[\w-]+\.(?:md|tsv))\b/#
        let parts = #/(?:,? (?:and )?(?:§[\d.]*\d(?:–§[\d.]*\d)?|"[^"]+"|`[^`]+`))*/#
        let unquoted = #/, (?:area|rows?|column) /#
        var count = 0
        for (place, text) in lines(with: [".md", ".tsv"]) {
            for match in text.matches(of: name) where !match.1.hasPrefix(".build/") {
                let rest = text[match.range.upperBound...]
                #expect(rest.prefixMatch(of: unquoted) == nil, "\(place): a row of a table is cited in quotes: limits.tsv, \"quota\"")
                check(String(match.1), rest.prefixMatch(of: parts)?.output ?? "", place)
                count += 1
            }
        }
        #expect(count > 100, "only \(count) citations were found")
    }

    @Test func `cited numbers of sections in ARCHITECTURE, habits in CONTRIBUTING and pitfalls exist`() throws {
        let document = #/\b([A-Z]{5,})((?:,? (?:§[\d.]*\d|H?\d+\b))+)/#
        let pitfall = #/pitfall (\d+)/#
        let pitfalls = try #require(repository.document("pitfalls.md"))
        for (place, text) in lines(with: ["ARCHITECTURE ", "CONTRIBUTING ", "STYLE ", "pitfall "]) {
            for match in text.matches(of: document) { check(match.1 + ".md", match.2, place) }
            for match in text.matches(of: pitfall) {
                #expect(pitfalls.text.contains("\n\(match.1). "), "\(place): pitfalls.md has no \(match.1)")
            }
        }
    }

    private func check(_ name: String, _ parts: Substring, _ place: Place) {
        guard let document = repository.document(name, from: place.file.folder) else {
            Issue.record("\(place): there is no \(name)")
            return
        }
        guard !parts.isEmpty else { return }
        for part in parts.matches(of: #/§([\d.]*\d)|(H?\d+)|"([^"]+)"|`([^`]+)`/#) {
            if let section = part.1 {
                #expect(document.sections.contains(section), "\(place): \(name) has no section \(section)")
            } else if let number = part.2 {
                #expect(document.text.contains("**\(number)**"), "\(place): \(name) has no \(number)")
            } else if let words = part.3 ?? part.4 {
                #expect(document.has(words), "\(place): \(name) has no \"\(words)\"")
            }
        }
    }

    @Test func `every file or folder that is mentioned exists`() {
        let path = #/(?:^|[^\w\/.+$}*"\\-])((?:[\w.+-]+\/)+[\w.+-]*\w|[\w+-]+\.(?:swift|py|sh)\b)(.?)/#
        let paths = repository.paths.map { "/" + $0 }
        var known: Set<String> = []
        for (place, text) in lines(with: ["Sources/", "Tests/", ".swift", ".py", ".sh"]) {
            for match in text.matches(of: path) where !["…", "*", "<", "$", "{"].contains(match.2) {
                let name = match.1.hasPrefix("../") ? Repository.path(String(match.1), from: place.file.folder) : String(match.1)
                let isOurs = ["Sources/", "Tests/"].contains { name.hasPrefix($0) } || [".swift", ".py", ".sh"].contains { name.hasSuffix($0) }
                guard isOurs, known.insert(name).inserted else { continue }
                #expect(paths.contains { $0.hasSuffix("/" + name) }, "\(place): there is no \(name)")
            }
        }
    }

    @Test func `every link in a document leads to an existing file and heading`() {
        let link = #/\]\(([^)#\s]*)(?:#([^)\s]*))?\)/#
        for (place, text) in lines(with: ["]("]) where place.file.isDocument {
            for match in text.matches(of: link) where !match.1.contains("://") {
                let path = match.1.isEmpty ? place.file.path : Repository.path(String(match.1), from: place.file.folder)
                #expect(repository.paths.contains(path), "\(place): there is no \(path)")
                guard let anchor = match.2, let target = repository.documents[path] else { continue }
                #expect(target.anchors.contains(String(anchor)), "\(place): \(path) has no heading #\(anchor)")
            }
        }
    }

    private struct Place: CustomStringConvertible {
        let file: Repository.TextFile
        let line: Int
        var description: String { "\(file.path):\(line)" }
    }

    private func lines(with marks: [String]) -> [(Place, String)] {
        repository.files.flatMap { file in file.lines(with: marks).map { (Place(file: file, line: $0.number), $0.text) } }
    }
}
