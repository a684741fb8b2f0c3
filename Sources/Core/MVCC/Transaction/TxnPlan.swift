import EtcdBase
import EtcdWire

/// A TxnRequest, decoded into flat arrays together with its nested transactions. The arrays are reused, so that decoding allocates
/// nothing. All ranges refer to the message, which has to be passed along with the plan.
package struct TxnPlan: ~Copyable {
    /// One TxnRequest. The outer one is level 0.
    package struct Level: Sendable {
        package var compares: Range<Int>
        package var success: Range<Int>
        package var failure: Range<Int>
    }

    package enum Operation: Sendable {
        /// A RequestOp without a request.
        case none
        case range(Etcdserverpb.RangeRequest.View)
        case put(Etcdserverpb.PutRequest.View)
        case deleteRange(Etcdserverpb.DeleteRangeRequest.View)
        /// The level of a nested transaction.
        case txn(Int)
    }

    package struct Compare: Sendable {
        package var result: Int32 = 0
        package var target: Int32 = 0
        package var key = ByteRange()
        package var rangeEnd = ByteRange()
        /// The field number of the operand; 0 if there is none.
        package var operandField: UInt32 = 0
        package var number: Int64 = 0
        package var value = ByteRange()
    }

    package private(set) var levels: [Level] = []
    package private(set) var operations: [Operation] = []
    package private(set) var compares: [Compare] = []
    /// Whether the comparisons of each level hold, set by `Store.txn`. Without meaning for levels in branches that do not run.
    var succeeded: [Bool] = []

    package init() {}

    /// Decodes the TxnRequest at `range` of `message`.
    package mutating func decode(_ message: RawSpan, _ range: ByteRange) throws(WireError) {
        levels.removeAll(keepingCapacity: true)
        operations.removeAll(keepingCapacity: true)
        compares.removeAll(keepingCapacity: true)
        _ = try decodeLevel(message, try FieldCursor(message).nested(range))
    }

    package mutating func decode(_ message: RawSpan) throws(WireError) {
        try decode(message, ByteRange(offset: 0, count: message.byteCount))
    }

    /// For a request that may not have been admitted, such as one in a log line. False if it has too many operations to be worth their memory.
    package mutating func decodeUnlessHuge(_ message: RawSpan) throws(WireError) -> Bool {
        if message.byteCount >= TxnShape.longBytes, try TxnShape(message).planBytes >= 8 << 20 { return false }
        try decode(message)
        return true
    }

    private mutating func decodeLevel(_ message: RawSpan, _ cursor: FieldCursor) throws(WireError) -> Int {
        let index = levels.count
        levels.append(Level(compares: 0..<0, success: 0..<0, failure: 0..<0))
        let firstCompare = compares.count
        var rest = cursor
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            if tag.number == 1 {
                compares.append(try TxnPlan.compare(message, try rest.nested(try rest.range(message, tag))))
            } else {
                try rest.skip(message, tag)
            }
        }
        levels[index].compares = firstCompare..<compares.count
        levels[index].success = try decodeBranch(message, cursor, field: 2)
        levels[index].failure = try decodeBranch(message, cursor, field: 3)
        return index
    }

    /// The operations of a branch are next to each other, and those of its nested transactions follow them.
    private mutating func decodeBranch(_ message: RawSpan, _ cursor: FieldCursor, field: UInt32) throws(WireError) -> Range<Int> {
        let first = operations.count
        var rest = cursor
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            if tag.number == field {
                operations.append(try TxnPlan.operation(message, try rest.nested(try rest.range(message, tag))))
            } else {
                try rest.skip(message, tag)
            }
        }
        let branch = first..<operations.count
        guard hasNested(branch) else { return branch }
        var next = first
        rest = cursor
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            guard tag.number == field else {
                try rest.skip(message, tag)
                continue
            }
            let operation = try rest.nested(try rest.range(message, tag))
            if case .txn = operations[next] { operations[next] = .txn(try decodeNested(message, operation)) }
            next += 1
        }
        return branch
    }

    private func hasNested(_ branch: Range<Int>) -> Bool {
        for index in branch { if case .txn = operations[index] { return true } }
        return false
    }

    private mutating func decodeNested(_ message: RawSpan, _ operation: FieldCursor) throws(WireError) -> Int {
        var rest = operation
        var body = ByteRange()
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            if tag.number == 4 { body = try rest.range(message, tag) } else { try rest.skip(message, tag) }
        }
        return try decodeLevel(message, try operation.nested(body))
    }

    /// If a RequestOp has several requests, the last one counts, as in every protobuf oneof. A transaction that another request replaces is
    /// decoded all the same: Go members decode what is in the log, and end when they cannot.
    private static func operation(_ message: RawSpan, _ cursor: FieldCursor) throws(WireError) -> Operation {
        var rest = cursor
        var operation = Operation.none
        var transaction: FieldCursor?
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            guard (1...4).contains(tag.number) else {
                try rest.skip(message, tag)
                continue
            }
            let request = try rest.range(message, tag)
            if let replaced = transaction.take() {
                var plan = TxnPlan()
                _ = try plan.decodeLevel(message, replaced)
            }
            switch tag.number {
            case 1: operation = .range(try Etcdserverpb.RangeRequest.View(decoding: message, request))
            case 2: operation = .put(try Etcdserverpb.PutRequest.View(decoding: message, request))
            case 3: operation = .deleteRange(try Etcdserverpb.DeleteRangeRequest.View(decoding: message, request))
            default:
                transaction = try cursor.nested(request)
                operation = .txn(-1)
            }
        }
        return operation
    }

    private static func compare(_ message: RawSpan, _ cursor: FieldCursor) throws(WireError) -> Compare {
        var rest = cursor
        var compare = Compare()
        while !rest.isAtEnd {
            let tag = try rest.tag(message)
            switch tag.number {
            case 1: compare.result = Int32(truncatingIfNeeded: try rest.number(message, tag))
            case 2: compare.target = Int32(truncatingIfNeeded: try rest.number(message, tag))
            case 3: compare.key = try rest.range(message, tag)
            case 4, 5, 6, 8:
                compare.number = Int64(bitPattern: try rest.number(message, tag))
                compare.operandField = tag.number
            case 7:
                compare.value = try rest.range(message, tag)
                compare.operandField = 7
            case 64: compare.rangeEnd = try rest.range(message, tag)
            default: try rest.skip(message, tag)
            }
        }
        return compare
    }

    /// No branch has anything but ranges, those of nested transactions included. Such a transaction is a read: it is answered by one
    /// member and not proposed. (etcd proposes it if there is a nested transaction. The answer is the same.)
    package var isReadOnly: Bool {
        for operation in operations {
            switch operation {
            case .range, .txn: continue
            case .put, .deleteRange, .none: return false
            }
        }
        return true
    }

    /// Of a read: the client has allowed an answer without a quorum, by marking all its ranges as serializable. Comparisons alone allow
    /// nothing. A nested transaction is linearizable in etcd, because etcd proposes it.
    package var isSerializable: Bool {
        for operation in operations {
            guard case .range(let range) = operation, range.serializable else { return false }
        }
        return !operations.isEmpty || compares.isEmpty
    }
}
