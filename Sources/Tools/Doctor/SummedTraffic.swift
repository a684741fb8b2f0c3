import EtcdBase
import EtcdWire

/// The sum of the members' answers to Top. Each member covers a time of its own, so rates are computed before they are summed.
package struct SummedTraffic {
    package struct Name: Hashable {
        package let bytes: [UInt8]
        package let isPrefix: Bool
    }

    /// By `columns`.
    package struct Numbers {
        package var counts: [Int64] = [0, 0, 0, 0]
        package var rates: [Double] = [0, 0, 0, 0]
    }

    package static let columns = ["reads", "writes", "read_bytes", "write_bytes"]

    /// Two endpoints may lead to the same member, which counts once.
    package private(set) var members: Set<UInt64> = []
    /// Prefixes, users and addresses.
    package private(set) var lists: [[Name: Numbers]] = [[:], [:], [:]]
    package private(set) var milliseconds: Int64 = 0
    package private(set) var isEstimated = false
    package private(set) var isPartial = false

    package init() {}

    package mutating func add(_ response: Usagepb.TopResponse) {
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

    /// The busiest first, by the sum of the `columns` at the positions in `order`. A `limit` of 0 is none.
    package func rows(_ list: Int, order: [Int], limit: Int) -> ArraySlice<(key: Name, value: Numbers)> {
        func rank(_ numbers: Numbers) -> Int64 { order.reduce(0) { saturatingSum($0, numbers.counts[$1]) } }
        let sorted = lists[list].ordered { first, second in
            let (mine, theirs) = (rank(first.value), rank(second.value))
            return mine != theirs ? mine > theirs : first.key.bytes.lexicographicallyPrecedes(second.key.bytes)
        }
        return sorted.prefix(limit == 0 ? .max : limit)
    }
}
