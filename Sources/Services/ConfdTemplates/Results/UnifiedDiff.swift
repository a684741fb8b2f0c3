import CommandLine

/// What --noop prints: the change to a file in the unified format, which `patch` reads.
package struct UnifiedDiff {
    package struct Style: Sendable {
        package let context: Int
        let isColored: Bool

        package init(context: Int, isColored: Bool) {
            self.context = context
            self.isColored = isColored
        }
    }

    private typealias Line = (mark: Unicode.Scalar, text: ArraySlice<UInt8>)

    let style: Style

    /// The time to find the shortest diff grows with the square of this. Beyond it, the lines between the first and last change are replaced.
    private static let comparedLinesMax = 5000
    private static let lineEnd = UInt8(ascii: "\n")

    package init(style: Style) { self.style = style }

    /// `old` and `new` are the contents of the file, and the description of its mode and owner.
    package func print(_ path: String, from old: ([UInt8]?, String?), to new: ([UInt8], String)) {
        var text: [UInt8] = []
        if old.1 != new.1 { text += "# \(path): \(old.1.map { "\($0) becomes" } ?? "new file with") \(new.1)\n".utf8 }
        let lines = Self.compare(Self.lines(old.0 ?? []), Self.lines(new.0))
        let hunks = hunks(lines)
        if !hunks.isEmpty { text += "--- \(old.0 == nil ? "/dev/null" : path)\n+++ \(path)\n".utf8 }
        var (position, oldBefore, newBefore) = (0, 0, 0)
        for hunk in hunks {
            (oldBefore, newBefore) = (oldBefore + hunk.lowerBound - position, newBefore + hunk.lowerBound - position)
            let (oldCount, newCount) = (lines[hunk].count { $0.mark != "+" }, lines[hunk].count { $0.mark != "-" })
            text += "@@ -\(oldBefore + min(oldCount, 1)),\(oldCount) +\(newBefore + min(newCount, 1)),\(newCount) @@\n".utf8
            for line in lines[hunk] { append(line, to: &text) }
            (position, oldBefore, newBefore) = (hunk.upperBound, oldBefore + oldCount, newBefore + newCount)
        }
        _ = StandardStreams.write(text, to: 1)
    }

    private func append(_ line: Line, to text: inout [UInt8]) {
        let hasColor = style.isColored && line.mark != " "
        if hasColor { text += (line.mark == "+" ? "\u{1B}[32m" : "\u{1B}[31m").utf8 }
        text.append(UInt8(ascii: line.mark))
        text += line.text.prefix { $0 != Self.lineEnd }
        if hasColor { text += "\u{1B}[0m".utf8 }
        text += (line.text.last == Self.lineEnd ? "\n" : "\n\\ No newline at end of file\n").utf8
    }

    private func hunks(_ lines: [Line]) -> [Range<Int>] {
        var hunks: [Range<Int>] = []
        for index in lines.indices where lines[index].mark != " " {
            var start = max(0, index - style.context)
            if let last = hunks.last, start <= last.upperBound { start = hunks.removeLast().lowerBound }
            hunks.append(start..<min(lines.count, index + style.context + 1))
        }
        return hunks
    }

    /// Each with its line end, if it has one.
    private static func lines(_ text: [UInt8]) -> [ArraySlice<UInt8>] {
        text.split(separator: lineEnd, omittingEmptySubsequences: false).map { text[$0.startIndex..<min($0.endIndex + 1, text.count)] }
            .filter { !$0.isEmpty }
    }

    private static func compare(_ old: [ArraySlice<UInt8>], _ new: [ArraySlice<UInt8>]) -> [Line] {
        let head = zip(old, new).prefix { $0 == $1 }.count
        let tail = zip(old[head...].reversed(), new[head...].reversed()).prefix { $0 == $1 }.count
        var (removed, added) = (Set(head..<old.count - tail), Set(head..<new.count - tail))
        if removed.count + added.count <= comparedLinesMax {
            (removed, added) = ([], [])
            for change in new[head..<new.count - tail].difference(from: old[head..<old.count - tail]) {
                switch change {
                case .remove(let offset, _, _): removed.insert(head + offset)
                case .insert(let offset, _, _): added.insert(head + offset)
                }
            }
        }
        var (lines, oldIndex, newIndex) = ([Line](), 0, 0)
        while oldIndex < old.count || newIndex < new.count {
            let mark: Unicode.Scalar = removed.contains(oldIndex) ? "-" : added.contains(newIndex) ? "+" : " "
            lines.append((mark, mark == "+" ? new[newIndex] : old[oldIndex]))
            if mark != "+" { oldIndex += 1 }
            if mark != "-" { newIndex += 1 }
        }
        return lines
    }
}
