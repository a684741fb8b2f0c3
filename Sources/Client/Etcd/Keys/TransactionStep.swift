import EtcdBase
import EtcdWire

/// A step of a transaction. It sees the changes of the steps before it. No key may be written by two steps of one branch.
public struct TransactionStep: Equatable, Sendable {
    private enum Kind: Equatable {
        case get(KeyRange, ReadOptions)
        case put(Put)
        case delete(KeyRange, previous: Bool)
        case transaction([TransactionCondition], [TransactionStep], [TransactionStep])
    }

    private let kind: Kind

    /// Reads one key.
    public static func get(_ key: some ByteStringConvertible, _ options: ReadOptions = ReadOptions()) -> Self { get(.key(key), options) }

    /// Reads a range of keys.
    public static func get(_ range: KeyRange, _ options: ReadOptions = ReadOptions()) -> Self { Self(kind: .get(range, options)) }

    /// Sets a key.
    public static func put(_ key: some ByteStringConvertible, _ value: some ByteStringConvertible, lease: LeaseID? = nil, previous: Bool = false)
        -> Self
    {
        Self(kind: .put(Put(key: key.byteString, value: value.byteString, lease: lease, previous: previous)))
    }

    /// Sets the value of a key that exists, and keeps its lease.
    public static func setValue(of key: some ByteStringConvertible, to value: some ByteStringConvertible) -> Self {
        Self(kind: .put(Put(key: key.byteString, value: value.byteString, keepsLease: true)))
    }

    /// Attaches a key that exists to another lease or to none, and keeps its value.
    public static func setLease(of key: some ByteStringConvertible, to lease: LeaseID?) -> Self {
        Self(kind: .put(Put(key: key.byteString, lease: lease)))
    }

    /// Deletes one key.
    public static func delete(_ key: some ByteStringConvertible, previous: Bool = false) -> Self { delete(.key(key), previous: previous) }

    /// Deletes a range of keys.
    public static func delete(_ range: KeyRange, previous: Bool = false) -> Self { Self(kind: .delete(range, previous: previous)) }

    /// A transaction inside another. Its conditions see the keys as they were before the outer one.
    public static func transaction(if conditions: [TransactionCondition], then success: [Self] = [], else failure: [Self] = []) -> Self {
        Self(kind: .transaction(conditions, success, failure))
    }

    fileprivate var writes: Bool {
        switch kind {
        case .get: false
        case .put, .delete: true
        case .transaction(_, let success, let failure): (success + failure).contains(where: \.writes)
        }
    }

    private func message(in namespace: KeyNamespace) -> Etcdserverpb.RequestOp {
        .with {
            $0.request =
                switch kind {
                case .get(let range, let options): .requestRange(options.request(namespace.stored(range)))
                case .put(let put): .requestPut(put.request(in: namespace))
                case .delete(let range, let previous): .requestDeleteRange(.init(namespace.stored(range), previous: previous))
                case .transaction(let conditions, let success, let failure): .requestTxn(Self.request(conditions, success, failure, in: namespace))
                }
        }
    }

    fileprivate static func request(
        _ conditions: [TransactionCondition], _ success: [Self], _ failure: [Self], in namespace: KeyNamespace
    ) -> Etcdserverpb.TxnRequest {
        .with {
            $0.compare = conditions.map { $0.message(in: namespace) }
            $0.success = success.map { $0.message(in: namespace) }
            $0.failure = failure.map { $0.message(in: namespace) }
        }
    }
}

extension EtcdClient {
    /// Carries out the steps of `then` if all conditions hold, and otherwise those of `else`, all at one revision.
    ///
    /// ```swift
    /// let result = try await etcd.transaction(
    ///     if: [.value(of: "state", is: "idle"), .absent("owner")],
    ///     then: [.put("state", "busy"), .put("owner", name)],
    ///     else: [.get("owner")])
    /// ```
    ///
    /// By default, a server allows 128 conditions and as many steps in each branch.
    @discardableResult
    public func transaction(
        if conditions: [TransactionCondition] = [], then success: [TransactionStep] = [], else failure: [TransactionStep] = []
    ) async throws(EtcdError) -> TransactionResult {
        let writes = success.contains(where: \.writes) || failure.contains(where: \.writes)
        let request = TransactionStep.request(conditions, success, failure, in: namespace)
        return TransactionResult(try await call(.txn, request.linearizable, repeatable: !writes), for: request, in: namespace)
    }

    /// For a transaction that does no harm the second time, so that it can leave a frozen member or leader.
    func repeatableTransaction(if conditions: [TransactionCondition], then success: [TransactionStep], else failure: [TransactionStep] = [])
        async throws(EtcdError) -> TransactionResult
    {
        let request = TransactionStep.request(conditions, success, failure, in: namespace)
        return TransactionResult(try await call(.txn, request, repeatable: true, patience: .seconds(1)), for: request, in: namespace)
    }
}

extension Etcdserverpb.TxnRequest {
    /// A server answers from its own copy if all steps are serializable reads, and so also if there is none. One other step in either branch
    /// prevents that. The user may read the key of a condition, and an empty transaction needs no permission.
    fileprivate var linearizable: Self {
        guard success.isEmpty, failure.isEmpty else { return self }
        var request: Self = self
        let read: Etcdserverpb.RangeRequest? = compare.first.map { first in .with { ($0.key, $0.countOnly) = (first.key, true) } }
        request.failure = [.with { $0.request = read.map { .requestRange($0) } ?? .requestTxn(Self()) }]
        return request
    }
}
