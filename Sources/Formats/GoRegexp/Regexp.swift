/// A regular expression with the syntax and the results of Go's package regexp, matched by PCRE2. One thread uses it at a time.
///
/// Where a repeated group can itself match nothing, as in `(a?){2,}`, the two can choose differently among the possible matches.
package final class Regexp {
    private enum Piece {
        case text(ArraySlice<UInt8>)
        /// The first of these groups that took part in the match. Several groups can have one name.
        case groups([Int])
    }

    private static let resultBytesMax = 64 << 20

    private let program: RegexpProgram
    private let groups: [(name: String, number: Int)]

    /// The processor time that one call may take.
    package var millisecondsMax = 5000

    package init(_ pattern: [UInt8]) throws(RegexpError) {
        var parser = try RegexpParser(pattern)
        let translation = RegexpTranslation(try parser.parse())
        program = try RegexpProgram(translation.pattern)
        groups = Array(zip(parser.groupNames, translation.groupNumbers))
    }

    package func matches(_ text: [UInt8]) throws(RegexpError) -> Bool { try find(text) != nil }

    /// The leftmost match.
    package func find(_ text: [UInt8]) throws(RegexpError) -> [UInt8]? {
        let subject = RegexpSubject(text)
        var budget = RegexpProgram.Budget(milliseconds: millisecondsMax)
        return try match(in: subject, from: 0, &budget).map { Array(subject[$0]) }
    }

    /// In the template, `$1`, `${1}`, `$name` and `${name}` stand for groups, and `$$` for a dollar sign.
    package func replaceAll(_ text: [UInt8], with template: [UInt8]) throws(RegexpError) -> [UInt8] {
        let (subject, pieces) = (RegexpSubject(text), pieces(of: template))
        var result: [UInt8] = []
        var (start, copied) = (0, 0)
        var budget = RegexpProgram.Budget(milliseconds: millisecondsMax)
        while start <= subject.valid.count, let found = try match(in: subject, from: start, &budget) {
            result += subject[copied..<found.lowerBound]
            // An empty match directly after another match does not count.
            if found.upperBound > copied || found.lowerBound == 0 { try expand(pieces, subject, into: &result) }
            copied = found.upperBound
            start = found.isEmpty ? subject.offset(after: copied) : copied
        }
        return result + subject[copied..<subject.valid.count]
    }

    private func match(in subject: RegexpSubject, from start: Int, _ budget: inout RegexpProgram.Budget) throws(RegexpError) -> Range<Int>? {
        try program.search(subject.valid, from: start, within: &budget) ? program.range(ofGroup: 0) : nil
    }

    private func expand(_ pieces: [Piece], _ subject: RegexpSubject, into result: inout [UInt8]) throws(RegexpError) {
        for piece in pieces {
            switch piece {
            case .text(let text): result += text
            case .groups(let numbers): if let range = numbers.compactMap(program.range).first { result += subject[range] }
            }
            guard result.count <= Self.resultBytesMax else {
                throw RegexpError("the text is larger than \(Self.resultBytesMax >> 20) MiB after the replacements; use a shorter replacement")
            }
        }
    }

    private func pieces(of template: [UInt8]) -> [Piece] {
        var pieces: [Piece] = []
        var rest = template[...]
        while let dollar = rest.firstIndex(of: UInt8(ascii: "$")) {
            let after = rest[(dollar + 1)...]
            if let (name, length) = Self.reference(after) {
                pieces += [.text(rest[..<dollar]), .groups(numbers(named: name))]
                rest = after.dropFirst(length)
            } else {
                pieces.append(.text(rest[...dollar]))
                rest = after.dropFirst(after.first == UInt8(ascii: "$") ? 1 : 0)
            }
        }
        return pieces + [.text(rest)]
    }

    /// The name after a dollar sign, which is as long as possible: `$1x` is `${1x}`. The length includes the braces.
    private static func reference(_ text: ArraySlice<UInt8>) -> (name: String, length: Int)? {
        let hasBraces = text.first == UInt8(ascii: "{")
        let candidate = text.dropFirst(hasBraces ? 1 : 0).prefix { $0 != UInt8(ascii: "$") }
        let name = String(String(decoding: candidate, as: UTF8.self).unicodeScalars.prefix(while: belongsToName))
        guard !name.isEmpty, !hasBraces || candidate.dropFirst(name.utf8.count).first == UInt8(ascii: "}") else { return nil }
        return (name, name.utf8.count + (hasBraces ? 2 : 0))
    }

    private static func belongsToName(_ scalar: Unicode.Scalar) -> Bool {
        let categories: [Unicode.GeneralCategory] = [
            .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter, .decimalNumber,
        ]
        return scalar == "_" || categories.contains(scalar.properties.generalCategory)
    }

    private func numbers(named name: String) -> [Int] {
        guard let index = Int(name), String(index) == name else { return groups.filter { $0.name == name }.map(\.number) }
        return index < groups.count ? [groups[index].number] : []
    }
}
