import EtcdBase
import EtcdSystem

extension EtcdClient {
    /// Lists an instance of a service while `body` runs. If the process dies, the entry ends after `timeToLive`.
    ///
    /// The call throws if the first registration fails. After that the body is left alone: if the lease expires in an outage, or someone deletes
    /// the key, the instance is registered again as soon as possible. Closing the client cancels the body, and the call then throws the reason
    /// `closed` in place of a cancellation.
    @discardableResult
    public nonisolated(nonsending) func withRegistration<Result>(
        of service: some ByteStringConvertible, at address: String, metadata: [String: String] = [:], timeToLive: Duration = .seconds(10),
        _ body: nonisolated(nonsending) () async throws -> Result
    ) async throws -> Result {
        guard !service.byteString.isEmpty, !address.isEmpty else {
            throw EtcdError(.invalidArgument, "the service name or address is empty: specify both")
        }
        let registration = Registration(
            client: try forLeases(), key: "\(service.byteString)/\(address)", value: ServiceInstance(address: address, metadata: metadata).stored,
            timeToLive: timeToLive)
        let first = try await untyped { try await registration.enter() }
        let keeper = Task { await registration.keep(first) }
        let result: Swift.Result<Result, any Error>
        do {
            let returned: BodyResult<Result> = try await LentBody<Void, BodyResult<Result>>.lend({ _ in BodyResult(try await body()) }) {
                try await registration.untilClosed($0)
            }
            result = .success(returned.value)
        } catch { result = .failure(error) }
        keeper.cancel()
        await keeper.value
        return try result.get()
    }

    /// The instances of a service, in the order of their keys. Keys whose value is not a ``ServiceInstance`` are left out.
    public func resolve(_ service: some ByteStringConvertible) async throws(EtcdError) -> [ServiceInstance] {
        try await get(.prefix(service.byteString + "/")).compactMap(ServiceInstance.init(stored:))
    }

    /// The instances of a service now and after each change. While the cluster is away, the last list stays.
    public func observeInstances(of service: some ByteStringConvertible) async throws(EtcdError) -> MirrorUpdates<[ServiceInstance]> {
        try await mirror(.prefix(service.byteString + "/")).updates { $0.compactMap(ServiceInstance.init(stored:)) }
    }
}

/// A key with a lease of its own, which is put again whenever it has gone.
private struct Registration: Sendable {
    typealias Entry = (lease: TimedLease, revision: Revision)

    let client: EtcdClient
    let key: ByteString
    let value: ByteString
    let timeToLive: Duration

    func enter() async throws(EtcdError) -> Entry {
        let lease = try await client.grant(timeToLive, isOwned: true)
        // A second put has the same effect as the first, or fails because its lease has ended.
        do { return (lease, try await client.repeatableTransaction(if: [], then: [.put(key, value, lease: lease.id)]).revision) } catch {
            await client.release(lease, waits: false)
            throw error
        }
    }

    func untilClosed<Value: Sendable>(_ body: @escaping @Sendable (()) async throws -> Value) async throws -> Value {
        let work: Task<Value, any Error> = Task { try await body(()) }
        let isClosed: Task<Bool, Never> = Task {
            do throws(EtcdError) { try await client.waitForCancellation() } catch { if error.reason != .closed { return false } }
            work.cancel()
            return true
        }
        let result: Result<Value, any Error> = await withTaskCancellationHandler {
            await work.result
        } onCancel: {
            work.cancel()
        }
        isClosed.cancel()
        if case .failure(let error) = result, error is CancellationError || (error as? EtcdError)?.isCancellation == true, await isClosed.value {
            throw EtcdError.closed
        }
        return try result.get()
    }

    /// Until the task is cancelled or the client is closed.
    func keep(_ first: Entry) async {
        var entry: Entry? = first
        while let (lease, revision) = entry {
            await withTaskGroup { group in
                group.addTask { try? await client.keepAlive(lease) }
                group.addTask { await waitForDeletion(after: revision) }
                await group.next()
                group.cancelAll()
            }
            await client.release(lease, waits: Task.isCancelled)
            entry = await enterAgain()
        }
    }

    /// A user who may write the key but not read it keeps the registration without noticing a deletion.
    private func waitForDeletion(after revision: Revision) async {
        do { try await client.waitForDeletion(of: key, after: revision) } catch {
            guard !Task.isCancelled, error.reason != .closed else { return }
            log(.warning, "\(key) is registered, but a deletion would not be noticed: \(error)")
            try? await client.waitForCancellation()
        }
    }

    private func enterAgain() async -> Entry? {
        var backoff: Backoff = EtcdClient.backoff
        while true {
            do throws(EtcdError) {
                try await EtcdClient.pause(backoff.next())
                let entry = try await enter()
                log(.info, "\(key) is registered again")
                return entry
            } catch {
                if Task.isCancelled || error.reason == .closed { return nil }
                log(.warning, "\(key) is no longer registered, and registering it has failed: \(error)")
                try? await EtcdClient.pause(Interval.seconds(1).jittered)
            }
        }
    }

    private func log(_ level: EtcdClient.LogLevel, _ message: String) { client.thread.queue.post { $0.log(level, message) } }
}
