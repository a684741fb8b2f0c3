import CommandLine
import EtcdBase
import EtcdWire
import MVCC

/// What `du`, `find` and `top` have in common: flags, and how keys and tables are shown.
extension CommandContext {
    static let separatorFlag = CommandFlag.string("separator", default: "/", "separator between the levels of a key")
    static let readFlags: [CommandFlag] = [
        .int("rev", "read this revision (0: the latest)"),
        .string("consistency", default: "l", "l: linearizable, needs a quorum; s: serializable, the member's local data"),
    ]

    func int(_ name: String, in range: ClosedRange<Int64>) throws(ExitError) -> Int64 {
        do throws(UsageRefusal) { try UsageRefusal.check("--" + name, int(name), in: range) } catch { throw .arguments(error.text) }
        return int(name)
    }

    func usageArgument(_ position: Int) -> [UInt8] { position < arguments.count ? ByteText.bytes(arguments[position]) : [] }

    func usageSeparator() throws(ExitError) -> [UInt8] {
        let separator = ByteText.bytes(text("separator"))
        guard (1...64).contains(separator.count) else { throw .arguments("--separator has \(separator.count) bytes, and must have 1 to 64") }
        return separator
    }

    func usageChoice<Value>(_ name: String, _ choices: KeyValuePairs<String, Value>) throws(ExitError) -> Value {
        if let choice = choices.first(where: { $0.key == text(name) }) { return choice.value }
        throw .arguments("--\(name) is \(GoText.quote(text(name))), and must be one of \(choices.map(\.key).joined(separator: ", "))")
    }

    func isUsageSerializable() throws(ExitError) -> Bool { try usageChoice("consistency", ["l": false, "s": true]) }
}

/// The output of `du`, `find` and `top` for people.
enum UsageText {
    static let partial = "only the keys that this user may read are included\n"

    /// Other formats are refused before the work begins.
    static func check(_ output: Output) throws(ExitError) {
        guard [.simple, .table, .json].contains(output.format) else { throw output.unsupported }
    }

    /// Bytes that are not plain text are quoted, so that they cannot break a line or steer a terminal.
    static func shown(_ bytes: [UInt8], _ output: Output) -> String {
        if output.isHex { return GoText.hexBytes(bytes) }
        guard let text = String(validating: bytes, as: UTF8.self), !bytes.isEmpty, bytes[0] != UInt8(ascii: "\""),
            text.unicodeScalars.allSatisfy(GoText.isPrintable)
        else { return GoText.quote(bytes) }
        return text
    }

    static func size(_ bytes: Int64) -> String { GoText.size(UInt64(max(0, bytes))) }

    /// With `-w table` in a frame. Otherwise the columns are aligned to the right, except the last, which has the names.
    static func table(_ titles: [String], _ rows: [[String]], _ output: Output) -> String {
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
    mutating func usageField(_ name: String, bytes: [UInt8]) {
        field(name, always: bytes)
        if let text = String(validating: bytes, as: UTF8.self) { field(name + "_text", always: text) }
    }
}
