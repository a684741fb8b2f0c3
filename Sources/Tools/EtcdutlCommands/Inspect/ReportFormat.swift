import CommandLine
import Offline

/// How results are printed.
package enum ReportFormat: String {
    case simple, table, fields, json

    package init(_ input: CommandInput) throws(ToolError) {
        let name = input.flags.text("write-out")
        guard let format = ReportFormat(rawValue: name) else {
            throw ToolError(name == "protobuf" ? "protobuf not supported as output format" : "unsupported output format", status: 4)
        }
        self = format
    }
}
