import CommandLine
import EtcdWire
import TextFormats

/// The output of `du`, `find` and `top` for people.
package enum UsageText {
    package static let partial = "only the keys that this user may read are included\n"

    /// Other formats are refused before the work begins.
    package static func check(_ output: Output) throws(ExitError) {
        guard [.simple, .table, .json].contains(output.format) else { throw output.unsupported }
    }

    /// Bytes that are not plain text are quoted, so that they cannot break a line or steer a terminal.
    package static func shown(_ bytes: [UInt8], _ output: Output) -> String {
        if output.isHex { return GoText.hexBytes(bytes) }
        guard let text = String(validating: bytes, as: UTF8.self), !bytes.isEmpty, bytes[0] != UInt8(ascii: "\""),
            text.unicodeScalars.allSatisfy(GoText.isPrintable)
        else { return GoText.quote(bytes) }
        return text
    }

    package static func size(_ bytes: Int64) -> String { GoText.size(UInt64(max(0, bytes))) }

    /// With `-w table` in a frame. Otherwise the columns are aligned to the right, except the last, which has the names.
    package static func table(_ titles: [String], _ rows: [[String]], _ output: Output) -> String {
        guard output.format != .table else { return Output.table(titles, rows).text }
        let lines = [titles.map { $0.uppercased() }] + rows
        let widths = titles.indices.dropLast().map { column in lines.reduce(0) { max($0, $1[column].utf8.count) } }
        var text = ""
        for line in lines {
            for (cell, width) in zip(line, widths) { text += String(repeating: " ", count: width - cell.utf8.count) + cell + "  " }
            text += line[widths.count] + "\n"
        }
        return text
    }
}

extension JSONWriter {
    /// Keys and values are base64, as in all of this tool's JSON. Those that are UTF-8 are also there as `NAME_text`.
    package mutating func usageField(_ name: String, bytes: [UInt8]) {
        field(name, always: bytes)
        if let text = String(validating: bytes, as: UTF8.self) { field(name + "_text", always: text) }
    }
}
