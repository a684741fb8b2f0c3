import EtcdWire

/// A condition of a transaction.
public struct Comparison: Sendable {
    /// The keys' attribute is the left operand.
    public enum Relation: Sendable { case equal, greater, less, notEqual }
    /// The attribute and its right operand. A key that does not exist has version and revisions 0 and no value; a comparison of its
    /// value is always false.
    public enum Operand: Sendable {
        case value([UInt8])
        case version(Int64)
        case createRevision(Int64)
        case modRevision(Int64)
        case lease(Int64)
    }
    package let message: Etcdserverpb.Compare

    /// True when the relation holds for the attribute of every key in the range.
    public init(_ range: RawKeyRange, _ relation: Relation, _ operand: Operand) {
        message = .with {
            $0.key = range.key
            $0.rangeEnd = range.end
            $0.result =
                switch relation {
                case .equal: .equal
                case .greater: .greater
                case .less: .less
                case .notEqual: .notEqual
                }
            switch operand {
            case .value(let value): ($0.target, $0.targetUnion) = (.value, .value(value))
            case .version(let number): ($0.target, $0.targetUnion) = (.version, .version(number))
            case .createRevision(let number): ($0.target, $0.targetUnion) = (.create, .createRevision(number))
            case .modRevision(let number): ($0.target, $0.targetUnion) = (.mod, .modRevision(number))
            case .lease(let number): ($0.target, $0.targetUnion) = (.lease, .lease(number))
            }
        }
    }
}

/// A step of a transaction.
public struct Operation: Sendable {
    package let message: Etcdserverpb.RequestOp

    private init(_ request: Etcdserverpb.RequestOp.Request) { message = .with { $0.request = request } }

    /// Like `BlockingClient.get`; it sees the changes of the steps before it.
    public static func get(_ range: RawKeyRange, _ options: GetOptions = GetOptions()) -> Operation {
        Operation(.requestRange(options.request(range)))
    }
    /// Like `BlockingClient.put`. No key may be put twice in a transaction.
    public static func put(_ key: [UInt8], _ value: [UInt8], _ options: PutOptions = PutOptions()) -> Operation {
        Operation(.requestPut(options.request(key, value)))
    }
    /// Like `BlockingClient.delete`. No key that is put may be deleted in the same transaction.
    public static func delete(_ range: RawKeyRange, previous: Bool = false) -> Operation {
        Operation(
            .requestDeleteRange(
                .with {
                    $0.key = range.key
                    $0.rangeEnd = range.end
                    $0.prevKv = previous
                }))
    }
}

/// The answer to a transaction.
public struct TransactionResponse: Sendable {
    /// The result of one step.
    public enum Result: Sendable {
        case get(GetResponse)
        case put(PutResponse)
        case delete(DeleteResponse)
        case transaction(TransactionResponse)
    }

    package let message: Etcdserverpb.TxnResponse
    /// The cluster, the member that answered and the store's revision.
    public var header: ResponseHeader { ResponseHeader(message.header) }
    /// All conditions held.
    public var succeeded: Bool { message.succeeded }
    /// One for each step of the branch that was taken.
    public var results: [Result] {
        message.responses.compactMap { item in
            switch item.response {
            case .responseRange(let response)?: .get(GetResponse(message: response))
            case .responsePut(let response)?: .put(PutResponse(message: response))
            case .responseDeleteRange(let response)?: .delete(DeleteResponse(message: response))
            case .responseTxn(let response)?: .transaction(TransactionResponse(message: response))
            case nil: nil
            }
        }
    }
}

extension BlockingClient {
    /// Carries out the steps of `success` when all comparisons hold, else those of `failure`: all at one revision, or none. Refused
    /// (`invalidArgument`, code 3) when a key is put twice or there are more steps than the server allows, which is 128 by default.
    /// Never sent twice.
    public func transaction(
        if comparisons: [Comparison], then success: [Operation], else failure: [Operation] = []
    ) throws(ClientError) -> TransactionResponse {
        let request = Etcdserverpb.TxnRequest.with {
            $0.compare = comparisons.map(\.message)
            $0.success = success.map(\.message)
            $0.failure = failure.map(\.message)
        }
        return TransactionResponse(message: try transact(request))
    }
}
