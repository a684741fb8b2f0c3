import MVCC

/// Requests that had an effect, since the start of the process.
package struct OperationCounts {
    package internal(set) var puts: UInt64 = 0
    /// Bytes of keys and values.
    package internal(set) var putBytes: UInt64 = 0
    package internal(set) var deletes: UInt64 = 0
    package internal(set) var ranges: UInt64 = 0
    package internal(set) var transactions: UInt64 = 0
    package internal(set) var leaseGrants: UInt64 = 0
    package internal(set) var leaseRevocations: UInt64 = 0
    /// In seconds, as granted.
    package internal(set) var leaseTTLs = Distribution(from: 1, count: 24)

    /// As etcd counts them: each operation by its kind, and as a transaction only what has several.
    mutating func add(_ work: TxnWork) {
        puts += work.puts
        putBytes += work.putBytes
        deletes += work.deletes
        ranges += work.ranges
        if work.operations > 1 { transactions += 1 }
    }
}
