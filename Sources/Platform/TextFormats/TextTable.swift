import EtcdBase

/// A table with a frame. It can be printed as a whole (`text`), or in parts with bounded memory (`flush`, then `finish`).
package struct TextTable {
    package enum Style: Sendable {
        /// As etcd's tools up to 3.6 print it: titles are centred, and all other cells are aligned to the right.
        case etcd
        /// The same with Unicode's lines, as from 3.7 on.
        case etcdBoxed
        /// Text is aligned to the left, where keys with one prefix can be compared. A very long cell pushes the rest of its row aside, instead
        /// of making all rows as long.
        case report
    }

    private enum Alignment { case left, centre, right }
    private typealias Cell = (text: String, width: Int, alignment: Alignment)

    private static let reportWidthMax = 120

    private let style: Style
    private let titles: [Cell]
    /// The cells of the rows that are not printed yet, whose widths have to be known first.
    private var waiting: [Cell] = []
    private var widths: [Int]
    private var printedWidths: [Int]?

    package init(_ titles: [String], style: Style = .etcd) {
        self.style = style
        self.titles = titles.map { $0.uppercased() }.map { ($0, $0.unicodeScalars.count, style == .report ? .left : .centre) }
        widths = self.titles.map(\.width)
    }

    package var waitingRows: Int { waiting.count / max(1, titles.count) }

    /// Requires as many cells as titles. `isNumber` is asked with the column: numbers are aligned to the right in every style.
    package mutating func append(_ row: [String], isNumber: (Int) -> Bool = { _ in false }) {
        precondition(row.count == titles.count)
        for (column, text) in row.enumerated() {
            let width = text.unicodeScalars.count
            waiting.append((text, width, style != .report || isNumber(column) ? .right : .left))
            if style != .report || width <= Self.reportWidthMax { widths[column] = max(widths[column], width) }
        }
    }

    package var text: String {
        var table = self
        var out = ByteBuffer()
        table.finish(into: &out)
        return String(decoding: out.span.array, as: UTF8.self)
    }

    /// Prints the rows that wait. The titles are repeated when a column has become wider.
    package mutating func flush(into out: inout ByteBuffer) {
        if widths != printedWidths {
            printedWidths = widths
            out.append(rule("┌", "┬", "┐"))
            write(titles, into: &out)
            if style != .etcdBoxed || !waiting.isEmpty { out.append(rule("├", "┼", "┤")) }
        }
        write(waiting, into: &out)
        waiting.removeAll(keepingCapacity: true)
    }

    package mutating func finish(into out: inout ByteBuffer) {
        let isEmpty = waiting.isEmpty && printedWidths == nil
        flush(into: &out)
        if !isEmpty || style != .etcd { out.append(rule("└", "┴", "┘")) }
    }

    /// The arguments are the corners of the boxed style.
    private func rule(_ left: String, _ middle: String, _ right: String) -> String {
        let (left, middle, right, line) = style == .etcdBoxed ? (left, middle, right, "─") : ("+", "+", "+", "-")
        return left + widths.map { String(repeating: line, count: $0 + 2) }.joined(separator: middle) + right + "\n"
    }

    private func write(_ cells: [Cell], into out: inout ByteBuffer) {
        let (bar, end) = style == .etcdBoxed ? ("│", "│\n") : ("|", "|\n")
        for (index, cell) in cells.enumerated() {
            let column = index % widths.count
            let gap = max(0, widths[column] - cell.width)
            let before = cell.alignment == .right ? gap : cell.alignment == .centre ? gap / 2 : 0
            out.append(bar)
            for _ in 0...before { out.append(UInt8(ascii: " ")) }
            out.append(cell.text)
            for _ in 0...(gap - before) { out.append(UInt8(ascii: " ")) }
            if column == widths.count - 1 { out.append(end) }
        }
    }
}
