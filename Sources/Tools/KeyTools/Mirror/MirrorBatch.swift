import EtcdClientCore
import EtcdWire

/// Changes that go to the destination in one transaction.
///
/// Several revisions of the source may share one, if none of them has a key of another: what readers of the destination see was
/// there at the source at some time. A revision is divided only when it alone has too many changes.
struct MirrorBatch {
    struct Change: Equatable {
        package let key: [UInt8]
        /// Nil: the key is deleted.
        package let value: [UInt8]?

        /// About what it takes in the request.
        fileprivate var size: Int { key.count + (value?.count ?? 0) + 32 }
    }

    /// Below the size of a request that members accept by default, which is 1.5 MiB.
    private static let bytesMax = 1 << 20

    private let operationsMax: Int
    private(set) var changes: [Change] = []
    /// The source's last revision in it; 0 while all keys are copied.
    var revision: Int64 = 0
    private var keys: Set<[UInt8]> = []
    private var bytes = 0

    init(operationsMax: Int) { self.operationsMax = operationsMax }

    var isEmpty: Bool { changes.isEmpty }

    /// Whether all these changes fit in too.
    func hasRoom(for others: [Change]) -> Bool {
        changes.count + others.count <= operationsMax && bytes + others.reduce(0) { $0 + $1.size } <= Self.bytesMax
            && !others.contains { keys.contains($0.key) }
    }

    mutating func add(_ change: Change) {
        changes.append(change)
        keys.insert(change.key)
        bytes += change.size
    }

    var request: Etcdserverpb.TxnRequest {
        let steps: [Operation] = changes.map { change in change.value.map { Operation.put(change.key, $0) } ?? .delete(.key(change.key)) }
        return .with { $0.success = steps.map(\.message) }
    }
}
