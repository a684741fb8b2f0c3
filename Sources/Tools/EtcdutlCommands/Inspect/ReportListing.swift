import CommandLine
import EtcdBase
import TextFormats

/// Prints a report of any length with bounded memory: as a table, as lines of fields, or as one JSON object with a list.
///
/// Nothing is printed before the first row, so that a failure before it leaves standard output empty.
package struct ReportListing: ~Copyable {
    private let format: ReportFormat
    private let columns: [String]
    private var out = ByteBuffer()
    package private(set) var count = 0
    private var table: TextTable
    private var hasTableRows = false
    private static let waitingRowsMax = 1000

    /// In JSON the rows are the list `name`, behind the fields of `head`.
    init(_ format: ReportFormat, _ name: String, head: ReportCell.Fields = [], columns: [String]) {
        (self.format, self.columns, table) = (format, columns, TextTable(columns.map(Self.words), style: .report))
        // The list and the object stay open.
        if format == .json { out.append(Array(ReportCell.object(head + [(name, .list([]))]).jsonText.dropLast(2))) }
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

    package mutating func finish() {
        if format == .json { out.append("]}\n") }
        if hasTableRows || format == .table { table.finish(into: &out) }
        _ = flush()
    }

    /// A report that is one record.
    package static func print(_ fields: ReportCell.Fields, _ format: ReportFormat) {
        var listing = ReportListing(format == .json ? .fields : format, "", columns: ["property", "value"])
        switch format {
        case .json: listing.out.append(ReportCell.object(fields).jsonText)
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
            out.append(ReportCell.object(cells.indices.map { (columns[$0], cells[$0]) }).jsonText)
        case .fields:
            appendLines(cells.indices.map { (columns[$0], cells[$0]) })
            out.append("\n")
        case .simple, .table:
            hasTableRows = true
            table.append(columns.indices.map { cells[$0].text }) { cells[$0].isNumber }
            if table.waitingRows >= Self.waitingRowsMax { table.flush(into: &out) }
        }
    }

    private mutating func appendLines(_ fields: ReportCell.Fields) {
        for (name, cell) in fields {
            out.append("\"\(name)\" : ")
            out.append(cell.jsonText)
            out.append("\n")
        }
    }

    private mutating func flush() -> Bool {
        defer { out.removeAll() }
        return StandardStreams.write(out.span.array, to: 1)
    }
}
