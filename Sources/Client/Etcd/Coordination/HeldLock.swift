/// A lock or a leadership, for the time of its body.
public struct HeldLock: Sendable {
    let client: EtcdClient
    let tenure: Tenure

    /// The key that stands for this holder: the name, `/`, and the lease in hexadecimal.
    public let key: ByteString
    /// Every later holder of this name has a higher one. A storage that remembers the highest that it has seen, and refuses writes with a lower
    /// one, is safe from a holder that was paused. For writes to etcd, use ``TransactionCondition/holds(_:)``.
    public let fencingRevision: Revision

    /// Keys that are attached to this lease end with the lock.
    public var lease: LeaseID { tenure.lease }

    /// False from the moment at which the body is due to be cancelled, and after it has returned.
    public var isHeld: Bool { tenure.loss == nil }

    /// Changes the value that observers of an election see. Throws the reason `leaseLost` if this is no longer the leader.
    public func proclaim(_ value: some ByteStringConvertible) async throws(EtcdError) {
        guard try await client.transaction(if: [.holds(self)], then: [.setValue(of: key, to: value)]).succeeded else {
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

    init(_ keyValue: KeyValue) {
        value = keyValue.value
        fencingRevision = keyValue.createRevision
    }
}
