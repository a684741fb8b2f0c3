import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import MVCC

/// One quota with the usage of its prefix, and how they are printed.
struct QuotaStanding {
    private let prefix: [UInt8]
    private var rule = QuotaRule()
    /// Why the members ignore it.
    private var fault: String?
    /// Nil if the user may not read the prefix.
    private var used: (keys: Int64, bytes: Int64)?

    /// `position`: among the stored quotas.
    init(_ stored: Mvccpb.KeyValue, position: Int, _ client: EtcdClient) throws(ExitError) {
        let (key, value) = (stored.key, stored.value)
        prefix = Array(key.dropFirst(QuotaRule.keyPrefix.count))
        do throws(QuotaRule.Fault) { rule = try QuotaRule(key: key.rawSpan, value: value.rawSpan) } catch { fault = error.description }
        if position >= QuotaRule.countMax { fault = "there are more than \(QuotaRule.countMax) quotas" }
        do throws(ClientError) { used = try Self.measure(prefix, client) } catch {
            guard error.known == .permissionDenied else { throw error.exit }
        }
    }

    /// Reads the prefix page by page, each at the present revision, so that no compaction can interrupt it.
    private static func measure(_ prefix: [UInt8], _ client: EtcdClient) throws(ClientError) -> (keys: Int64, bytes: Int64) {
        var (keys, bytes): (Int64, Int64) = (0, 0)
        var (rest, options, bar) = (KeyRange.prefix(prefix), GetOptions(), ProgressBar("Counting \(GoText.quote(prefix))"))
        defer { bar.interrupt() }
        options.limit = 64
        while true {
            let (page, before) = (try client.get(rest, options).message, bytes)
            for pair in page.kvs where !pair.key.starts(with: QuotaRule.keyPrefix) {
                keys += 1
                bytes += Int64(pair.key.count + pair.value.count)
            }
            guard page.more, let last = page.kvs.last else { return (keys, bytes) }
            rest = .range(last.key + [0], rest.end)
            options.limit = bytes - before < 2 << 20 ? min(options.limit * 2, 8192) : max(options.limit / 2, 1)
            if keys > 10_000 { bar.update(Int(keys), of: Int(keys + page.count) - page.kvs.count) }
        }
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
                return Output.json { json in
                    json.open()
                    quotas.first?.write(&json)
                    json.close()
                }
            })
        try StandardStreams.checkOutput()
        for quota in quotas {
            if let fault = quota.fault { Terminal.error("Warning: the quota of \(GoText.quote(quota.prefix)) has no effect: \(fault)\n") }
        }
    }

    private func row(isHex: Bool) -> [String] {
        func size(_ bytes: Int64) -> String { GoText.size(UInt64(bytes)) }
        return [
            isHex ? GoText.hexBytes(prefix) : GoText.quote(prefix), used.map { String($0.keys) } ?? "?", rule.keys.map { String($0) } ?? "-",
            used.map { size($0.bytes) } ?? "?", rule.bytes.map(size) ?? "-", fault == nil ? mode : "-", state,
        ]
    }

    private var numbers: [(field: String, json: String, value: Int64?)] {
        [("Keys", "keys", used?.keys), ("KeyLimit", "key_limit", rule.keys), ("Bytes", "bytes", used?.bytes), ("ByteLimit", "byte_limit", rule.bytes)]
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
