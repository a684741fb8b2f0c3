import CommandLine
import EtcdWire
import TextFormats

/// Prints the matches as they come, except for a table, whose widths depend on all of them.
package struct MatchPrinter {
    package let output: Output
    package let masksSecrets: Bool
    package private(set) var count: Int64 = 0
    private var rows: [[String]] = []
    /// What comes before the next match in JSON.
    private var before = MatchPrinter.opening

    package init(output: Output, showsSecrets: Bool) {
        self.output = output
        masksSecrets = !showsSecrets && (output.format == .json || output.format == .table)
    }

    private static let opening = Array("{\"matches\":[".utf8)

    package mutating func add(_ matches: [Usagepb.Match], secrets: Set<[UInt8]>) throws(ExitError) {
        var text: [UInt8] = []
        for match in matches {
            switch output.format {
            case .json: text += exchange(&before, with: [UInt8(ascii: ",")]) + Self.json(match, isHidden: secrets.contains(match.key))
            case .table: rows.append(row(match, isHidden: secrets.contains(match.key)))
            default: text += (UsageText.shown(match.key, output) + "\n").utf8
            }
        }
        count += Int64(matches.count)
        Terminal.print(text)
        try StandardStreams.checkOutput()
    }

    package func finish(_ last: Usagepb.SearchResponse) throws(ExitError) {
        if output.format == .table { Terminal.print(Output.table(["key", "in", "value"], rows).text) }
        if output.format == .json {
            if count == 0 { Terminal.print(Self.opening) }
            Terminal.print("],\"count\":\(count),\"revision\":\(last.revision),\"partial\":\(last.partial)}\n")
        }
        if last.partial { Terminal.error(UsageText.partial) }
        try StandardStreams.checkOutput()
    }

    private func row(_ match: Usagepb.Match, isHidden: Bool) -> [String] {
        let key = UsageText.shown(match.key, output)
        guard match.inValue else { return [key, "key", ""] }
        let isCut = match.excerptOffset + Int64(match.excerpt.count) < match.valueSize
        let excerpt = (match.excerptOffset > 0 ? "..." : "") + UsageText.shown(match.excerpt, output) + (isCut ? "..." : "")
        return [key, match.inKey ? "both" : "value", isHidden ? "(hidden; see --show-secrets)" : excerpt]
    }

    private static func json(_ match: Usagepb.Match, isHidden: Bool) -> [UInt8] {
        Output.json { json in
            json.open()
            json.usageField("key", bytes: match.key)
            json.field("mod_revision", always: match.modRevision)
            json.field("in_key", always: match.inKey)
            json.field("in_value", always: match.inValue)
            if match.inValue {
                json.usageField("excerpt", bytes: isHidden ? [] : match.excerpt)
                if isHidden { json.field("hidden", always: true) }
                json.field("excerpt_offset", always: match.excerptOffset)
                json.field("value_size", always: match.valueSize)
            }
            json.close()
        }
    }
}
