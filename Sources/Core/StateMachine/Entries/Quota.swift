import EtcdBase
import EtcdWire
import MVCC

/// How many bytes a write may add to the database (limits.tsv, "quota").
package enum Quota {
    package static let leaseGrantCost: Int64 = 64
    private static let putOverhead: Int64 = 256

    @inline(__always)
    package static func cost(ofPut put: Etcdserverpb.PutRequest.View) -> Int64 {
        putOverhead + Int64(put.key.count) + Int64(put.value.count)
    }

    /// The cost of the more expensive branch. 0 if neither contains a put.
    package static func cost(of txn: borrowing TxnPlan, level: Int = 0) -> Int64 {
        max(cost(of: txn, txn.levels[level].success), cost(of: txn, txn.levels[level].failure))
    }

    /// Kubernetes compacts only after it has written a revision to this key, in a transaction that tells its API servers whose turn it is. A proxy may
    /// have put a namespace before the key.
    private static let compactionKey = Array("compact_rev_key".utf8)
    private static let claimBytesMax: Int64 = 256

    /// Whether the transaction writes nothing but a few bytes to that key.
    package static func isCompactionClaim(_ txn: borrowing TxnPlan, in message: RawSpan) -> Bool {
        guard cost(of: txn) <= putOverhead + claimBytesMax else { return false }
        for operation in txn.operations {
            switch operation {
            case .range: continue
            case .put(let put): if !message.subscripted(put.key).array.reversed().starts(with: compactionKey.reversed()) { return false }
            case .deleteRange, .txn, .none: return false
            }
        }
        return true
    }

    private static func cost(of txn: borrowing TxnPlan, _ branch: Range<Int>) -> Int64 {
        var sum: Int64 = 0
        for index in branch {
            switch txn.operations[index] {
            case .put(let put): sum += cost(ofPut: put)
            case .txn(let level): sum += cost(of: txn, level: level)
            case .range, .deleteRange, .none: break
            }
        }
        return sum
    }
}
