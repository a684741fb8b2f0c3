import EtcdBase
import EtcdSystem
import Synchronization

/// One contender's way through the queue of a lock or an election.
///
/// It has the key `NAME/LEASE`, and the contender whose key was created first holds the lock. Each waits only for the one before it. This is
/// the layout of `QueueName`, which all of etcd's clients share.
final class LockQueue: Sendable {
    private enum Stage: Comparable { case new, queued, holding }

    private let client: EtcdClient
    private let name: ByteString
    private let value: ByteString
    private let deadline: Instant?
    private let triesOnce: Bool
    private let stage = Mutex(Stage.new)

    init(_ client: EtcdClient, _ name: ByteString, value: ByteString, waitAtMost: Duration?) {
        self.client = client
        self.name = name
        self.value = value
        deadline = waitAtMost.map { Clock.now + Interval($0) }
        triesOnce = waitAtMost.map { $0 <= .zero } ?? false
    }

    /// The client for a request now. While the contender waits, its timeout ends with the deadline.
    private var caller: EtcdClient {
        guard let deadline, !triesOnce, stage.withLock({ $0 }) < .holding else { return client }
        return client.with(timeout: min(client.timeout, max(deadline - Clock.now, .seconds(1))).duration)
    }

    /// A contender that loses its lease while it waits goes to the end of the queue. The body runs at most once.
    func hold<Result: Sendable>(_ timeToLive: Duration, _ body: @escaping @Sendable (HeldLock) async throws -> Result) async throws -> Result {
        guard !name.isEmpty else { throw EtcdError(.invalidArgument, "the name of a lock or an election is empty: give one") }
        var backoff: Backoff = EtcdClient.backoff
        while true {
            do {
                return try await client.withTenure(timeToLive, caller: { self.caller }) { try await self.hold($0, body) }
            } catch var error as EtcdError {
                let stage = stage.withLock { $0 }
                guard stage < .holding else { throw error }
                error.outcome = .notDone
                let isOutage = error.isTransient || error.reason == .leaseLost || error.reason == .leaseNotFound
                guard stage == .queued, isOutage, Clock.now < deadline ?? .distantFuture else { throw error }
            }
            try await EtcdClient.pause(backoff.next())
        }
    }

    private func hold<Result>(_ tenure: Tenure, _ body: @Sendable (HeldLock) async throws -> Result) async throws -> Result {
        let lock = try await enqueue(tenure)
        stage.withLock { $0 = .queued }
        let keyWatch = Task { [client] in
            do throws(EtcdError) {
                try await client.waitForDeletion(of: lock.key, after: lock.fencingRevision) {
                    tenure.lose(.lost("the key \(lock.key) has been deleted"))
                }
            } catch {
                if !Task.isCancelled, error.reason != .closed { tenure.lose(.lost("the key \(lock.key) cannot be watched: \(error)")) }
            }
        }
        defer { keyWatch.cancel() }
        while let (predecessor, revision) = try await predecessor(of: lock) { try await wait(for: predecessor, after: revision) }
        if let loss = tenure.loss { throw loss }
        guard !Task.isCancelled else { throw EtcdError.cancelled }
        stage.withLock { $0 = .holding }
        return try await body(lock)
    }

    /// The request can be repeated: a second one finds the key of the first.
    private func enqueue(_ tenure: Tenure) async throws(EtcdError) -> HeldLock {
        let key: ByteString = "\(name)/\(tenure.lease)"
        let result = try await client.persistently(until: deadline) { () throws(EtcdError) in
            try await caller.repeatableTransaction(if: [.absent(key)], then: [.put(key, value, lease: tenure.lease)], else: [.get(key)])
        }
        return HeldLock(client: client, tenure: tenure, key: key, fencingRevision: result.reads.first?.first?.createRevision ?? result.revision)
    }

    /// The last key before this contender's, and a revision at which it existed; nil if the contender holds the lock.
    private func predecessor(of lock: HeldLock) async throws(EtcdError) -> (KeyValue, Revision)? {
        let earlier = 0...Revision(rawValue: lock.fencingRevision.rawValue - 1)
        let options = ReadOptions(limit: 1, order: .descending(.createRevision), keysOnly: true, created: earlier)
        let result = try await client.persistently(until: deadline) { () throws(EtcdError) in
            try await caller.repeatableTransaction(if: [.holds(lock)], then: [.get(.prefix(name + "/"), options)])
        }
        guard result.succeeded else { throw .lost("the key \(lock.key) has been deleted") }
        return result.reads.first?.first.map { ($0, result.revision) }
    }

    private func wait(for predecessor: KeyValue, after revision: Revision) async throws {
        let isContender: Bool = predecessor.lease.map { "\(predecessor.key)".hasSuffix("/\($0)") } ?? false
        let obstacle: String =
            isContender
            ? "the lock \(name) is held by another client"
            : "the lock \(name) waits for the deletion of \(predecessor.key), which belongs to no contender; choose a name without data keys under it"
        if !isContender { client.thread.queue.post { $0.log(.warning, obstacle) } }
        guard let deadline else { return try await client.waitForDeletion(of: predecessor.key, after: revision) }
        try await withThrowingTaskGroup { group in
            group.addTask { try await self.client.waitForDeletion(of: predecessor.key, after: revision) }
            group.addTask {
                do { try await Task.sleep(for: (deadline - Clock.now).duration) } catch { throw EtcdError.cancelled }
                throw EtcdError(.aborted, obstacle, reason: .lockHeld)
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }
}
