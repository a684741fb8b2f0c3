import CommandLine
import EtcdBase
import EtcdWire

/// The sum of the members' answers to Top, and how it is printed. Each member covers a time of its own, so rates are computed before they are summed.
struct SummedTraffic {
    struct View {
        /// The positions in `columns` whose sum decides the order.
        let order: [Int]
        /// 0: none.
        let limit: Int
        let separator: [UInt8]
    }

    private struct Name: Hashable {
        let bytes: [UInt8]
        let isPrefix: Bool
    }

    /// By `columns`.
    private struct Numbers {
        var counts: [Int64] = [0, 0, 0, 0]
        var rates: [Double] = [0, 0, 0, 0]
    }

    private static let columns = ["reads", "writes", "read_bytes", "write_bytes"]
    private static let listNames = [(one: "prefix", all: "prefixes"), (one: "user", all: "users"), (one: "address", all: "addresses")]

    /// Two endpoints may lead to the same member, which counts once.
    private(set) var members: Set<UInt64> = []
    /// By `listNames`.
    private var lists: [[Name: Numbers]] = [[:], [:], [:]]
    private var milliseconds: Int64 = 0
    private var isEstimated = false
    private var isPartial = false

    mutating func add(_ response: Usagepb.TopResponse) {
        guard members.insert(response.header?.memberID ?? 0).inserted else { return }
        milliseconds = max(milliseconds, response.milliseconds)
        (isEstimated, isPartial) = (isEstimated || response.estimated, isPartial || response.partial)
        for (list, rows) in [response.prefixes, response.users, response.addresses].enumerated() {
            for row in rows {
                let name = Name(bytes: row.name, isPrefix: row.isPrefix)
                var numbers = lists[list][name] ?? Numbers()
                for (column, count) in [row.reads, row.writes, row.readBytes, row.writeBytes].enumerated() {
                    numbers.counts[column] = saturatingSum(numbers.counts[column], count)
                    numbers.rates[column] += Double(count) * 1000 / Double(max(1, response.milliseconds))
                }
                lists[list][name] = numbers
            }
        }
    }

    func printed(_ view: View, _ output: Output) -> [UInt8] { output.format == .json ? json(view) : Array(text(view, output).utf8) }

    private func rows(_ list: Int, _ view: View) -> ArraySlice<(key: Name, value: Numbers)> {
        func rank(_ numbers: Numbers) -> Int64 { view.order.reduce(0) { saturatingSum($0, numbers.counts[$1]) } }
        let sorted = lists[list].sorted { first, second in
            let (mine, theirs) = (rank(first.value), rank(second.value))
            return mine != theirs ? mine > theirs : first.key.bytes.lexicographicallyPrecedes(second.key.bytes)
        }
        return sorted.prefix(view.limit == 0 ? .max : view.limit)
    }

    private func text(_ view: View, _ output: Output) -> String {
        var text = "last \((milliseconds + 999) / 1000) s, \(members.count) member\(members.count == 1 ? "" : "s")"
        text += isEstimated ? "; the numbers are estimates\n" : "\n"
        if isPartial { text += "only readable keys are included; users and addresses need the role root, and no namespace\n" }
        for list in lists.indices where list == 0 || !lists[list].isEmpty {
            let cells = rows(list, view).map { name, numbers in
                let isOpen = name.isPrefix && !name.bytes.reversed().starts(with: view.separator.reversed())
                let shown = (isOpen && name.bytes.isEmpty ? "" : UsageText.shown(name.bytes, output)) + (isOpen ? "*" : "")
                return [
                    "\(numbers.counts[0])", GoText.fixed(numbers.rates[0], 1), UsageText.size(numbers.counts[2]),
                    "\(numbers.counts[1])", GoText.fixed(numbers.rates[1], 1), UsageText.size(numbers.counts[3]), shown,
                ]
            }
            text += "\n" + UsageText.table(["reads", "reads/s", "read", "writes", "writes/s", "written", Self.listNames[list].one], cells, output)
        }
        return text
    }

    private func json(_ view: View) -> [UInt8] {
        Output.json { json in
            json.open()
            json.field("milliseconds", always: milliseconds)
            json.field("members", always: Int64(members.count))
            json.field("estimated", always: isEstimated)
            json.field("partial", always: isPartial)
            for list in lists.indices {
                json.name(Self.listNames[list].all)
                json.openList()
                for (name, numbers) in rows(list, view) {
                    json.open()
                    json.usageField("name", bytes: name.bytes)
                    json.field("is_prefix", always: name.isPrefix)
                    for (column, count) in zip(Self.columns, numbers.counts) { json.field(column, always: count) }
                    json.close()
                }
                json.closeList()
            }
            json.close()
            json.endLine()
        }
    }
}
