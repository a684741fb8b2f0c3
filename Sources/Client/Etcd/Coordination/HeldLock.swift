/// A lock or a leadership, for the time of its body.
public struct HeldLock: Sendable {
    /// Nil if a test has made it.
    let client: EtcdClient?
    private let checkHeld: @Sendable () -> Bool

    /// The key that stands for this holder: the name, `/`, and the lease in hexadecimal.
    public let key: ByteString
    /// Every later holder of this name has a higher one. A storage that remembers the highest that it has seen, and refuses writes with a lower
    /// one, is safe from a holder that was paused. For writes to etcd, use ``TransactionCondition/holds(_:)``.
    public let fencingRevision: Revision

    /// Keys that are attached to this lease end with the lock.
    public let lease: LeaseID

    /// For a stand-in. Its `proclaim` does nothing but ask `isHeld`.
    public init(
        key: some ByteStringConvertible, fencingRevision: Revision = 1, lease: LeaseID = LeaseID(rawValue: 1),
        isHeld: @escaping @Sendable () -> Bool = { true }
    ) {
        (client, checkHeld) = (nil, isHeld)
        (self.key, self.fencingRevision, self.lease) = (key.byteString, fencingRevision, lease)
    }

    init(client: EtcdClient, tenure: Tenure, key: ByteString, fencingRevision: Revision) {
        self.client = client
        checkHeld = { tenure.loss == nil }
        (self.key, self.fencingRevision, lease) = (key, fencingRevision, tenure.lease)
    }

    /// False from the moment at which the body is due to be cancelled, and after it has returned.
    public var isHeld: Bool { checkHeld() }

    /// Changes the value that observers of an election see. Throws the reason `leaseLost` if this is no longer the leader.
    public func proclaim(_ value: some ByteStringConvertible) async throws(EtcdError) {
        guard try await client?.transaction(if: [.holds(self)], then: [.setValue(of: key, to: value)]).succeeded ?? isHeld else {
            throw EtcdError(.aborted, "the key \(key) has been deleted", reason: .leaseLost)
        }
    }
}

/// The winner of an election, or the holder of a lock.
public struct ElectedLeader: Hashable, Sendable {
    /// What it has proclaimed.
    public let value: ByteString
    /// Its ``HeldLock/fencingRevision``.
    public let fencingRevision: Revision

    /// For tests.
    public init(value: some ByteStringConvertible, fencingRevision: Revision) {
        (self.value, self.fencingRevision) = (value.byteString, fencingRevision)
    }

    init(_ keyValue: KeyValue) {
        value = keyValue.value
        fencingRevision = keyValue.createRevision
    }
}
