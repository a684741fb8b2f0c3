/// What an application does with a client. Code that takes this protocol can be tested with a stand-in, without a cluster.
///
/// The application calls it as it calls ``EtcdClient``: `get("key")`, `withLock("name") { … }` and so on. These calls lead to the few
/// requirements. A stand-in implements those that its test needs, and the others throw the code `unimplemented`.
///
/// With an ``EtcdClient``, a cancelled call throws `CancellationError` by default. A write may then have been applied. A stand-in notices
/// a cancellation only if it checks for one.
public protocol EtcdClientProtocol: Sendable {
    /// The same client, confined to the keys that begin with `prefix`.
    func namespaced(_ prefix: some ByteStringConvertible) -> Self

    /// The same client with another timeout for its calls.
    func with(timeout: Duration) -> Self

    /// Reads a range of keys.
    func get(range: KeyRange, options: ReadOptions) async throws -> ReadResult

    /// Sets a key.
    func put(key: ByteString, value: ByteString, lease: LeaseID?, previous: Bool) async throws -> PutResult

    /// Sets the value of a key that exists, and keeps its lease.
    func setValue(key: ByteString, value: ByteString) async throws -> PutResult

    /// Reads a range of keys page by page.
    nonisolated(nonsending) func forEachPage(
        range: KeyRange, size: Int, at revision: Revision?, keysOnly: Bool, body: nonisolated(nonsending) (ReadResult) async throws -> Void
    ) async throws

    /// Deletes a range of keys.
    func delete(range: KeyRange, previous: Bool) async throws -> DeleteResult

    /// Carries out a transaction.
    func transaction(conditions: [TransactionCondition], success: [TransactionStep], failure: [TransactionStep]) async throws -> TransactionResult

    /// Watches a range of keys.
    func watch(range: KeyRange, from revision: Revision?, only kind: WatchEvent.Kind?, previous: Bool, progress: Bool) async throws -> Watch

    /// Keeps a copy of a range of keys.
    func mirror(range: KeyRange, checkEvery: Duration) async throws -> KeyMirror

    /// Runs `body` with a lease.
    nonisolated(nonsending) func withLease<Result: Sendable>(
        lasting timeToLive: Duration, body: nonisolated(nonsending) (LeaseID) async throws -> Result
    ) async throws -> Result

    /// Runs `body` with a lock.
    nonisolated(nonsending) func withLock<Result: Sendable>(
        name: ByteString, timeToLive: Duration, waitAtMost: Duration?, body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result

    /// Runs `body` as the leader of an election.
    nonisolated(nonsending) func withLeadership<Result: Sendable>(
        election: ByteString, value: ByteString, timeToLive: Duration, body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result

    /// Lists an instance of a service while `body` runs.
    nonisolated(nonsending) func withRegistration<Result>(
        service: ByteString, instance: ServiceInstance, timeToLive: Duration, body: nonisolated(nonsending) () async throws -> Result
    ) async throws -> Result
}

extension EtcdClientProtocol {
    private func missing(_ name: String = #function) -> EtcdError { EtcdError(.unimplemented, "\(Self.self) does not implement \(name): add it") }

    /// The stand-in itself, which so gets the keys without the prefix.
    public func namespaced(_ prefix: some ByteStringConvertible) -> Self { self }

    /// The stand-in itself.
    public func with(timeout: Duration) -> Self { self }

    /// Reads the whole range as one page.
    public nonisolated(nonsending) func forEachPage(
        range: KeyRange, size: Int, at revision: Revision?, keysOnly: Bool, body: nonisolated(nonsending) (ReadResult) async throws -> Void
    ) async throws {
        try await body(get(range: range, options: ReadOptions(revision: revision, keysOnly: keysOnly)))
    }

    /// Throws the code `unimplemented`.
    public func setValue(key: ByteString, value: ByteString) async throws -> PutResult { throw missing() }

    /// Throws the code `unimplemented`.
    public func get(range: KeyRange, options: ReadOptions) async throws -> ReadResult { throw missing() }

    /// Throws the code `unimplemented`.
    public func put(key: ByteString, value: ByteString, lease: LeaseID?, previous: Bool) async throws -> PutResult { throw missing() }

    /// Throws the code `unimplemented`.
    public func delete(range: KeyRange, previous: Bool) async throws -> DeleteResult { throw missing() }

    /// Throws the code `unimplemented`.
    public func transaction(conditions: [TransactionCondition], success: [TransactionStep], failure: [TransactionStep]) async throws
        -> TransactionResult
    { throw missing() }

    /// Throws the code `unimplemented`.
    public func watch(range: KeyRange, from revision: Revision?, only kind: WatchEvent.Kind?, previous: Bool, progress: Bool) async throws -> Watch {
        throw missing()
    }

    /// Throws the code `unimplemented`.
    public func mirror(range: KeyRange, checkEvery: Duration) async throws -> KeyMirror { throw missing() }

    /// Throws the code `unimplemented`.
    public nonisolated(nonsending) func withLease<Result: Sendable>(
        lasting timeToLive: Duration, body: nonisolated(nonsending) (LeaseID) async throws -> Result
    ) async throws -> Result { throw missing() }

    /// Throws the code `unimplemented`.
    public nonisolated(nonsending) func withLock<Result: Sendable>(
        name: ByteString, timeToLive: Duration, waitAtMost: Duration?, body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result { throw missing() }

    /// Throws the code `unimplemented`.
    public nonisolated(nonsending) func withLeadership<Result: Sendable>(
        election: ByteString, value: ByteString, timeToLive: Duration, body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result { throw missing() }

    /// Throws the code `unimplemented`.
    public nonisolated(nonsending) func withRegistration<Result>(
        service: ByteString, instance: ServiceInstance, timeToLive: Duration, body: nonisolated(nonsending) () async throws -> Result
    ) async throws -> Result { throw missing() }
}
