import EtcdBase
import EtcdWire

/// What a TxnRequest holds, found without allocating. Decoding an operation of two bytes takes fifty times that, so a long request is looked at
/// first.
package struct TxnShape {
    /// Comparisons and operations, of all levels.
    package private(set) var itemCount: Int = 0
    /// The lowest `--max-txn-ops` that allows the request.
    package private(set) var operationsNeeded: Int = 0
    package private(set) var hasPut: Bool = false

    /// A shorter request cannot take a megabyte.
    package static var longBytes: Int { 16 << 10 }

    package init(_ message: RawSpan) throws(WireError) { operationsNeeded = try add(level: try FieldCursor(message), message) }

    /// Of the `TxnPlan`, whose arrays grow by doubling.
    package var planBytes: Int { 2 * itemCount * MemoryLayout<TxnPlan.Operation>.stride }

    /// Returns the limit that this level needs, by the rule of `RequestValidation`.
    private mutating func add(level: FieldCursor, _ message: RawSpan) throws(WireError) -> Int {
        var (rest, counts, nestedNeed): (FieldCursor, SIMD4<Int>, Int) = (level, .zero, 0)
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            guard (1...3).contains(tag.number) else {
                try rest.skip(message, tag)
                continue
            }
            counts[Int(tag.number)] += 1
            itemCount += 1
            var operation: FieldCursor = try rest.nested(try rest.range(message, tag))
            while tag.number != 1, !operation.isAtEnd {
                let kind = try operation.tag(message)
                hasPut = hasPut || kind.number == 2
                guard kind.number == 4 else {
                    try operation.skip(message, kind)
                    continue
                }
                nestedNeed = max(nestedNeed, try add(level: try operation.nested(try operation.range(message, kind)), message))
            }
        }
        return counts.max() + nestedNeed
    }
}
