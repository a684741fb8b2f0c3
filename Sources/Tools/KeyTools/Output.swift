import CommandLine
import EtcdBase
import EtcdWire
import TextFormats

/// How results are printed.
package enum OutputFormat: String, Sendable {
    case simple, table, fields, json, protobuf
}

/// Prints results in the chosen format. A command passes a closure for each format that it supports; any other format ends the
/// tool, after the operation was done (pitfall 15).
package struct Output: Sendable {
    package let format: OutputFormat
    /// Prints keys and values as \x66\x6f\x6f in the simple format, and ids as hexadecimal texts in JSON and, from 3.6 on, in fields.
    package let isHex: Bool

    package init(format: OutputFormat, isHex: Bool) {
        self.format = format
        self.isHex = isHex
    }

    package func print<M: WireMessage>(
        _ message: M, simple: () -> [UInt8], fields: (() -> String)? = nil, table: (() -> TextTable)? = nil, json: (() -> [UInt8])? = nil,
        protobuf: (() -> [UInt8])? = nil, ids: HexIdentifiers = .members
    ) throws(ExitError) {
        switch format {
        case .simple: Terminal.print(simple())
        case .fields:
            guard let fields else { throw unsupported }
            Terminal.print(withIdentifiers(fields(), ids))
        case .table:
            guard let table else { throw unsupported }
            Terminal.print(table().text)
        case .json:
            if let json { printJSON(json(), ids) } else { printJSON(ids) { $0.value(message) } }
        case .protobuf:
            let bytes: Bytes = protobuf.map { Bytes($0()) } ?? message.encoded()
            StandardStreams.write(bytes.span, to: 1)
        }
        try StandardStreams.checkOutput()
    }

    /// Prints a response that may have many keys.
    package func print<M: WireMessage>(_ message: M, json: ((inout JSONWriter) -> Void)? = nil, keys: (inout KeyPrinter) -> Void) throws(ExitError) {
        if format == .simple || format == .fields {
            var printer: KeyPrinter = KeyPrinter(self)
            keys(&printer)
            printer.flush()
        } else if format == .json, let json {
            printJSON(.members, json)
        } else {
            try print(message, simple: { [] })
        }
        try StandardStreams.checkOutput()
    }

    /// Prints a result that is not a single message.
    package func print(simple: () -> String, fields: () -> String, table: () -> TextTable, json: () -> [UInt8]) throws(ExitError) {
        switch format {
        case .simple: Terminal.print(simple())
        case .fields: Terminal.print(withIdentifiers(fields(), .members))
        case .table: Terminal.print(table().text)
        case .json: printJSON(json(), .members)
        case .protobuf: throw unsupported
        }
    }

    var hasHexFields: Bool { isHex && OutputVersion.current >= .v36 }

    func withIdentifiers(_ fields: String, _ ids: HexIdentifiers) -> String { hasHexFields ? ids.rewrite(fields: fields) : fields }

    private func printJSON(_ ids: HexIdentifiers, _ write: (inout JSONWriter) -> Void) {
        guard !isHex else { return printJSON(Self.json(write), ids) }
        var writer: JSONWriter = JSONWriter(.go)
        write(&writer)
        writer.endLine()
        let line: Bytes = writer.takePart()
        StandardStreams.write(line.span, to: 1)
    }

    private func printJSON(_ json: [UInt8], _ ids: HexIdentifiers) { Terminal.print((isHex ? ids.rewrite(json) : json) + [UInt8(ascii: "\n")]) }

    package var unsupported: ExitError { .feature("\(format.rawValue) not supported as output format") }

    package static func json<M: WireMessage>(_ message: M) -> [UInt8] { json { $0.value(message) } }

    package static func json(_ write: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer = JSONWriter(.go)
        write(&writer)
        return writer.text
    }

    /// A list with an object for each row.
    package static func jsonList<Row>(_ rows: [Row], _ write: (Row, inout JSONWriter) -> Void) -> [UInt8] {
        json { $0.list(rows, write) }
    }

    package static func table(_ titles: [String], _ rows: [[String]]) -> TextTable {
        var table = TextTable(titles, style: OutputVersion.current.tableStyle)
        for row in rows { table.append(row) }
        return table
    }

    // MARK: Pieces that several commands print

    package static func fields(_ header: Etcdserverpb.ResponseHeader?) -> String {
        let header = header ?? .init()
        let revision = header.revision > 0 || OutputVersion.current == .v35 ? "\"Revision\" : \(header.revision)\n" : ""
        return "\"ClusterID\" : \(header.clusterID)\n\"MemberID\" : \(header.memberID)\n\(revision)\"RaftTerm\" : \(header.raftTerm)\n"
    }

    /// Writes the header's fields into an object that is already open, without those that are zero.
    package static func members(_ header: Etcdserverpb.ResponseHeader?, _ json: inout JSONWriter) {
        let header = header ?? .init()
        json.field("cluster_id", uint64: header.clusterID)
        json.field("member_id", uint64: header.memberID)
        json.field("revision", int64: header.revision)
        json.field("raft_term", uint64: header.raftTerm)
    }
}
