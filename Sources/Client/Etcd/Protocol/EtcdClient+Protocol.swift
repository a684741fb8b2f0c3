extension EtcdClient: EtcdClientProtocol {
    /// For ``EtcdClientProtocol``.
    public func get(range: KeyRange, options: ReadOptions) async throws -> ReadResult {
        try await untyped { try await get(range, options) }
    }

    /// For ``EtcdClientProtocol``.
    public func put(key: ByteString, value: ByteString, lease: LeaseID?, previous: Bool) async throws -> PutResult {
        try await untyped { try await put(key, value, lease: lease, previous: previous) }
    }

    /// For ``EtcdClientProtocol``.
    public func setValue(key: ByteString, value: ByteString) async throws -> PutResult {
        try await untyped { try await setValue(of: key, to: value) }
    }

    /// For ``EtcdClientProtocol``.
    public nonisolated(nonsending) func forEachPage(
        range: KeyRange, size: Int, at revision: Revision?, keysOnly: Bool, body: nonisolated(nonsending) (ReadResult) async throws -> Void
    ) async throws {
        try await forEachPage(of: range, size: size, at: revision, keysOnly: keysOnly, body)
    }

    /// For ``EtcdClientProtocol``.
    public func delete(range: KeyRange, previous: Bool) async throws -> DeleteResult {
        try await untyped { try await delete(range, previous: previous) }
    }

    /// For ``EtcdClientProtocol``.
    public func transaction(conditions: [TransactionCondition], success: [TransactionStep], failure: [TransactionStep]) async throws
        -> TransactionResult
    {
        try await untyped { try await transaction(if: conditions, then: success, else: failure) }
    }

    /// For ``EtcdClientProtocol``.
    public func watch(range: KeyRange, from revision: Revision?, only kind: WatchEvent.Kind?, previous: Bool, progress: Bool) async throws -> Watch {
        try await untyped { try await watch(range, from: revision, only: kind, previous: previous, progress: progress) }
    }

    /// For ``EtcdClientProtocol``.
    public func mirror(range: KeyRange, checkEvery: Duration) async throws -> KeyMirror {
        try await untyped { try await mirror(range, checkEvery: checkEvery) }
    }

    /// For ``EtcdClientProtocol``.
    public nonisolated(nonsending) func withLease<Result: Sendable>(
        lasting timeToLive: Duration, body: nonisolated(nonsending) (LeaseID) async throws -> Result
    ) async throws -> Result {
        try await withLease(timeToLive: timeToLive, body)
    }

    /// For ``EtcdClientProtocol``.
    public nonisolated(nonsending) func withLock<Result: Sendable>(
        name: ByteString, timeToLive: Duration, waitAtMost: Duration?, body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        try await withLock(name, timeToLive: timeToLive, waitAtMost: waitAtMost, body)
    }

    /// For ``EtcdClientProtocol``.
    public nonisolated(nonsending) func withLeadership<Result: Sendable>(
        election: ByteString, value: ByteString, timeToLive: Duration, body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        try await withLeadership(of: election, as: value, timeToLive: timeToLive, body)
    }

    /// For ``EtcdClientProtocol``.
    public nonisolated(nonsending) func withRegistration<Result>(
        service: ByteString, instance: ServiceInstance, timeToLive: Duration, body: nonisolated(nonsending) () async throws -> Result
    ) async throws -> Result {
        try await withRegistration(of: service, at: instance.address, metadata: instance.metadata, timeToLive: timeToLive, body)
    }
}
