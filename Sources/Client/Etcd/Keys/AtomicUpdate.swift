import EtcdBase
import EtcdSystem

/// The reads and writes of one attempt of ``EtcdClient/atomically(_:)``.
public struct AtomicUpdate: Sendable {
    private let client: any EtcdClientProtocol
    /// That of the first read. All others are made as of it.
    private var revision: Revision?
    private var reads: [ByteString: KeyValue?] = [:]
    /// No value: the key is deleted.
    private var writes: [ByteString: (value: ByteString?, lease: LeaseID?)] = [:]
    /// A compaction has removed the revision, which a new attempt mends.
    private var isOutdated = false

    private init(_ client: any EtcdClientProtocol) { self.client = client }

    /// The value of a key, with the writes of this attempt; nil if the key does not exist.
    public mutating func get(_ key: some ByteStringConvertible) async throws(EtcdError) -> ByteString? {
        let key = key.byteString
        if let written = writes[key] { return written.value }
        if let read = reads[key] { return read?.value }
        do {
            let result = try await client.get(.key(key), ReadOptions(revision: revision))
            revision = revision ?? result.revision
            reads[key] = .some(result.first)
            return result.first?.value
        } catch {
            let error: EtcdError = error as? EtcdError ?? (error is CancellationError ? .cancelled : EtcdError(.unknown, "\(error)"))
            isOutdated = isOutdated || error.reason == .compacted
            throw error
        }
    }

    /// Sets a key when the attempt is committed.
    public mutating func put(_ key: some ByteStringConvertible, _ value: some ByteStringConvertible, lease: LeaseID? = nil) {
        writes[key.byteString] = (value.byteString, lease)
    }

    /// Deletes a key when the attempt is committed.
    public mutating func delete(_ key: some ByteStringConvertible) { writes[key.byteString] = (nil, nil) }

    /// False: a key that was read has changed since.
    private func commit() async throws -> Bool {
        guard !writes.isEmpty else { return true }
        let conditions = reads.map { key, read -> TransactionCondition in read.map { .unchanged($0) } ?? .absent(key) }
        let steps = writes.sorted { $0.key < $1.key }.map { key, write -> TransactionStep in
            write.value.map { .put(key, $0, lease: write.lease) } ?? .delete(key)
        }
        return try await client.transaction(if: conditions, then: steps).succeeded
    }

    /// The random pause before a repetition grows from the time that the first attempt took, so that clients in conflict spread out.
    static nonisolated(nonsending) func run<Result>(
        on client: any EtcdClientProtocol, timeout: Duration?, _ body: nonisolated(nonsending) (inout AtomicUpdate) async throws -> Result
    ) async throws -> Result {
        let began: Instant = Clock.now
        var (attempts, pauseMax): (Int, Interval) = (0, .zero)
        while true {
            var update = AtomicUpdate(client)
            do {
                let result = try await body(&update)
                if !update.isOutdated, try await update.commit() { return result }
            } catch {
                guard update.isOutdated else { throw error.untyped }
            }
            attempts += 1
            pauseMax = min(attempts == 1 ? Clock.now - began : pauseMax.scaled(by: 2), .milliseconds(100))
            let pause: Interval = Interval(nanoseconds: .random(in: 0...pauseMax.nanoseconds))
            if let timeout, began + Interval(timeout) <= Clock.now + pause {
                throw EtcdError(
                    .deadlineExceeded, "other clients have changed the keys in each of \(attempts) attempts: try again, or give a longer timeout")
            }
            do { try await Task.sleep(for: pause.duration) } catch { throw CancellationError() }
        }
    }
}

extension EtcdClient {
    /// Reads and writes keys as if nobody else did meanwhile: etcd's software transactional memory, with serializable isolation.
    ///
    /// ```swift
    /// try await etcd.atomically { keys in
    ///     let visits = try await keys.get("visits").flatMap { Int("\($0)") } ?? 0
    ///     keys.put("visits", "\(visits + 1)")
    /// }
    /// ```
    ///
    /// `body` runs again whenever a key that it has read was changed by another client, so it should have no other effects. If it throws,
    /// nothing is written. The pauses between attempts grow. If you have set a timeout for the client and that has passed, it throws the code
    /// `deadlineExceeded` instead of beginning another. ``EtcdClientProtocol/atomically(giveUpAfter:_:)`` takes another limit, or none.
    @discardableResult
    public nonisolated(nonsending) func atomically<Result>(
        _ body: nonisolated(nonsending) (inout AtomicUpdate) async throws -> Result
    ) async throws -> Result {
        try await AtomicUpdate.run(on: self, timeout: conflictTimeout, body)
    }
}
