/// The calls of `EtcdClient`, with the same names and defaults.
extension EtcdClientProtocol {
    /// Reads one key; nil if it does not exist.
    public func get(_ key: some ByteStringConvertible, _ options: ReadOptions = ReadOptions()) async throws -> KeyValue? {
        try await get(range: .key(key), options: options).first
    }

    /// Reads a range of keys.
    public func get(_ range: KeyRange, _ options: ReadOptions = ReadOptions()) async throws -> ReadResult {
        try await get(range: range, options: options)
    }

    /// The number of keys in a range.
    public func count(_ range: KeyRange) async throws -> Int {
        try await get(range: range, options: ReadOptions(countOnly: true)).total
    }

    /// Sets a key.
    @discardableResult
    public func put(_ key: some ByteStringConvertible, _ value: some ByteStringConvertible, lease: LeaseID? = nil, previous: Bool = false)
        async throws -> PutResult
    {
        try await put(key: key.byteString, value: value.byteString, lease: lease, previous: previous)
    }

    /// Sets the value of a key that exists, and keeps its lease.
    @discardableResult
    public func setValue(of key: some ByteStringConvertible, to value: some ByteStringConvertible) async throws -> PutResult {
        try await setValue(key: key.byteString, value: value.byteString)
    }

    /// Reads a large range page by page.
    public nonisolated(nonsending) func forEachPage(
        of range: KeyRange, size: Int = 1000, at revision: Revision? = nil, keysOnly: Bool = false,
        _ body: nonisolated(nonsending) (ReadResult) async throws -> Void
    ) async throws {
        try await forEachPage(range: range, size: size, at: revision, keysOnly: keysOnly, body: body)
    }

    /// Deletes one key.
    @discardableResult
    public func delete(_ key: some ByteStringConvertible, previous: Bool = false) async throws -> DeleteResult {
        try await delete(range: .key(key), previous: previous)
    }

    /// Deletes a range of keys.
    @discardableResult
    public func delete(_ range: KeyRange, previous: Bool = false) async throws -> DeleteResult {
        try await delete(range: range, previous: previous)
    }

    /// See ``EtcdClient/transaction(if:then:else:)``.
    @discardableResult
    public func transaction(if conditions: [TransactionCondition] = [], then success: [TransactionStep] = [], else failure: [TransactionStep] = [])
        async throws -> TransactionResult
    {
        try await transaction(conditions: conditions, success: success, failure: failure)
    }

    /// See ``EtcdClient/atomically(_:)``. With a stand-in, the timeout is 5 seconds.
    @discardableResult
    public nonisolated(nonsending) func atomically<Result>(_ body: nonisolated(nonsending) (inout AtomicUpdate) async throws -> Result) async throws
        -> Result
    {
        try await AtomicUpdate.run(on: self, timeout: self is EtcdClient ? (self as? EtcdClient)?.conflictTimeout : .seconds(5), body)
    }

    /// As ``EtcdClient/atomically(_:)``, but begins no attempt after `limit`. With nil it goes on until one succeeds. Each request still has the
    /// client's timeout.
    @discardableResult
    public nonisolated(nonsending) func atomically<Result>(
        giveUpAfter limit: Duration?, _ body: nonisolated(nonsending) (inout AtomicUpdate) async throws -> Result
    ) async throws -> Result {
        try await AtomicUpdate.run(on: self, timeout: limit, body)
    }

    /// Watches one key.
    public func watch(
        _ key: some ByteStringConvertible, from revision: Revision? = nil, only kind: WatchEvent.Kind? = nil, previous: Bool = false,
        progress: Bool = false
    ) async throws -> Watch {
        try await watch(range: .key(key), from: revision, only: kind, previous: previous, progress: progress)
    }

    /// Watches a range of keys.
    public func watch(
        _ range: KeyRange, from revision: Revision? = nil, only kind: WatchEvent.Kind? = nil, previous: Bool = false, progress: Bool = false
    ) async throws -> Watch {
        try await watch(range: range, from: revision, only: kind, previous: previous, progress: progress)
    }

    /// See ``EtcdClient/mirror(_:checkEvery:)``.
    public func mirror(_ range: KeyRange, checkEvery: Duration = .seconds(1)) async throws -> KeyMirror {
        try await mirror(range: range, checkEvery: checkEvery)
    }

    /// See ``EtcdClient/withLease(timeToLive:_:)``.
    public nonisolated(nonsending) func withLease<Result>(
        timeToLive: Duration = .seconds(10), _ body: nonisolated(nonsending) (LeaseID) async throws -> Result
    ) async throws -> Result {
        try await withLease(lasting: timeToLive) { BodyResult(try await body($0)) }.value
    }

    /// See ``EtcdClient/withLock(_:timeToLive:waitAtMost:_:)``.
    @discardableResult
    public nonisolated(nonsending) func withLock<Result>(
        _ name: some ByteStringConvertible, timeToLive: Duration = .seconds(10), waitAtMost: Duration? = nil,
        _ body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        try await withLock(name: name.byteString, timeToLive: timeToLive, waitAtMost: waitAtMost) { BodyResult(try await body($0)) }.value
    }

    /// Waits until this client has won an election, runs `body`, and resigns.
    @discardableResult
    public nonisolated(nonsending) func withLeadership<Result>(
        of election: some ByteStringConvertible, as value: some ByteStringConvertible, timeToLive: Duration = .seconds(10),
        _ body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        try await withLeadership(election: election.byteString, value: value.byteString, timeToLive: timeToLive) { BodyResult(try await body($0)) }
            .value
    }

    /// The leader of an election; nil if there is no candidate.
    public func leader(of election: some ByteStringConvertible) async throws -> ElectedLeader? {
        try await get(.prefix(election.byteString + "/"), .oldest).first.map(ElectedLeader.init)
    }

    /// The leader of an election now and after each change.
    public func observeLeader(of election: some ByteStringConvertible) async throws -> MirrorUpdates<ElectedLeader?> {
        try await mirror(.prefix(election.byteString + "/")).leaders
    }

    /// See ``EtcdClient/withRegistration(of:at:metadata:timeToLive:_:)``.
    @discardableResult
    public nonisolated(nonsending) func withRegistration<Result>(
        of service: some ByteStringConvertible, at address: String, metadata: [String: String] = [:], timeToLive: Duration = .seconds(10),
        _ body: nonisolated(nonsending) () async throws -> Result
    ) async throws -> Result {
        try await withRegistration(
            service: service.byteString, instance: ServiceInstance(address: address, metadata: metadata), timeToLive: timeToLive, body: body)
    }

    /// The instances of a service.
    public func resolve(_ service: some ByteStringConvertible) async throws -> [ServiceInstance] {
        try await get(.prefix(service.byteString + "/")).compactMap(ServiceInstance.init(stored:))
    }

    /// The instances of a service now and after each change.
    public func observeInstances(of service: some ByteStringConvertible) async throws -> MirrorUpdates<[ServiceInstance]> {
        try await mirror(.prefix(service.byteString + "/")).updates { $0.compactMap(ServiceInstance.init(stored:)) }
    }
}
