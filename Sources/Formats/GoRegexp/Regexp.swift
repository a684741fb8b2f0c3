/// A regular expression with the syntax and the results of Go's package regexp, matched by RE2.
package final class Regexp {
    private enum Piece {
        case text(ArraySlice<UInt8>)
        /// The first of these groups that took part in the match. Several groups can have one name.
        case groups([Int])
    }

    private static let resultBytesMax = 64 << 20

    private let program: RegexpProgram
    /// By the group's number.
    private let groupNames: [String]

    package init(_ pattern: [UInt8]) throws(RegexpError) {
        var syntax = try RegexpSyntax(pattern)
        program = try RegexpProgram(try syntax.check())
        groupNames = syntax.groupNames
    }

    package func matches(_ text: [UInt8]) -> Bool { find(text) != nil }

    /// The leftmost match.
    package func find(_ text: [UInt8]) -> [UInt8]? {
        let subject = RegexpSubject(text)
        return program.search(subject.valid, from: 0, groups: 1)?[0].map { Array(subject[$0]) }
    }

    /// In the template, `$1`, `${1}`, `$name` and `${name}` stand for groups, and `$$` for a dollar sign.
    package func replaceAll(_ text: [UInt8], with template: [UInt8]) throws(RegexpError) -> [UInt8] {
        let (subject, pieces) = (RegexpSubject(text), pieces(of: template))
        var result: [UInt8] = []
        var (start, copied) = (0, 0)
        while start <= subject.valid.count, let groups = program.search(subject.valid, from: start, groups: groupNames.count), let found = groups[0] {
            result += subject[copied..<found.lowerBound]
            // An empty match directly after another match does not count.
            if found.upperBound > copied || found.lowerBound == 0 { try expand(pieces, groups, subject, into: &result) }
            copied = found.upperBound
            start = found.isEmpty ? subject.offset(after: copied) : copied
        }
        return result + subject[copied..<subject.valid.count]
    }

    private func expand(_ pieces: [Piece], _ groups: [Range<Int>?], _ subject: RegexpSubject, into result: inout [UInt8]) throws(RegexpError) {
        for piece in pieces {
            switch piece {
            case .text(let text): result += text
            case .groups(let numbers): if let range = numbers.compactMap({ groups[$0] }).first { result += subject[range] }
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
        guard let index = Int(name), String(index) == name else { return groupNames.indices.filter { groupNames[$0] == name } }
        return index < groupNames.count ? [index] : []
    }
}
