import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import MVCC
import TextFormats

/// One quota with the usage of its prefix, and how they are printed.
struct QuotaStanding {
    private let prefix: [UInt8]
    private var rule = QuotaRule()
    /// Why the members ignore it.
    private var fault: String?
    /// Nil if the user may not read the prefix.
    private var used: (keys: Int64, bytes: Int64)?

    /// `position`: among the stored quotas.
    init(_ stored: Mvccpb.KeyValue, position: Int, _ context: CommandContext) throws(ExitError) {
        let (key, value) = (stored.key, stored.value)
        prefix = Array(key.dropFirst(QuotaRule.keyPrefix.count))
        do throws(QuotaRule.Fault) { rule = try QuotaRule(key: key.rawSpan, value: value.rawSpan) } catch { fault = error.description }
        if position >= QuotaRule.countMax { fault = "there are more than \(QuotaRule.countMax) quotas" }
        let source = try UsageSource(context.client(), title: "Counting \(GoText.quote(prefix))")
        do throws(ClientError) { used = try Self.measure(prefix, source) } catch {
            guard error.known == .permissionDenied else { throw error.exit }
        }
    }

    /// As `du` counts, without the quotas' own keys. Nil if the user may read only a part.
    private static func measure(_ prefix: [UInt8], _ source: UsageSource) throws(ClientError) -> (keys: Int64, bytes: Int64)? {
        defer { source.endProgress() }
        let all = try source.children(.with { ($0.prefix, $0.limit, $0.order) = (prefix, 1, .name) })
        guard !all.partial else { return nil }
        guard QuotaRule.keyPrefix.starts(with: prefix) else { return (all.keys, all.size) }
        let rules = try source.children(.with { ($0.prefix, $0.limit, $0.revision) = (QuotaRule.keyPrefix, 1, all.revision) })
        return (all.keys - rules.keys, all.size - rules.size)
    }

    private var mode: String { rule.onlyWarns ? "warn" : "enforce" }

    private var state: String {
        guard fault == nil else { return "invalid" }
        guard let used else { return "unknown" }
        if used.keys > rule.keys ?? .max || used.bytes > rule.bytes ?? .max { return "exceeded" }
        return used.keys == rule.keys || used.bytes == rule.bytes ? "full" : "ok"
    }

    // MARK: Printing

    /// The simple format is the table.
    static func print(_ quotas: [QuotaStanding], asList: Bool, _ output: Output) throws(ExitError) {
        let titles = ["prefix", "keys", "key limit", "bytes", "byte limit", "mode", "state"]
        let table = Output.table(titles, quotas.map { $0.row(isHex: output.isHex) })
        try output.print(
            simple: { quotas.isEmpty ? "" : table.text }, fields: { quotas.map(\.fields).joined(separator: "\n") }, table: { table },
            json: {
                guard !asList else { return Output.jsonList(quotas) { $0.write(&$1) } }
                return Output.jsonObject { quotas.first?.write(&$0) }
            })
        try StandardStreams.checkOutput()
        for quota in quotas {
            if let fault = quota.fault { Terminal.error("Warning: the quota of \(GoText.quote(quota.prefix)) has no effect: \(fault)\n") }
        }
    }

    private func row(isHex: Bool) -> [String] {
        func size(_ bytes: Int64) -> String { GoText.size(UInt64(max(0, bytes))) }
        return [
            isHex ? GoText.hexBytes(prefix) : GoText.quote(prefix), used.map { String($0.keys) } ?? "?", rule.keys.map { String($0) } ?? "-",
            used.map { size($0.bytes) } ?? "?", rule.bytes.map(size) ?? "-", fault == nil ? mode : "-", state,
        ]
    }

    private var numbers: [(field: String, json: String, value: Int64?)] {
        [
            ("Keys", "keys", used?.keys), ("KeyLimit", "key_limit", rule.keys), ("Bytes", "bytes", used?.bytes),
            ("ByteLimit", "byte_limit", rule.bytes),
        ]
    }

    private var fields: String {
        let lines = numbers.compactMap { number in number.value.map { "\"\(number.field)\" : \($0)\n" } }
        return "\"Prefix\" : \(GoText.quote(prefix))\n\(lines.joined())\"Mode\" : \"\(mode)\"\n\"State\" : \"\(state)\"\n"
    }

    /// The prefix is in base64, as keys are in all JSON of this tool.
    private func write(_ json: inout JSONWriter) {
        json.field("prefix", always: prefix)
        json.field("prefix_text", always: QuotaRule.readable(prefix))
        for case (_, let name, let value?) in numbers { json.field(name, always: value) }
        json.field("mode", always: mode)
        json.field("state", always: state)
        json.field("error", string: fault ?? "")
    }
}
