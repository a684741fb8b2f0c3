extension EtcdClient {
    /// Waits for a lock, runs `body`, and releases the lock. Clients get it in the order in which they asked, and compete with `etcdctl lock`
    /// and with Go's `concurrency.Mutex`. It is not reentrant, and no name should begin with another name and `/`.
    ///
    /// The body is cancelled before the lock's lease can have expired, as in ``withLease(timeToLive:_:)``, and when someone deletes the lock's key.
    /// The call then waits for the body, and throws the reason `leaseLost`. A client that is in the queue outlasts outages.
    ///
    /// - Parameters:
    ///   - name: The lock's keys begin with it.
    ///   - timeToLive: How long others wait for the lock if this process dies. The body outlasts an outage of 55 % of it, less one second.
    ///   - waitAtMost: After this time the call throws the reason `lockHeld`, or the code `deadlineExceeded` if the cluster does not answer.
    ///     A request gets at least a second. Zero tries once, with the client's timeout; nil waits until the task is cancelled.
    ///   - body: What to do with the lock. It runs on the caller's actor.
    @discardableResult
    public nonisolated(nonsending) func withLock<Result>(
        _ name: some ByteStringConvertible, timeToLive: Duration = .seconds(10), waitAtMost: Duration? = nil,
        _ body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        let queue: LockQueue = LockQueue(try forLeases(), name.byteString, value: "", waitAtMost: waitAtMost)
        return try await LentBody<HeldLock, BodyResult<Result>>.lend({ BodyResult(try await body($0)) }) {
            try await queue.hold(timeToLive, $0)
        }
        .value
    }

    /// Waits until this client has won an election, runs `body`, and resigns. Observers see `value` meanwhile. It competes with `etcdctl elect`
    /// and with Go's `concurrency.Election`, and has the guarantees of ``withLock(_:timeToLive:waitAtMost:_:)``.
    @discardableResult
    public nonisolated(nonsending) func withLeadership<Result>(
        of election: some ByteStringConvertible, as value: some ByteStringConvertible, timeToLive: Duration = .seconds(10),
        _ body: nonisolated(nonsending) (HeldLock) async throws -> Result
    ) async throws -> Result {
        let queue: LockQueue = LockQueue(try forLeases(), election.byteString, value: value.byteString, waitAtMost: nil)
        return try await LentBody<HeldLock, BodyResult<Result>>.lend({ BodyResult(try await body($0)) }) {
            try await queue.hold(timeToLive, $0)
        }
        .value
    }

    /// The leader of an election; nil if there is no candidate.
    public func leader(of election: some ByteStringConvertible) async throws(EtcdError) -> ElectedLeader? {
        try await get(.prefix(election.byteString + "/"), .oldest).first.map(ElectedLeader.init)
    }

    /// The leader of an election now and after each change; nil while there is no candidate.
    public func observeLeader(of election: some ByteStringConvertible) async throws(EtcdError) -> MirrorUpdates<ElectedLeader?> {
        try await mirror(.prefix(election.byteString + "/")).leaders
    }
}

extension ReadOptions {
    static let oldest: ReadOptions = ReadOptions(limit: 1, order: .ascending(.createRevision))
}

extension KeyMirror {
    var leaders: MirrorUpdates<ElectedLeader?> { updates { $0.min { $0.createRevision < $1.createRevision }.map(ElectedLeader.init) } }
}
