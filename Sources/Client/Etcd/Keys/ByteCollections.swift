// Every value can also be a collection of bytes. A protocol cannot be made to conform to `ByteStringConvertible`, so each call has an overload.
// The attribute keeps the types that are both, such as `[UInt8]`, from being ambiguous.

extension EtcdClient {
    /// Sets a key to any collection of bytes, such as `Data`.
    @_disfavoredOverload @discardableResult
    public func put(_ key: some ByteStringConvertible, _ value: some Collection<UInt8>, lease: LeaseID? = nil, previous: Bool = false)
        async throws(EtcdError) -> PutResult
    {
        try await put(key, ByteString(value), lease: lease, previous: previous)
    }

    /// Sets a key that exists to any collection of bytes, and keeps its lease.
    @_disfavoredOverload @discardableResult
    public func setValue(of key: some ByteStringConvertible, to value: some Collection<UInt8>) async throws(EtcdError) -> PutResult {
        try await setValue(of: key, to: ByteString(value))
    }
}

extension TransactionStep {
    /// Sets a key to any collection of bytes.
    @_disfavoredOverload
    public static func put(_ key: some ByteStringConvertible, _ value: some Collection<UInt8>, lease: LeaseID? = nil, previous: Bool = false) -> Self
    {
        put(key, ByteString(value), lease: lease, previous: previous)
    }

    /// Sets a key that exists to any collection of bytes, and keeps its lease.
    @_disfavoredOverload
    public static func setValue(of key: some ByteStringConvertible, to value: some Collection<UInt8>) -> Self {
        setValue(of: key, to: ByteString(value))
    }
}

extension TransactionCondition {
    /// The key has these bytes.
    @_disfavoredOverload
    public static func value(of key: some ByteStringConvertible, is value: some Collection<UInt8>) -> Self {
        self.value(of: key, is: ByteString(value))
    }
}

extension AtomicUpdate {
    /// Sets a key to any collection of bytes when the attempt is committed.
    @_disfavoredOverload
    public mutating func put(_ key: some ByteStringConvertible, _ value: some Collection<UInt8>, lease: LeaseID? = nil) {
        put(key, ByteString(value), lease: lease)
    }
}

extension HeldLock {
    /// Changes the value that observers see to any collection of bytes.
    @_disfavoredOverload
    public func proclaim(_ value: some Collection<UInt8>) async throws(EtcdError) { try await proclaim(ByteString(value)) }
}

extension ElectedLeader {
    /// For tests, with any collection of bytes as the value.
    @_disfavoredOverload
    public init(value: some Collection<UInt8>, fencingRevision: Revision) { self.init(value: ByteString(value), fencingRevision: fencingRevision) }
}

extension EtcdClientProtocol {
    /// Sets a key that exists to any collection of bytes, and keeps its lease.
    @_disfavoredOverload @discardableResult
    public func setValue(of key: some ByteStringConvertible, to value: some Collection<UInt8>) async throws -> PutResult {
        try await setValue(key: key.byteString, value: ByteString(value))
    }

    /// Sets a key to any collection of bytes.
    @_disfavoredOverload @discardableResult
    public func put(_ key: some ByteStringConvertible, _ value: some Collection<UInt8>, lease: LeaseID? = nil, previous: Bool = false)
        async throws -> PutResult
    {
        try await put(key: key.byteString, value: ByteString(value), lease: lease, previous: previous)
    }

    /// Campaigns with any collection of bytes as the value.
    @_disfavoredOverload @discardableResult
    public nonisolated(nonsending) func withLeadership<Result>(
        of election: some ByteStringConvertible, as value: some Collection<UInt8>, timeToLive: Duration = .seconds(10),
        _ body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        try await withLeadership(of: election, as: ByteString(value), timeToLive: timeToLive, body)
    }
}
