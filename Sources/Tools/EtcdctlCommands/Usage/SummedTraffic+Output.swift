import Doctor
import EtcdBase
import EtcdWire
import KeyTools
import TextFormats

/// How `etcdctl top` prints the sums.
extension SummedTraffic {
    struct View {
        /// The positions in `columns` whose sum decides the order.
        let order: [Int]
        /// 0: none.
        let limit: Int
        let separator: [UInt8]
    }

    private static let listNames = [(one: "prefix", all: "prefixes"), (one: "user", all: "users"), (one: "address", all: "addresses")]

    func printed(_ view: View, _ output: Output) -> [UInt8] { output.format == .json ? json(view) : Array(text(view, output).utf8) }

    private func text(_ view: View, _ output: Output) -> String {
        var text = "last \((milliseconds + 999) / 1000) s, \(members.count) member\(members.count == 1 ? "" : "s")"
        text += isEstimated ? "; the numbers are estimates\n" : "\n"
        if isPartial { text += "only readable keys are included; users and addresses need the role root, and no namespace\n" }
        for list in lists.indices where list == 0 || !lists[list].isEmpty {
            let cells = rows(list, order: view.order, limit: view.limit).map { name, numbers in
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
                json.list(Self.listNames[list].all, Array(rows(list, order: view.order, limit: view.limit))) { row, json in
                    let (name, numbers) = row
                    json.usageField("name", bytes: name.bytes)
                    json.field("is_prefix", always: name.isPrefix)
                    for (column, count) in zip(Self.columns, numbers.counts) { json.field(column, always: count) }
                }
            }
            json.close()
            json.endLine()
        }
    }
}
