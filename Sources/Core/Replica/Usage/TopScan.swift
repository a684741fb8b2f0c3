import Auth
import EtcdBase
import EtcdWire
import MVCC

/// Top: sums the periods of the `TrafficLog`. Decides what the caller sees of them: a name counts only if the caller may read all keys that it stands
/// for, and users and addresses are shown only to a caller who is limited neither by permissions nor by a namespace.
final class TopScan: UsageScan {
    private enum List: Int { case prefixes, users, addresses }

    private let request: Usagepb.TopRequest
    /// With the namespace.
    private let scope: [UInt8]
    private let levels: KeyLevels
    /// Nil: all keys.
    private let readable: KeyIntervals?
    /// What is still to be summed.
    private var tables: [(list: List, entries: [TrafficTable.Name: TrafficTable.Counts].Iterator)] = []
    /// By `List`.
    private var sums = [TrafficTable](repeating: TrafficTable(), count: 3)
    private var hasFoldedKeys = false
    private var response = Usagepb.TopResponse()
    var hasYielded = false

    private static let entryEffort = 24

    init(_ request: Usagepb.TopRequest, readable: KeyIntervals?, _ log: TrafficLog, now: Instant) throws(UsageRefusal) {
        try UsageRefusal.check("the limit", request.limit)
        try UsageRefusal.check("the time in seconds", request.seconds, in: 0...TrafficLog.secondsMax)
        levels = try KeyLevels(prefixBytes: request.prefix.count, separator: request.separator, depth: request.depth, usualDepth: 2)
        (self.request, self.readable, scope) = (request, readable, request.namespace + request.prefix)
        let periods = log.periods(of: .seconds(request.seconds == 0 ? 60 : request.seconds), now: now)
        response.milliseconds = max(1, (now - periods[0].began).milliseconds)
        response.partial = readable != nil || !request.namespace.isEmpty
        for period in periods { include(period) }
    }

    private func include(_ period: TrafficLog.Period) {
        tables.append((.prefixes, period.keys.counts.makeIterator()))
        hasFoldedKeys = hasFoldedKeys || period.keys.isFolded
        if period.isSampled || period.keys.hasLostLevels { response.estimated = true }
        guard !response.partial else { return }
        tables += [(.users, period.users.counts.makeIterator()), (.addresses, period.addresses.counts.makeIterator())]
        if period.users.isFolded || period.addresses.isFolded { response.estimated = true }
    }

    var revision: Int64 { .max }

    func advance(in store: borrowing Store, effort: Int, into out: inout ByteBuffer) -> Bool {
        for _ in 0...effort / Self.entryEffort {
            guard let list = tables.last?.list else {
                finish().encode(into: &out)
                return true
            }
            guard let (name, counts) = tables[tables.count - 1].entries.next() else {
                tables.removeLast()
                continue
            }
            if let shown = list == .prefixes ? shownName(ofKeys: name) : name { sums[list.rawValue].add(shown, counts) }
        }
        return false
    }

    /// Nil: they are outside the prefix, or not all readable.
    private func shownName(ofKeys name: TrafficTable.Name) -> TrafficTable.Name? {
        let (text, scope) = (name.text, scope)
        guard text.span.begins(with: scope.rawSpan) else { return nil }
        if let readable, !(name.isPrefix ? readable.contains(prefix: text.array) : readable.contains(text.span, RawSpan())) { return nil }
        let key = text.slice(request.namespace.count, count: text.count - request.namespace.count)
        if let length = levels.cut(key.span).length { return .init(key.slice(0, count: length), isPrefix: true) }
        // These counts may belong to keys that are also listed by themselves.
        if name.isPrefix, hasFoldedKeys { response.estimated = true }
        return .init(key, isPrefix: name.isPrefix)
    }

    private func finish() -> Usagepb.TopResponse {
        // Folding keeps the sums of whole levels, and only those.
        let endsLevel = scope.last.map(TrafficTable.separators.contains) ?? true
        let needsOnlyLevels = readable == nil && endsLevel && TrafficTable.separators.contains { levels.separator == [$0] }
        if hasFoldedKeys && !needsOnlyLevels || sums.contains(where: \.isFolded) { response.estimated = true }
        (response.prefixes, response.users, response.addresses) = (rows(.prefixes), rows(.users), rows(.addresses))
        return response
    }

    private func rows(_ list: List) -> [Usagepb.Traffic] {
        let rows = sums[list.rawValue].counts.map { name, counts in
            var row = Usagepb.Traffic()
            (row.name, row.isPrefix) = (name.text.array, name.isPrefix)
            (row.reads, row.writes, row.readBytes, row.writeBytes) = (counts.reads, counts.writes, counts.readBytes, counts.writeBytes)
            return row
        }
        let sorted = rows.ordered { first, second in
            let (mine, theirs) = (first.reads + first.writes, second.reads + second.writes)
            return mine != theirs ? mine > theirs : first.name == second.name ? second.isPrefix : first.name.compare(second.name.rawSpan) < 0
        }
        return request.limit == 0 ? sorted : Array(sorted.prefix(Int(request.limit)))
    }
}
