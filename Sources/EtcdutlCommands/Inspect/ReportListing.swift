import CommandLine
import EtcdBase

/// Prints a report of any length with bounded memory: as a table, as lines of fields, or as one JSON object with a list.
///
/// Nothing is printed before the first row, so that a failure before it leaves standard output empty. Unlike in `TextTable`, text is aligned to the
/// left, where keys with one prefix can be compared.
struct ReportListing: ~Copyable {
    private let format: ReportFormat
    private let columns: [String]
    private var out = ByteBuffer()
    private(set) var count = 0
    /// The cells of the rows of a table that are not printed yet, whose widths have to be known first.
    private var waiting: [(text: String, width: Int, isNumber: Bool)] = []
    private var widths: [Int]
    private var printedWidths: [Int] = []
    private static let waitingRowsMax = 1000
    /// A longer cell pushes the rest of its row aside, instead of making all rows as long.
    private static let widthMax = 120

    /// In JSON the rows are the list `name`, behind the fields of `head`.
    init(_ format: ReportFormat, _ name: String, head: ReportCell.Fields = [], columns: [String]) {
        (self.format, self.columns, widths) = (format, columns, columns.map(\.utf8.count))
        guard format == .json else { return }
        out.append("{")
        ReportCell.write(head, json: &out)
        out.append("\(head.isEmpty ? "" : ",")\"\(name)\":[")
    }

    /// False if standard output takes no more. `simple`: the row in that format; nil for a row of the table.
    @discardableResult
    mutating func add(_ cells: @autoclosure () -> [ReportCell], simple: @autoclosure () -> String? = nil) -> Bool {
        count += 1
        if format == .simple, let text = simple() {
            out.append(text)
            out.append(UInt8(ascii: "\n"))
        } else {
            append(cells())
        }
        return out.count < 64 << 10 || flush()
    }

    mutating func finish() {
        if format == .json { out.append("]}\n") }
        if !waiting.isEmpty || (format == .table && count == 0) { appendWaiting() }
        if !printedWidths.isEmpty { appendRule() }
        _ = flush()
    }

    /// A report that is one record.
    static func print(_ fields: ReportCell.Fields, _ format: ReportFormat) {
        var listing = ReportListing(format == .json ? .fields : format, "", columns: ["property", "value"])
        switch format {
        case .json: ReportCell.object(fields).write(json: &listing.out)
        case .fields: listing.appendLines(fields)
        case .simple, .table: for (name, cell) in fields where !cell.isNone { listing.add([.text(words(name)), .text(cell.text)]) }
        }
        if format == .json { listing.out.append("\n") }
        listing.finish()
    }

    private static func words(_ name: String) -> String { name.split(separator: "_").joined(separator: " ") }

    private mutating func append(_ cells: [ReportCell]) {
        switch format {
        case .json:
            if count > 1 { out.append(",\n") }
            ReportCell.object(cells.indices.map { (columns[$0], cells[$0]) }).write(json: &out)
        case .fields:
            appendLines(cells.indices.map { (columns[$0], cells[$0]) })
            out.append("\n")
        case .simple, .table:
            for column in columns.indices {
                let text = cells[column].text
                let width = text.unicodeScalars.count
                waiting.append((text, width, cells[column].isNumber))
                if width <= Self.widthMax { widths[column] = max(widths[column], width) }
            }
            if waiting.count >= Self.waitingRowsMax * columns.count { appendWaiting() }
        }
    }

    private mutating func appendLines(_ fields: ReportCell.Fields) {
        for (name, cell) in fields {
            out.append("\"\(name)\" : ")
            cell.write(json: &out)
            out.append("\n")
        }
    }

    /// The titles are repeated when a column has become wider.
    private mutating func appendWaiting() {
        if widths != printedWidths {
            printedWidths = widths
            appendRule()
            for column in columns.indices { appendCell((Self.words(columns[column]).uppercased(), columns[column].utf8.count, false), column) }
            appendRule()
        }
        for index in waiting.indices { appendCell(waiting[index], index % columns.count) }
        waiting.removeAll(keepingCapacity: true)
    }

    private mutating func appendCell(_ cell: (text: String, width: Int, isNumber: Bool), _ column: Int) {
        let gap = max(0, widths[column] - cell.width)
        out.append(UInt8(ascii: "|"))
        for _ in 0...(cell.isNumber ? gap : 0) { out.append(UInt8(ascii: " ")) }
        out.append(cell.text)
        for _ in 0...(cell.isNumber ? 0 : gap) { out.append(UInt8(ascii: " ")) }
        if column == columns.count - 1 { out.append("|\n") }
    }

    private mutating func appendRule() { out.append("+" + widths.map { String(repeating: "-", count: $0 + 2) + "+" }.joined() + "\n") }

    private mutating func flush() -> Bool {
        defer { out.removeAll() }
        return StandardStreams.write(out.span.array, to: 1)
    }
}
