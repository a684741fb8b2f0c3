import EtcdBase
import EtcdWire

/// What a transaction has done, for metrics.
package struct TxnWork: Sendable {
    package var puts: UInt64 = 0
    package var deletes: UInt64 = 0
    package var ranges: UInt64 = 0
    /// Bytes of keys and values.
    package var putBytes: UInt64 = 0
    /// It has compared, read or deleted a range of keys, and not only single ones.
    package var isBroad = false

    package var operations: UInt64 { puts + deletes + ranges }
}

extension TxnPlan {
    /// The operations that the last run of this plan carried out.
    package var work: TxnWork {
        var work = TxnWork()
        for index in compares.indices where !compares[index].rangeEnd.isEmpty { work.isBroad = true }
        add(level: 0, to: &work)
        return work
    }

    private func add(level: Int, to work: inout TxnWork) {
        for index in taken(level) {
            switch operations[index] {
            case .none: break
            case .put(let put):
                work.puts += 1
                work.putBytes += UInt64(put.key.count + put.value.count)
            case .range(let range):
                work.ranges += 1
                if !range.rangeEnd.isEmpty { work.isBroad = true }
            case .deleteRange(let range):
                work.deletes += 1
                if !range.rangeEnd.isEmpty { work.isBroad = true }
            case .txn(let nested): add(level: nested, to: &work)
            }
        }
    }
}
