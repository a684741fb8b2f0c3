import EtcdWire

/// The keys that a read has found. It is a collection of them.
public struct ReadResult: Hashable, Sendable {
    /// In the requested order.
    public let keyValues: [KeyValue]
    /// The revision as of which the keys were read. A watch from the next one misses no change.
    public let revision: Revision
    /// The limit has left out some keys.
    public let hasMore: Bool
    /// The number of keys in the range, whatever the limit and the bounds on revisions.
    public let total: Int

    /// For tests. Without `total`, it is the number of these keys.
    public init(keyValues: [KeyValue], revision: Revision = 1, hasMore: Bool = false, total: Int? = nil) {
        (self.keyValues, self.revision, self.hasMore, self.total) = (keyValues, revision, hasMore, total ?? keyValues.count)
    }

    init(_ message: Etcdserverpb.RangeResponse, for request: Etcdserverpb.RangeRequest, in namespace: KeyNamespace) {
        keyValues = message.kvs.map { KeyValue($0, in: namespace) }
        revision = request.revision > 0 ? Revision(rawValue: request.revision) : Revision(message.header)
        hasMore = message.more
        total = Int(message.count)
    }
}

extension ReadResult: RandomAccessCollection {
    /// Zero.
    public var startIndex: Int { 0 }
    /// The number of keys in the result.
    public var endIndex: Int { keyValues.count }
    /// One key.
    public subscript(position: Int) -> KeyValue { keyValues[position] }
}

/// The result of a put.
public struct PutResult: Hashable, Sendable {
    /// The revision that the put has made.
    public let revision: Revision
    /// The key as it was before, if that was requested and the key existed.
    public let previous: KeyValue?

    /// For tests.
    public init(revision: Revision, previous: KeyValue? = nil) { (self.revision, self.previous) = (revision, previous) }

    init(_ message: Etcdserverpb.PutResponse, in namespace: KeyNamespace) {
        revision = Revision(message.header)
        previous = message.prevKv.map { KeyValue($0, in: namespace) }
    }
}

/// The result of a delete.
public struct DeleteResult: Hashable, Sendable {
    /// The cluster's revision afterwards.
    public let revision: Revision
    /// The number of deleted keys.
    public let deleted: Int
    /// The deleted keys with their values, if they were requested.
    public let previous: [KeyValue]

    /// For tests.
    public init(revision: Revision, deleted: Int, previous: [KeyValue] = []) {
        (self.revision, self.deleted, self.previous) = (revision, deleted, previous)
    }

    init(_ message: Etcdserverpb.DeleteRangeResponse, in namespace: KeyNamespace) {
        revision = Revision(message.header)
        deleted = Int(message.deleted)
        previous = message.prevKvs.map { KeyValue($0, in: namespace) }
    }
}

/// The result of a transaction.
public struct TransactionResult: Hashable, Sendable {
    /// The result of one step.
    public enum StepResult: Hashable, Sendable {
        case get(ReadResult)
        case put(PutResult)
        case delete(DeleteResult)
        case transaction(TransactionResult)
    }

    /// All conditions held, so that the steps of `then` were carried out.
    public let succeeded: Bool
    /// The cluster's revision afterwards.
    public let revision: Revision
    /// One for each step that was carried out.
    public let steps: [StepResult]

    /// The results of the steps that read, in their order.
    public var reads: [ReadResult] { steps.compactMap { if case .get(let read) = $0 { read } else { nil } } }

    /// For tests.
    public init(succeeded: Bool, revision: Revision, steps: [StepResult] = []) {
        (self.succeeded, self.revision, self.steps) = (succeeded, revision, steps)
    }

    /// A nested transaction has no header of its own, and takes that of the `outer` one.
    init(
        _ message: Etcdserverpb.TxnResponse, for request: Etcdserverpb.TxnRequest, in namespace: KeyNamespace,
        outer: Etcdserverpb.ResponseHeader? = nil
    ) {
        let header = outer ?? message.header
        succeeded = message.succeeded
        revision = Revision(header)
        steps = zip(succeeded ? request.success : request.failure, message.responses).compactMap { step, item in
            switch (step.request, item.response) {
            case (.requestRange(let request)?, .responseRange(let response)?): .get(ReadResult(response, for: request, in: namespace))
            case (_, .responsePut(let response)?): .put(PutResult(response, in: namespace))
            case (_, .responseDeleteRange(let response)?): .delete(DeleteResult(response, in: namespace))
            case (.requestTxn(let request)?, .responseTxn(let response)?):
                .transaction(TransactionResult(response, for: request, in: namespace, outer: header))
            default: nil
            }
        }
    }
}
